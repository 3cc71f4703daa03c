# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Three ways to run a Compose project, each on a machine of its own."""
import json
import logging
import pathlib
import shlex

from host import REGISTRY, until

BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"


class Engine:
    """A project is a directory in /srv, whose one service is `probe`."""
    environment = ""
    is_ready = ":"

    def __init__(self, name, host):
        self.name, self.host = name, host

    def run(self, project, command):
        """Returns the output, or None if the command has failed."""
        output, _, status = self.host.shell(
            f"cd /srv/{project}; set +e; {self.environment}\n"
            f"({command}) 2>>/srv/logs/commands; echo @$?").rpartition("@")
        logging.info("%s, %s: %s: %s", self.name, project, command, status)
        return output if int(status) == 0 else None

    def await_start(self):
        until(f"{self.name} is ready",
              lambda: self.run("", self.is_ready) is not None)

    def write(self, project, compose, files):
        directory = self.host.disk / project
        files = {**files, "compose.yaml": json.dumps(compose)}
        for name, text in files.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(text)

    def reboot(self):
        self.host.power_off()
        self.host.power_on()
        self.await_start()


class Docker(Engine):
    """Debian's dockerd, and Docker Compose from conda-forge."""
    environment = (f"PATH=$PATH:{BUILD}/docker/usr/bin:{BUILD}/docker/usr/sbin:"
                   f"{BUILD}/docker-compose/bin")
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

    def up(self, project):
        return self.run(project, "docker-compose up --detach")

    def restart(self, project):
        return self.run(project, "docker-compose restart")

    def down(self, project, flags=""):
        return self.run(project, f"docker-compose down {flags}")

    def ask(self, project, script):
        return self.run(
            project,
            f"docker exec {project}-probe-1 sh -c {shlex.quote(script)}")


class Agora(Engine):
    """A machine on which `agorad init` has run."""
    is_ready = "agora agents | grep attached && agora app list"

    def start(self):
        self.await_start()

    def up(self, project):
        return self.run(project, "agora up --wait --wait-timeout=90s")

    def restart(self, project):
        return self.run(project, f"agora app restart /{project}/probe --wait")

    def down(self, project, flags=""):
        return self.run(project, f"agora down {flags}")

    def ask(self, project, script):
        return self.run(
            project,
            f"agora exec /{project}/probe -- sh -c {shlex.quote(script)}")


class LocalAgora(Agora):
    def start(self):
        self.host.boot_script += f"""
            agorad local --agents 1 --work-dir /srv/data --resources cpus:8 \\
              --balancer --agent-setting cgroups-root={self.host.cgroups} \\
              >>/srv/logs/local 2>&1 &"""
        self.reboot()
