# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Network namespaces on two switches, with no route to anything else."""
import contextlib
import ctypes
import os
import subprocess

CLONE_NEWNET = 0x40000000
ROUTER_NUMBER = 254


def public_addresses(number):
    """From the ranges for documentation, of RFC 5737 and RFC 3849."""
    return f"203.0.113.{number}", f"2001:db8::{number}"


ROUTER, ROUTER6 = public_addresses(ROUTER_NUMBER)


def run(*command):
    subprocess.run(list(map(str, command)), check=True, timeout=1200,
                   stdout=subprocess.DEVNULL)


def set_namespace(file):
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), f"cannot enter {file.name}")


@contextlib.contextmanager
def entered(name):
    """Moves this thread, but no other, into a network namespace."""
    with open("/proc/thread-self/ns/net") as own, \
            open(f"/run/netns/{name}") as other:
        set_namespace(other)
        try:
            yield
        finally:
            set_namespace(own)


def run_ip(name, commands):
    subprocess.run(["ip", "-n", name, "-batch", "-"], input=commands + "\n",
                   text=True, check=True, timeout=1200)


class Network:
    """Host N has the address 10.0.0.N on eth0. `cleanup` is an ExitStack.

    The public network exists once add_outside() has been called.
    """

    def __init__(self, cleanup):
        self._hub = f"agora-{os.urandom(4).hex()}"
        run("ip", "netns", "add", self._hub)
        cleanup.callback(run, "ip", "netns", "delete", self._hub)
        self._link("add", "switch", "up", "type", "bridge")

    def _link(self, *arguments):
        run("ip", "-n", self._hub, "link", *arguments)

    def connect(self, cleanup, number, pid=None):
        """Connects a new namespace, or that of `pid`, and returns its name."""
        name = f"{self._hub}-{number}"
        run("ip", "netns", *(["attach", name, pid] if pid else ["add", name]))
        cleanup.callback(run, "ip", "netns", "delete", name)
        # A host keeps its MAC address when it is connected again.
        self._link("add", f"port{number}", "up", "master", "switch", "type",
                   "veth", "peer", "eth0", "address",
                   f"02:00:00:00:00:{number:02x}", "netns", name)
        cleanup.callback(self._link, "delete", f"port{number}")
        run("ip", "-n", name, "address", "add", f"10.0.0.{number}/24", "dev",
            "eth0")
        for link in ("lo", "eth0"):
            run("ip", "-n", name, "link", "set", link, "up")
        return name

    def add_outside(self, number):
        """Returns the name of a namespace that has only public addresses."""
        self._link("add", "public", "up", "type", "bridge", "mcast_snooping", 0)
        name = f"{self._hub}-{number}"
        run("ip", "netns", "add", name)
        self.connect_public(contextlib.ExitStack(), number, routed=False)
        return name

    def connect_public(self, cleanup, number, routed=True):
        """Gives a connected namespace eth1, and perhaps default routes."""
        name = f"{self._hub}-{number}"
        self._link("add", f"public{number}", "up", "master", "public", "type",
                   "veth", "peer", "eth1", "address",
                   f"02:00:00:00:01:{number:02x}", "netns", name)
        cleanup.callback(self._link, "delete", f"public{number}")
        public, public6 = public_addresses(number)
        run_ip(name, f"""link set lo up
            link set eth1 up
            address add {public}/24 dev eth1
            address add {public6}/64 dev eth1 nodad""" + routed * f"""
            route add default via {ROUTER}
            route add default via {ROUTER6}""")
