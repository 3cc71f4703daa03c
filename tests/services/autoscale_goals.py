# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The autoscaler under real load: tools/test-long canaries autoscale_goals."""
import json
import signal
import subprocess
import time

from cluster import eventually, request
from fixture import ServicesTest
from traffic_test import BalancedTest


class RequestsTest(BalancedTest):
    def load(self, connections):
        """Each connection makes just under 20 requests a second."""
        wrk = self.enterContext(subprocess.Popen(
            ["wrk", "-t1", f"-c{connections}", "-d10m", "--timeout=60s",
             "-HHost: web", f"http://{self.proxies['haproxy']}/slow"],
            stdout=subprocess.PIPE, text=True))
        self.addCleanup(wrk.kill)
        return wrk

    def finish(self, wrk):
        wrk.send_signal(signal.SIGINT)
        self.assertNotRegex(wrk.communicate()[0], "Socket errors|Non-2xx")

    def test_tripled_load_is_met_within_20_seconds(self):
        rule = {"min": 2, "max": 20, "requestsPerSecond": 40,
                "scaleDownSeconds": 5}
        request(self.services, "/v2/apps/web", json.dumps({"autoscale": rule}),
                method="PATCH")
        steady = self.load(4)
        eventually(lambda: self.totals()[0] > 1000)
        self.assertEqual(len(self.tasks("/web")), 2)
        began, extra = time.monotonic(), self.load(8)
        eventually(lambda: len(self.tasks("/web")) == 6)
        seconds = time.monotonic() - began
        print(f"{seconds:.1f} s\n{self.cluster.agora('app', 'stats', '/web')}")
        self.assertLess(seconds, 20)
        self.finish(extra)
        eventually(lambda: len(self.tasks("/web")) == 2)
        self.finish(steady)


class FailoverTest(ServicesTest):
    def test_cpu_is_followed_under_a_new_leader_and_scheduler(self):
        self.start(masters=3, agents=2)
        eventually(lambda: not any(
            one.get("learner")
            for one in self.cluster.get("/masters")["masters"]))
        self.deploy(
            "/busy", cpus=0.01, ports=[],
            cmd="until test -e idle; do sleep 0.02; done; exec sleep 600",
            autoscale={"max": 3, "cpuPercent": 5, "warmUpSeconds": 0,
                       "scaleDownSeconds": 4})
        eventually(lambda: len(self.tasks("/busy")) == 3)
        for node in "services", self.cluster.leader():
            self.cluster.kill(node)
            self.cluster.start(node)
        self.assertIn("from 1 to 3", self.explain("/busy"))
        for task in self.tasks("/busy"):
            (self.sandbox(task) / "idle").touch()
        eventually(lambda: len(self.tasks("/busy")) == 1)
