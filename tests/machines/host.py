# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A machine made of namespaces, which can lose power, freeze or be cut off.

Unlike those of tests/packages, it boots no systemd, so that dozens fit on two
cores. Its disk is a directory, which it sees as /srv. Its changes to /etc and
/var stay in overlays. Like a rented machine, it has a private and a public
interface, a name server on loopback, and perhaps a firewall.
"""
import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import time
import uuid

import resolver
from firewalls import NoFirewall
from network import entered, public_addresses, run

HERE = pathlib.Path(__file__).resolve().parent
CLIENT = "10.0.0.100"
REGISTRY = "registry.example"
ENVIRONMENT = {"PATH": "/srv/bin:/usr/local/sbin:/usr/sbin:/usr/bin",
               "HOME": "/srv/home"}
USERS = {"master": "agora", "agent": "root", "services": "agora",
         "discovery": "agora-discovery"}
BOOT = f"""
mount --bind "$1" /srv
mount --bind "/run/$2/etc/merged" /etc
mount --bind "/run/$2/var/merged" /var
[ ! -d "/run/$2/usr" ] || mount --bind "/run/$2/usr/merged" /usr
mount --bind --mkdir /srv/settings /etc/agora
mount --bind --mkdir /srv/data /var/lib/agora
mount --bind --mkdir /srv/logs /var/log/agora
mount --bind /srv/sbin /usr/local/sbin
mount -t tmpfs tmpfs /run
mkdir -p /run/systemd/system
mount --bind /srv/boot_id /proc/sys/kernel/random/boot_id
hostname "$2"
rm -f /etc/hosts /etc/resolv.conf
printf '%s\\n' '127.0.0.1 localhost' '{CLIENT} {REGISTRY}' >/etc/hosts
echo 'nameserver 127.0.0.1' >/etc/resolv.conf
echo up
exec env --ignore-signal=CHLD sleep infinity
"""


def until(what, condition, timeout=120, longest_pause=2):
    """Returns the first true result of `condition`."""
    deadline = time.monotonic() + timeout
    pause = 0.1
    while not (result := condition()):
        assert time.monotonic() < deadline, f"waited {timeout} s until {what}"
        time.sleep(pause := min(1.3 * pause, longest_pause))
    return result


def descendants(pid):
    """Parents come before their children."""
    children = []
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError):
                children += pathlib.Path(
                    f"/proc/{pid}/task/{thread}/children").read_text().split()
    for child in children:
        yield int(child)
        yield from descendants(child)


def mount_overlay(lower, directory):
    for part in ("upper", "work", "merged"):
        (directory / part).mkdir(parents=True)
    run("mount", "-t", "overlay", "overlay", directory / "merged", "-o",
        f"lowerdir={lower},upperdir={directory}/upper,workdir={directory}/work")


class Host:
    """`settings`, `data` and `logs` are Agora's parts of its /etc and /var.

    `address` is private; `public` and `public6` are not. `firewall` is an
    instance of the given class of firewalls.py.
    """

    def __init__(self, network, directory, number, firewall=NoFirewall):
        self.number = number
        self.address = f"10.0.0.{number}"
        self.public, self.public6 = public_addresses(number)
        self.firewall = firewall(self)
        self.disk = directory / f"machine{number}"
        self.settings = self.disk / "settings"
        self.data = self.disk / "data"
        self.logs = self.disk / "logs"
        # The machines share one kernel, and so its cgroups.
        self.cgroups = "-".join(self.disk.parts[-3:])
        self.boot_script = ":"
        self._network = network
        self._cable = contextlib.ExitStack()
        self._daemons = []
        for name in ("bin", "sbin", "home", "settings", "data", "logs"):
            (self.disk / name).mkdir(parents=True)
        (self.disk / "exits").touch()
        shutil.copy(HERE / "systemctl", self.disk / "sbin")
        self._mount_overlays(firewall.files)
        self._boot()
        self.firewall.install()
        self.firewall.start()

    def _mount_overlays(self, packages):
        # In the case's own tmpfs, because not every disk can hold an overlay.
        top = pathlib.Path("/run", self.disk.name)
        mount_overlay("/var", top / "var")
        if not packages:
            return mount_overlay("/etc", top / "etc")
        assert packages.exists(), f"{packages} needs `tools/setup clients`"
        for name in ("etc", "usr"):
            mount_overlay(f"{packages}/{name}:/{name}", top / name)
        # The kernel is shared, so no firewall may load or unload its modules.
        for name in ("modprobe", "rmmod"):
            (top / "usr/merged/sbin" / name).unlink(missing_ok=True)
            (top / "usr/merged/sbin" / name).symlink_to("/usr/bin/true")

    @property
    def units(self):
        """The kinds of node that start at a boot."""
        return [unit for unit in USERS
                if (self.disk / f"{unit}.enabled").exists()]

    def install(self, programs):
        """Replaces the files below running programs, as dpkg does."""
        for program in programs.iterdir():
            os.link(program, self.disk / "new")
            (self.disk / "new").replace(self.disk / "bin" / program.name)

    def _inside(self, script):
        return ["nsenter", f"--target={self._init}", "--all", "sh", "-ec",
                script]

    def shell(self, script):
        return subprocess.run(
            self._inside(script), env=ENVIRONMENT, text=True, check=True,
            timeout=120, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE).stdout

    def entered(self):
        """Meanwhile, this thread's new sockets are this machine's."""
        return entered(self._namespace)

    def start_daemon(self, script, is_ready):
        """A part of the system: processes() omits it, and power_off() ends it.

        Returns when the command `is_ready` succeeds.
        """
        with open(self.disk / "daemons.journal", "a") as log:
            self._daemons.append(subprocess.Popen(
                self._inside(script), env=ENVIRONMENT,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        until(f"{is_ready} succeeds on {self.address}", lambda: self.shell(
            f"if ({is_ready}) >/dev/null 2>&1; then echo ready; fi"),
            longest_pause=0.3)

    def start(self, unit, **more_settings):
        """The settings also hold for later starts."""
        with open(self.settings / f"{unit}.conf", "a") as file:
            for name, value in more_settings.items():
                print(name, "=", value, file=file)
        self.shell(f"systemctl enable --now agora-{unit}")

    def stop(self, unit, how="TERM"):
        self.shell(f"SIGNAL={how} systemctl stop agora-{unit}")

    def crashes(self):
        """The nodes that a signal has ended, other than by stop()."""
        exits = map(str.split, (self.disk / "exits").read_text().splitlines())
        return [f"{unit} on {self.address} ended with status {code}"
                for unit, code in exits if int(code) > 128]

    def _boot(self):
        name = self._namespace = self._network.connect(self._cable, self.number)
        self._network.connect_public(self._cable, self.number)
        self._cable.enter_context(resolver.on_loopback(name))
        (self.disk / "boot_id").write_text(f"{uuid.uuid4()}\n")
        self._unshare = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{name}", "unshare", "--pid", "--uts",
             "--ipc", "--mount-proc", "--kill-child", "sh", "-ec", BOOT, "boot",
             self.disk, self.disk.name], stdout=subprocess.PIPE)
        assert self._unshare.stdout.readline(), f"{self.address} did not boot"
        self._init = next(descendants(self._unshare.pid))

    def power_on(self):
        self._boot()
        self.firewall.start()
        self.shell(self.boot_script)
        for unit in self.units:
            self.start(unit)

    def power_off(self):
        """The cable goes first, so that no peer sees a connection close."""
        self._cable.close()
        os.kill(self._init, signal.SIGKILL)
        self._unshare.communicate()
        while self._daemons:
            self._daemons.pop().wait()

    @contextlib.contextmanager
    def powered_off(self):
        self.power_off()
        yield
        self.power_on()

    @contextlib.contextmanager
    def frozen(self):
        """Its processes stop, but its kernel still accepts connections."""
        self._signal_processes(signal.SIGSTOP)
        yield
        self._signal_processes(signal.SIGCONT)

    def processes(self):
        return descendants(self._init)

    def runs(self, program):
        for pid in self.processes():
            with contextlib.suppress(OSError):
                if program.samefile(f"/proc/{pid}/exe"):
                    return True
        return False

    def _signal_processes(self, number):
        for pid in self.processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    @contextlib.contextmanager
    def _dropping(self, incoming, outgoing):
        self.shell(f"""nft 'table ip cut {{
          chain in {{ type filter hook input priority 0; {incoming} drop; }}
          chain out {{ type filter hook output priority 0; {outgoing} drop; }}
        }}'""")
        yield
        self.shell("nft delete table ip cut")

    def cut_from(self, hosts):
        others = ",".join(host.address for host in hosts if host is not self)
        return self._dropping(f"ip saddr {{ {others} }}",
                              f"ip daddr {{ {others} }}")

    def agent_cut_from_masters(self):
        return self._dropping("tcp sport 7050 meta skuid 0",
                              "tcp dport 7050 meta skuid 0")
