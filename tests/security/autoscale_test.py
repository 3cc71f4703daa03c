# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Real cpu use reaches a scheduler, from agents with and without cgroups."""

import json

from cluster import eventually
from secure import SecureTest
from two_tenants import TwoTenantsTest

# Short-lived children do the work, so their time must count after they end.
BUSY = {
    "id": "/busy", "cpus": 0.01, "mem": 32, "minReadySeconds": 0,
    "cmd": "while sleep 0.02; do :; done",
    "autoscale": {"max": 2, "cpuPercent": 5, "warmUpSeconds": 0},
}


class TenantTest(TwoTenantsTest):
    tenants = {"alpha": ()}

    def running(self):
        answer = self.api("alpha", "GET", "/v2/apps/busy")
        return json.loads(answer.data)["app"]["tasksRunning"]

    def test_it_scales_up_and_a_deployment_keeps_the_count(self):
        self.deploy("alpha", BUSY)
        eventually(lambda: self.running() == 2)
        self.assertIn("from 1 to 2: cpuPercent is",
                      self.as_tenant("alpha", "app", "show", "/busy"))
        self.assertIn("agora_autoscale_event /busy from=1 to=2",
                      self.as_tenant("alpha", "events"))
        self.assertRegex(self.as_tenant("alpha", "history", "--app", "/busy"),
                         "autoscaled.*from 1 to 2")
        self.deploy("alpha", {**BUSY, "mem": 48})
        self.assertEqual(self.running(), 2)


class PlainProcessTest(SecureTest):
    shape = {"agent_flags": ["--isolation", "none"]}

    def test_a_pod_is_measured_on_request(self):
        def usage():
            found = json.loads(
                self.agora("app", "stats", "/busy", "--output=json"))["usage"]
            return found["cpus"] and found

        self.cluster.start_services()
        self.agora("app", "deploy", "-", "--wait", stdin=json.dumps({
            "id": "/busy", "containers": [
                {"name": name, "resources": {"cpus": 0.1, "mem": 32},
                 "exec": {"command": {"shell": BUSY["cmd"]}}}
                for name in "ab"]}))
        used = eventually(usage)
        self.assertLess(used["cpus"], 2)
        self.assertTrue(0 < used["mem"] < 32, used)
