# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The same work with containers in the commands of each engine.

Beside those of engines.py, an environment has the shell functions once IMAGE,
start IMAGE COUNT, stop COUNT, release and change NAME=VALUE. `store` holds the
engine's images.
"""
import json

import engines
from host import REGISTRY

SERVE = "httpd -f -p 8080 -h /etc"
# Process 1 would ignore SIGTERM without a handler.
SERVER = ["sh", "-c", f"trap exit TERM; {SERVE} & wait"]
IDS = [{"containerID": 0, "hostID": 100000, "size": 65536}]


class Agora(engines.Agora):
    store = "/srv/data/agent"
    environment = engines.Agora.environment + """
        once() { agora run --image $1 -- true; }
        start() {
          echo "{id: /many, image: $1, instances: $2, network: cluster,
                 port: 8080, cpus: 0.1, mem: 64, minReadySeconds: 0}" >many.yml
          agora app deploy many.yml --wait; }
        stop() { agora app destroy /many --wait; }
        release() { up; }
        change() { agora project set ${PWD##*/} $1 --release --wait; }
        rebuild() { up; }"""


class Docker(engines.Docker):
    store = "/srv/docker"
    environment = engines.Docker.environment + """
        once() { docker run --rm $1 true; }
        start() { seq $2 | xargs -P 2 -I N docker run --detach --name cN \\
                    --cpus 0.1 --memory 64m $1; }
        stop() { docker stop $(seq -f c%g $1); docker rm $(seq -f c%g $1); }
        release() { docker-compose up --detach --quiet-pull --wait; }
        change() { echo $1 >.env; release; }
        # Debian 12 has no buildx, which Compose needs for BuildKit.
        rebuild() { DOCKER_BUILDKIT=0 docker-compose up --build --wait; }"""


class Podman(engines.Engine):
    store = "/srv/podman"

    def start(self):
        self.environment = f"""
            PATH={engines.BUILD}/docker/usr/bin:$PATH
            podman="podman --root /srv/podman --cgroup-manager cgroupfs
              --storage-driver overlay --events-backend none
              --runtime {engines.BUILD}/docker/usr/bin/crun"
            run="$podman run --cgroup-parent /{self.host.cgroups}
              --ulimit nofile=1024 --ulimit nproc=4096"
            """ + """
            once() { $run --rm $1 true; }
            start() { seq $2 | xargs -P 2 -I N $run --detach --name cN \\
                        --cpus 0.1 --memory 64m $1; }
            stop() { $podman stop --all; $podman rm --all; }"""
        hide_hybrid_cgroups(self.host)


class Crun(engines.Engine):
    """The floor: a user namespace, limits, an overlay and a veth pair."""
    environment = f"PATH={engines.BUILD}/docker/usr/bin:$PATH" + """
        start() { for i in $(seq $2); do
          cd /srv/bundles/$i; mkdir upper work root
          mount -t overlay overlay root \\
            -o lowerdir=/srv/base,upperdir=upper,workdir=work
          crun run --detach --pid-file pid c$i >output 2>&1; read pid <pid || :
          printf '%s\\n' "link add v$i up type veth peer eth0 netns $pid" \\
            "route add 10.99.0.$i dev v$i" | ip -batch -
          printf '%s\\n' "link set eth0 up" "route add default dev eth0" \\
            "address add 10.99.0.$i dev eth0" | nsenter -t $pid -n ip -batch -
          done; }
        stop() { for i in $(seq $1); do
          cd /srv/bundles/$i; crun delete --force c$i
          umount root; rm -r upper work root; done; }"""

    def start(self, layer, count):
        hide_hybrid_cgroups(self.host)
        # A user namespace may mount proc only beside one that nothing covers.
        self.host.shell(f"""mount --mkdir -t proc proc /run/proc
                            mkdir -p /srv/base/dev /srv/base/proc
                            tar -C /srv/base -xzf {layer}""")
        for number in range(1, count + 1):
            bundle = self.host.disk / "bundles" / str(number)
            bundle.mkdir(parents=True)
            (bundle / "config.json").write_text(json.dumps(self._spec(number)))

    def _spec(self, number):
        return {
            "ociVersion": "1.0.0", "root": {"path": "root"},
            "process": {"args": SERVER, "env": ["PATH=/bin"], "cwd": "/",
                        "user": {"uid": 0, "gid": 0}},
            "mounts": [{"destination": "/proc", "type": "proc"},
                       {"destination": "/dev", "type": "tmpfs"}],
            "linux": {
                "uidMappings": IDS, "gidMappings": IDS,
                "cgroupsPath": f"/{self.host.cgroups}/c{number}",
                "resources": {"memory": {"limit": 64 << 20},
                              "cpu": {"quota": 10000, "period": 100000}},
                "namespaces": [{"type": kind} for kind in (
                    "user", "pid", "network", "ipc", "uts", "mount")]}}


def hide_hybrid_cgroups(host):
    """crun refuses cgroup v2 beside v1. Only this machine loses the mount."""
    host.shell("""! mountpoint -q /sys/fs/cgroup/unified ||
                  umount /sys/fs/cgroup/unified""")


def project(image, release, services=1, replicas=1):
    """A Compose file. Docker can publish a port only for a single replica."""
    return json.dumps({"services": {f"web{number}": {
        "image": f"{REGISTRY}/{image}", "environment": {"RELEASE": release},
        "deploy": {"replicas": replicas}, "ports": [f"{3000 + number}:8080"],
        "healthcheck": {"test": "wget -qO- 127.0.0.1:8080/os-release",
                        "interval": "1s"}} for number in range(services)}})
