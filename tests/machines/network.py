# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Network namespaces on one switch, with no route to anything else."""
import os
import subprocess


def run(*command):
    subprocess.run(list(map(str, command)), check=True, timeout=1200,
                   stdout=subprocess.DEVNULL)


class Network:
    """Host N has the address 10.0.0.N. `cleanup` is an ExitStack."""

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
