# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Deploys peer.py on the cluster network, and commands its tasks."""
import contextlib
import functools
import json
import os
import pathlib
import re
import socket

from host import until
from network import run


def command(name, port=8080):
    return f"exec python3 -S /srv/peer.py {name} {port}"


def app(name, host=None, **fields):
    """`name` is "/shop/db", or "a:/shop/db" in a tenant. None removes a key."""
    tenant, _, path = name.rpartition(":")
    keys = {"id": path, "tenant": tenant or None, "cmd": command(name),
            "network": "cluster", "port": 8080, "cpus": 0.01, "mem": 64,
            "minReadySeconds": 0,
            "constraints": host and [["hostname", "IS", host.address]],
            **fields}
    return {key: value for key, value in keys.items() if value is not None}


def apply(cluster, *definitions, wait=True):
    file = cluster.directory / "site.json"
    file.write_text(json.dumps(definitions))
    cluster.agora("apply", file, *["--wait", "--wait-timeout=2m"] * wait)


class Peer:
    """A running task. It also has the methods of peer.Commands."""

    def __init__(self, pid, name):
        self.pid, self.name = pid, name
        self.variables = self.environment()
        self.address = self.variables.get("MESOS_CONTAINER_IP")
        self.host = self.variables.get("HOST")

    def __getattr__(self, method):
        return functools.partial(self._call, method)

    def _call(self, *words, **options):
        with socket.socket(socket.AF_UNIX) as link:
            link.settimeout(120)
            link.connect(f"/proc/{self.pid}/cwd/control")
            link.sendall(
                json.dumps([words[0], words[1:], options]).encode() + b"\n")
            return json.load(link.makefile())

    def ip(self, *words):
        """Changes its network namespace, as a privileged task could."""
        run("nsenter", f"--target={self.pid}", "--net", "ip", *words)

    def await_answer(self, host, server, **options):
        wait(f"{self.name} reaches {server.name} as {host}",
             lambda: self.ask(host, timeout=1, **options)[:2]
             == [server.name, server.address])


def wait(what, condition):
    return until(what, condition, timeout=120, longest_pause=0.3)


def running(name):
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, ValueError):
            words = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")
            if words[2:4] == ["/srv/peer.py", name]:
                found.append(Peer(int(pid), name))
    return sorted(found, key=lambda peer: peer.host or "")


def find(name, count=1):
    """Waits for exactly that many tasks. They are ordered by machine."""
    return wait(f"{count} of {name} run",
                lambda: len(found := running(name)) == count and found)


def leases(host):
    """The addresses that CNI's host-local holds on the cluster network."""
    return set(host.shell("find /srv/data /run /var/lib/cni -name '10.2*.*.*' "
                          r"-type f -printf '%f\n' 2>/dev/null || :").split())


def traces(host):
    """The veth devices, and each 10.x address in a route, rule or lease."""
    return leases(host) | set(re.findall(
        r"veth\w+|\b10\.\d+\.\d+\.\d+",
        host.shell("ip link; ip route; nft list ruleset 2>/dev/null")))
