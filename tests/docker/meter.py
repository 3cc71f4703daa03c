# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a command costs a whole machine, by the kernel's own counters."""
import contextlib
import pathlib
import re
import time
from typing import NamedTuple

CGROUPS = pathlib.Path("/sys/fs/cgroup")
IS_V1 = (CGROUPS / "cpuacct").exists()


class Cost(NamedTuple):
    seconds: float
    cpu_seconds: float
    received_bytes: int


def cpu_seconds(group):
    if not group.exists():
        return 0
    if IS_V1:
        return int((group / "cpuacct.usage").read_text()) / 1e9
    return int((group / "cpu.stat").read_text().split()[1]) / 1e6


class Meter:
    """Counts daemons, commands and containers, but not the kernel's threads.

    Make it when the machine's daemons run. Containers belong below the cgroup
    `host.cgroups`.
    """

    def __init__(self, host):
        self._host = host
        top = CGROUPS / "cpuacct" if IS_V1 else CGROUPS
        self._system = top / f"{host.cgroups}-system"
        self._containers = top / host.cgroups
        self._system.mkdir()
        for pid in host.processes():
            with contextlib.suppress(ProcessLookupError):
                (self._system / "cgroup.procs").write_text(str(pid))
        self.joining = f"echo 0 >{self._system}/cgroup.procs"

    def _cpu_seconds(self):
        return cpu_seconds(self._system) + cpu_seconds(self._containers)

    def _received_bytes(self):
        return int(self._host.shell(
            "awk '$1 == \"eth0:\" { print $2 }' /proc/net/dev"))

    def _wake_ups(self):
        """For each thread, the times that it has gone to sleep."""
        counts = {}
        for pid in self._host.processes():
            with contextlib.suppress(OSError):
                for file in pathlib.Path(f"/proc/{pid}/task").glob("*/status"):
                    counts[file] = int(re.search(
                        r"\nvoluntary_ctxt_switches:\s*(\d+)",
                        file.read_text())[1])
        return counts

    def cost_of(self, action):
        """Includes what daemons use meanwhile for no reason."""
        received, cpu = self._received_bytes(), self._cpu_seconds()
        start = time.monotonic()
        action()
        return Cost(time.monotonic() - start, self._cpu_seconds() - cpu,
                    self._received_bytes() - received)

    def idle_rates(self, seconds):
        """The wake-ups a second, and the share of a core."""
        before = self._wake_ups()
        cost = self.cost_of(lambda: time.sleep(seconds))
        woken = sum(count - before.get(thread, 0)
                    for thread, count in self._wake_ups().items())
        return woken / cost.seconds, cost.cpu_seconds / cost.seconds
