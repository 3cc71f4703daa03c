# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Three ways to run a Compose project, each on a machine of its own."""
import logging
import pathlib
import shlex

from host import REGISTRY, until

BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"
# Below the timeout of Host.shell(), which raises an exception.
COMMAND_SECONDS = 110


class Engine:
    """A project is a directory in /srv/projects.

    `environment` defines the same shell functions for each engine: up, down
    [FLAG], restart SERVICE, logs SERVICE, inside SERVICE COMMAND..., and copy
    FROM TO, in which `container SERVICE` names a container.
    """
    environment = ""
    is_ready = ":"

    def __init__(self, name, host):
        self.name, self.host = name, host
        (host.disk / "projects").mkdir()

    @property
    def published_address(self):
        return self.host.address

    def run(self, project, command):
        """Returns the output, or None if the command has failed."""
        script = f"""project={project}; {self.environment}
            http() {{ curl -fsSm 5 {self.published_address}:"$@"; }}
            {command}"""
        output, _, status = self.host.shell(f"""
            cd /srv/projects/{project}; set +e
            timeout {COMMAND_SECONDS} sh -ec {shlex.quote(script)} \\
              2>>/srv/logs/project-{project}; echo @$?""").rpartition("@")
        logging.info("%s, %s: %s: status %d %s", self.name, project,
                     command.strip(), int(status), output.strip())
        return output if int(status) == 0 else None

    def await_start(self):
        until(f"{self.name} is ready",
              lambda: self.run("", self.is_ready) is not None)

    def reboot(self):
        self.host.power_off()
        self.host.power_on()
        self.await_start()


class Docker(Engine):
    """Debian's dockerd, and Docker Compose from conda-forge."""
    environment = f"""
        PATH=$PATH:{BUILD}/docker/usr/bin:{BUILD}/docker/usr/sbin
        PATH=$PATH:{BUILD}/docker-compose/bin""" + """
        container() { echo $project-$1-1; }
        up() { docker-compose up --detach --quiet-pull; }
        down() { docker-compose down "$@"; }
        restart() { docker restart $(container $1); }
        logs() { docker logs $(container $1) 2>&1; }
        inside() { id=$(container $1); shift; docker exec $id "$@"; }
        copy() { docker cp "$@"; }"""
    is_ready = "docker info"

    def start(self):
        self.host.boot_script += f"""
            {self.environment}
            # containerd makes a directory there.
            mount -t tmpfs tmpfs /opt
            install -D /srv/site.crt /etc/docker/certs.d/{REGISTRY}/ca.crt
            dockerd --data-root /srv/docker \\
              --init-path {BUILD}/docker/usr/bin/tini-static \\
              --cgroup-parent /{self.host.cgroups} >>/srv/logs/docker 2>&1 &"""
        self.reboot()


class Agora(Engine):
    """A machine on which `agorad init` has run."""
    environment = """
        container() { echo /$project/$1; }
        up() { agora up --wait --wait-timeout=90s >&2; }
        down() { agora down "$@"; }
        restart() { agora app restart $(container $1) --wait; }
        logs() { agora logs $(container $1) 2>&1; }
        inside() { id=$(container $1); shift; agora exec $id -- "$@"; }
        copy() { agora cp "$@"; }"""
    is_ready = "agora agents | grep attached && agora app list"

    def start(self):
        self.await_start()


class LocalAgora(Agora):
    published_address = "127.0.0.1"

    def start(self):
        self.host.boot_script += f"""
            agorad local --agents 1 --work-dir /srv/data --resources cpus:8 \\
              --balancer --agent-setting cgroups-root={self.host.cgroups} \\
              >>/srv/logs/local 2>&1 &"""
        self.reboot()
