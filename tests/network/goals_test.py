# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures the cluster network against its goals. It needs an idle machine."""
import json
import math
import subprocess
import time
from statistics import median

import fixture
from peers import app, wait

# A machine's end of an overlay without Agora. Its only rule is the NAT that any
# virtual address needs, with the tracking of flows that comes with it.
VXLAN_WITH_NAT = """
ip link add vx up mtu 1450 type vxlan id 1 dstport 4789 remote {remote} dev eth0
ip address add 10.90.0.{own}/24 dev vx
ip route add 10.90.{other}.0/24 via 10.90.0.{other}
ip link add tasks up type bridge
ip address add 10.90.{own}.1/24 dev tasks
ip netns add task
ip link add task up mtu 1450 master tasks type veth peer eth0 netns task
ip -n task link set eth0 up mtu 1450
ip -n task address add 10.90.{own}.2/24 dev eth0
ip -n task route add default via 10.90.{own}.1
sysctl -qew net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=0
nft add table ip plain
nft 'add chain ip plain in {{ type nat hook prerouting priority dstnat; }}'
nft add rule ip plain in ip daddr 10.91.0.1 dnat to 10.90.{other}.2
"""
SERVE = "iperf3 --server --daemon && until ss -ltn | grep :5201; do :; done"


def megabits(shell, *words):
    report = json.loads(shell(" ".join(["iperf3 --json --client", *words])))
    assert "error" not in report, report["error"]
    return report["end"]["sum_received"]["bits_per_second"] / 1e6


def beside(task):
    """A shell in its network. Its cgroup would favour it over plain vxlan."""
    return lambda script: subprocess.check_output(
        ["nsenter", f"--target={task.pid}", "--net", "sh", "-c", script])


def spread(values):
    return f"{median(values):.0f} ({min(values):.0f} to {max(values):.0f})"


class GoalsTest(fixture.TwoMachinesTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        server, cls.client = cls.deploy(app("/server", cls.one),
                                        app("/client", cls.two, cpus=1))
        beside(server)(SERVE)
        cls.client.await_answer("server", server)

    def test_throughput_keeps_its_ratio_to_vxlan_with_nat(self):
        left, right = self.site.add_host(), self.site.add_host()
        for own, other in (left, right), (right, left):
            own.shell(VXLAN_WITH_NAT.format(
                own=own.number, other=other.number, remote=other.address))
        left.shell(f"ip netns exec task sh -c '{SERVE}'")
        address = self.client.resolve("server")
        virtual, plain = zip(*(
            (megabits(beside(self.client), address, "-t2"),
             megabits(lambda line: right.shell(f"ip netns exec task {line}"),
                      "10.91.0.1 -t2")) for _ in range(9)))
        ratio = median(virtual) / median(plain)
        print(f"\nMbit/s, median of 9: virtual address {spread(virtual)}, "
              f"vxlan with NAT {spread(plain)}: {ratio:.0%}")
        # The gap to the goal of 90 % is in docs/reference/defects.md. This
        # bound catches a regression from the measured 84 %.
        self.assertGreaterEqual(ratio, 0.72)

    def test_ready_instance_is_soon_reachable(self):
        delays, after_last = [], []
        for batch in range(20):
            tasks = self.deploy(*(
                app(f"/gated-{batch}-{index}", self.one, env={"GATED": "1"},
                    healthChecks=fixture.HEALTH)
                for index in range(5)), wait=False)
            for task in tasks:
                address = wait("it has a name",
                               lambda: self.client.resolve(task.name[1:]))
                task.become_ready()
                reached = self.client.first_connection(address)
                # After its 503s, the check must pass several times in a row.
                passes = [one for one in task.passes() if one < reached]
                delays.append(1000 * (reached - passes[0]))
                after_last.append(1000 * (reached - passes[-1]))
            for task in tasks:
                self.site.agora("app", "destroy", task.name, "--force")
        p99 = sorted(delays)[math.ceil(0.99 * len(delays)) - 1]
        print("\nms from a passed check to a connection from another machine, "
              f"{len(delays)} times: median {spread(delays)}, p99 {p99:.0f}; "
              f"from the last check in that row: {spread(after_last)}")
        self.assertLess(p99, 100)

    def test_start_is_about_as_fast_as_on_the_bridge(self):
        times = {"cluster": [], "bridge": [], "host": []}
        for _ in range(30):
            for network, samples in times.items():
                start = time.time()
                began = self.site.agora("run", f"--network={network}", "--",
                                        "date", "+%s.%N")
                samples.append(1000 * (float(began) - start))
        print("\nms from `agora run` to its command, median of 30:", ", ".join(
            f"{network} {spread(one)}" for network, one in times.items()))
        self.assertLessEqual(median(times["cluster"]),
                             1.1 * median(times["bridge"]))

    def test_bandwidth_limits_both_directions(self):
        limited, = self.deploy(app("/limited", self.two, bandwidth="50Mbit"))
        rates = [megabits(limited.shell, "server -t4 --omit 1", flag)
                 for flag in ("", "--reverse")]
        print("\nMbit/s with a bandwidth of 50: "
              "{:.1f} out, {:.1f} in".format(*rates))
        for rate in rates:
            self.assertAlmostEqual(rate, 48, delta=5)
