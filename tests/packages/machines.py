# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Debian machines with systemd, in namespaces, on a network of their own."""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

import images
from cluster import eventually
from network import Network, run

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PACKAGES = SOURCE / "build" / "packages"
ROOT = SOURCE / "build" / "debian-root"
# `agorad init` installs these. The machines find them in apt's cache.
SERVER_PACKAGES = ("containernetworking-plugins", "haproxy", "iptables", "lego",
                   "skopeo", "umoci", "conntrack", "iproute2", "nftables",
                   "wireguard-tools", "runc", "git")
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin", "HOME": "/root",
               "DEBIAN_FRONTEND": "noninteractive"}


def make_root():
    if not (ROOT / "complete").exists():
        shutil.rmtree(ROOT, ignore_errors=True)
        run("debootstrap", "--variant=minbase", "--include=systemd-sysv,dbus",
            "bookworm", ROOT)
        (ROOT / "complete").touch()


def prepare_root(*more):
    """A bare root with Agora's packages in /root, and what they need cached."""
    make_root()
    for old in ROOT.glob("root/*.deb"):
        old.unlink()
    for package in PACKAGES.glob("*.deb"):
        shutil.copy(package, ROOT / "root")
    # Recommendations would only make the tests slower.
    (ROOT / "etc/apt/apt.conf.d/tests").write_text(
        'APT::Install-Recommends "0"; DPkg::Options { "--force-unsafe-io"; };')
    shutil.copy("/etc/hosts", ROOT / "etc")
    run("chroot", ROOT, "sh", "-c",
        "apt-get update && apt-get install --yes --download-only "
        "$(find /root -name '*.deb') " + " ".join(SERVER_PACKAGES + more))


class Machine:
    """`root` is its file system, as the test sees it."""

    def __init__(self, cleanup, directory, network, number):
        self.number = number
        self.address = f"10.0.0.{number}"
        name = network.connect(cleanup, number)
        self.root, upper, work, data = parts = [
            directory / f"{part}{number}"
            for part in ("root", "upper", "work", "data")]
        for part in parts:
            part.mkdir()
        run("mount", "-t", "overlay", "overlay", self.root, "-o",
            f"lowerdir={ROOT},upperdir={upper},workdir={work}")
        cleanup.callback(run, "umount", "--lazy", self.root)
        # An agent on an overlay cannot run images.
        run("mount", "--bind", "--mkdir", data, self.root / "var/lib/agora")
        (self.root / "etc/machine-id").write_text(os.urandom(16).hex() + "\n")
        self._boot(cleanup, name)

    def _boot(self, cleanup, name):
        # Each systemd needs a cgroup of its own.
        top = pathlib.Path("/sys/fs/cgroup")
        groups = [each / name
                  for each in (top, top / "systemd", top / "unified")
                  if (each / "cgroup.procs").exists()]
        for group in groups:
            group.mkdir()
            cleanup.callback(eventually, lambda group=group: not subprocess.run(
                ["find", group, "-depth", "-type", "d", "-delete"]).returncode)

        def enter_groups():
            for group in groups:
                (group / "cgroup.procs").write_text("0")
        console = cleanup.enter_context(open(f"{self.root}.console", "w"))
        cleanup.callback(shutil.rmtree, f"/run/systemd/nspawn/propagate/{name}",
                         ignore_errors=True)
        self._nspawn = subprocess.Popen(
            ["systemd-nspawn", "--boot", "--quiet", "--register=no",
             "--keep-unit", "--console=passive", "--link-journal=no",
             f"--machine={name}", f"--directory={self.root}",
             # It lets the agent set up a bridge in the machine's own network.
             "--private-network",
             f"--network-namespace-path=/run/netns/{name}"],
            preexec_fn=enter_groups, stdin=subprocess.DEVNULL, stderr=console,
            stdout=console)
        self._init = None
        cleanup.callback(self.switch_off)
        children = pathlib.Path(
            "/proc/{0}/task/{0}/children".format(self._nspawn.pid))
        self._init = eventually(lambda: next(
            (pid for pid in children.read_text().split() if pathlib.Path(
                f"/proc/{pid}/root/run/systemd/private").exists()), None), 300)
        self.shell("systemctl is-system-running --wait || true")

    def switch_off(self):
        if self._nspawn.poll() is None:
            os.kill(int(self._init or self._nspawn.pid), signal.SIGKILL)
        self._nspawn.wait()

    def shell(self, script):
        """Runs commands as root, and returns their output. All must succeed."""
        done = subprocess.run(
            ["nsenter", "--target", self._init, "--all", "bash", "-ec",
             f"cd; N={self.number}\n{script}"], env=ENVIRONMENT, text=True,
            stdin=subprocess.DEVNULL, capture_output=True, timeout=900)
        assert done.returncode == 0, "\n".join([
            f"on {self.address}:", script, done.stdout[-2000:],
            done.stderr[-2000:], *(log.read_text()[-2000:] for log in
                                   self.root.glob("var/log/agora/*/*.log"))])
        return done.stdout

    def build_and_run(self):
        """Returns the line "tliub" if its cluster can build a Dockerfile."""
        folder = self.root / "root/site"
        folder.mkdir()
        shutil.copy(images.BUSYBOX, folder)
        (folder / "Dockerfile").write_text("""FROM scratch
            COPY busybox /
            RUN ["/busybox", "sh", "-c", "echo built | /busybox rev >/proof"]
            CMD ["/busybox", "sleep", "900"]""")
        return self.shell("""PATH=$PATH:/usr/local/bin; cd site
            agora up --wait --wait-timeout 3m >&2
            agora exec /site/web -- /busybox cat /proof""")


@contextlib.contextmanager
def machines(count):
    with contextlib.ExitStack() as cleanup:
        directory = pathlib.Path(cleanup.enter_context(
            tempfile.TemporaryDirectory(prefix="agora-machines-")))
        network = Network(cleanup)
        yield [Machine(cleanup, directory, network, number)
               for number in range(1, count + 1)]
