# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures what the cluster network costs an idle agent, in CPU."""
import ipaddress
import pathlib
import subprocess
import time

import fixture
from fixture import killed
from peers import wait

PROTO = pathlib.Path(__file__).resolve().parents[2] / "proto"
IDLE_SECONDS = 20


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
