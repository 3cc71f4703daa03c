# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures what the cluster network costs an agent, in CPU."""
import contextlib
import ipaddress
import pathlib
import subprocess
import time
from statistics import median

import fixture
import internet
from fixture import killed
from host import REGISTRY
from peers import app, apply, leases, wait

PROTO = pathlib.Path(__file__).resolve().parents[2] / "proto"
IDLE_SECONDS = 20


def tree_milliseconds(host):
    """Of its processes, and of the children that these have reaped."""
    ticks = 0
    for pid in host.processes():
        with contextlib.suppress(OSError):
            stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
            ticks += sum(map(int, stat.rpartition(")")[2].split()[11:15]))
    return 10 * ticks


def thread_totals(host):
    """The milliseconds and the wake-ups of its agent's threads."""
    rows = [[int(word) for word in line.split()] for line in host.shell(
        "cat /proc/$(cat /run/systemd/system/agent.pid)/task/*/schedstat"
    ).splitlines()]
    return sum(row[0] for row in rows) / 1e6, sum(row[2] for row in rows)


def stored_view(peers):
    """The file of the agent on 10.0.0.2, with peers that do not exist."""
    def number(address):
        return int(ipaddress.ip_address(address))
    addresses = [number("10.0.0.2"),
                 *(number("198.18.0.2") + one for one in range(peers))]
    text = "settings {} agent_id: 'a0' ends_snapshot: true " + " ".join(
        f"nodes {{ agent_id: 'a{index}' address: {address} "
        f"subnet: {number('10.216.0.0') + 256 * index} }}"
        for index, address in enumerate(addresses))
    update = subprocess.check_output(
        ["protoc", f"-I{PROTO}", "--encode=agora.network.Update",
         "agora/network/agent.proto"], input=text.encode())
    size = len(update)
    return bytes([size & 127 | 128, size >> 7 & 127 | 128, size >> 14]) + update


class CostGoalsTest(fixture.TwoMachinesTest):
    def start_and_stop(self, **fields):
        before = tree_milliseconds(self.two)
        apply(self.site, app("/many", self.two, instances=30, port=None,
                             image=self.image, mem=32,
                             cmd="exec sleep 600", **fields))
        self.destroy("/many")
        wait("all is cleaned up", lambda: not leases(self.two) and not any(
            self.two.data.glob("agent/containers/*")))
        # The last walk of the flows follows within a second.
        time.sleep(1)
        return tree_milliseconds(self.two) - before

    def test_containers(self):
        internet.start_registry(self.site)
        internet.publish_image(self.site, "idle", [])
        # By its digest, so that no instance asks the registry.
        self.image = f"{REGISTRY}/idle@" + self.one.shell(
            "skopeo inspect --format '{{.Digest}}' "
            f"docker://{REGISTRY}/idle").strip()
        self.start_and_stop()
        cluster, host = zip(*(
            (self.start_and_stop(), self.start_and_stop(network="host"))
            for _ in range(5)))
        print("\nms of CPU to start and stop 30 containers, median of 5: "
              f"cluster network {median(cluster)}, host's {median(host)}")

    def idle_milliseconds(self, peers):
        with killed(self.two, "agent"):
            (self.two.data / "agent/network/view").write_bytes(
                stored_view(peers))
            self.two.shell("ip link delete agora-vx 2>/dev/null || :")
        wait("it has its routes", lambda: peers == self.two.shell(
            "ip route").count("agora-vx"))
        # It reads its new routes at its next survey.
        time.sleep(6)
        before = thread_totals(self.two)
        time.sleep(IDLE_SECONDS)
        cpu, wakeups = ((now - then) / IDLE_SECONDS for now, then
                        in zip(thread_totals(self.two), before))
        print(f"\nan idle agent with {peers} peers, each second: "
              f"{cpu:.2f} ms of CPU, {wakeups:.0f} wake-ups")
        return cpu

    def test_idle_agent(self):
        """Without a leader, the agent keeps the view that it has stored."""
        self.two.shell("""ip link add far up type veth peer name end
            ip link set end up; ip address add 198.18.0.1/16 dev far""")
        with killed(self.one, "master"):
            alone = self.idle_milliseconds(0)
            self.assertLess(self.idle_milliseconds(1700), 2 * alone)
