# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A rebalance needs only HTTP, and outlives its client and its scheduler."""

import json
import os
import subprocess

from cluster import BIN, Cluster, eventually, request
from fixture import ServicesTest
from two_tenants import TwoTenantsTest


def spread(cluster):
    """How many tasks of /web each agent says that it runs."""
    return [
        sum(
            task["state"] == "TASK_RUNNING" and task["id"].startswith("web.")
            for framework in cluster.get("/state", agent)["frameworks"]
            for executor in framework["executors"]
            for task in executor["tasks"]
        )
        for agent in cluster.agents
    ]


class TenantRebalanceTest(TwoTenantsTest):
    def test_a_tenant_rebalances_by_http(self):
        app = {"id": "/web", "cmd": "exec sleep 600", "cpus": 0.1, "mem": 32}
        app |= {"instances": 2, "minReadySeconds": 0, "portDefinitions": []}
        self.deploy("alpha", app)
        self.cluster.add_agent("agent2")
        own = self.tokens["alpha"]
        viewer = self.create_token("--tenant", "alpha", "--level", "viewer")
        planned = self.plan("rebalance", {"dry_run": True}, viewer)
        self.assertEqual(
            (planned["state"], len(planned["moves"])), ("PLANNED", 1)
        )
        self.plan("rebalance", {}, viewer, 403)
        self.plan("rebalance", None, viewer, 403, method="DELETE")
        self.plan("rebalance", {"tenant": "alpha"}, self.tokens["bravo"], 404)
        self.plan("rebalance", {"id": "/nothing"}, own, 404)
        self.plan("rebalance", {"dryRun": True}, own, 400)
        self.plan("rebalance?app=/web", None, own, 400)
        self.assertEqual(self.plan("rebalance", token=own)["moves"], [])

        self.assertEqual(self.plan("rebalance", {}, own)["state"], "RUNNING")
        eventually(
            lambda: self.plan("rebalance", token=viewer)["state"] == "DONE"
        )
        self.assertEqual(spread(self.cluster), [1, 1])
        self.assertEqual(
            self.plan("rebalance?tenant=alpha&id=/web")["moves"],
            [{**planned["moves"][0], "state": "moved"}],
        )


class LastingRebalanceTest(ServicesTest):
    def setUp(self):
        """Plans two moves. A new instance is unhealthy while `hold` exists."""
        self.cluster = self.enterContext(Cluster(secure=False))
        self.services = self.cluster.start_services()
        self.hold = self.cluster.directory / "hold"
        check = {"protocol": "COMMAND", "command": {"value": "test -e ready"}}
        self.deploy(
            "/web",
            cmd=f"while [ -e {self.hold} ]; do sleep 0.05; done; "
            "touch ready; exec sleep 600",
            healthChecks=[{**check, "intervalSeconds": 1, "delaySeconds": 0}],
            instances=4,
            minReadySeconds=0,
            portDefinitions=[],
        )
        self.cluster.add_agent("agent2")
        self.hold.touch()

    def ask(self, method, body=None):
        answer = request(
            self.cluster.http["master1"],
            "/agora/v1/rebalance",
            body,
            method=method,
        )
        return answer.status == 200 and json.loads(answer.data)

    def await_end(self):
        def ended():
            seen = self.ask("GET")
            return seen and seen["state"] != "RUNNING" and seen

        return [move["state"] for move in eventually(ended)["moves"]]

    def test_it_outlives_the_tool_and_the_scheduler(self):
        with subprocess.Popen(
            [BIN / "agora", "rebalance"],
            env={**os.environ, "AGORA_MASTER": self.cluster.master_list},
        ) as tool:
            try:
                eventually(lambda: spread(self.cluster) == [4, 1])
            finally:
                tool.kill()
        self.cluster.kill("services")
        self.cluster.start("services")
        self.hold.unlink()
        self.assertEqual(self.await_end(), ["moved", "moved"])
        self.assertEqual(spread(self.cluster), [2, 2])

    def test_a_cancellation_lets_the_running_move_finish(self):
        self.ask("POST", "{}")
        eventually(lambda: spread(self.cluster) == [4, 1])
        for answer in self.ask("POST", "{}"), self.ask("DELETE"):
            states = [move["state"] for move in answer["moves"]]
            self.assertEqual(states, ["moving", "planned"])
        self.hold.unlink()
        self.assertIn(
            "/web stays: it was cancelled",
            self.cluster.agora("rebalance", "--cancel"),
        )
        self.assertEqual(self.await_end(), ["moved", "abandoned"])
        self.assertEqual(spread(self.cluster), [3, 1])
