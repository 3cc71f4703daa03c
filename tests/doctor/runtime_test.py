# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora runtime`, and the doctor, while an actor is stuck.

An actor gets stuck as on a hanging disk: it logs to a pipe that is full.
"""
import contextlib
import json
import os
import unittest

from cluster import Cluster, connect, eventually, request


class RuntimeTest(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster()
        self.pipes = {}
        for node in "master1", "agent1":
            self.cluster.add_flags(node, *self.log_flags(node))
        self.enterContext(self.cluster)

    def log_flags(self, node):
        path = self.cluster.directory / f"{node}.pipe"
        os.mkfifo(path)
        self.pipes[node] = os.open(path, os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, self.pipes[node])
        # Other actors may log as well, and each then keeps a worker.
        return "--log-file", str(path), "--worker-threads", "6"

    @contextlib.contextmanager
    def hanging_log(self, node):
        with contextlib.suppress(BlockingIOError):
            while os.write(self.pipes[node], b"\n"):
                pass
        try:
            yield
        finally:
            os.read(self.pipes[node], 1 << 20)

    def nodes(self, *address):
        return json.loads(self.cluster.agora(
            "runtime", *address, "--output", "json", check=False))["nodes"]

    def stuck(self, *address):
        return {(node["node"], actor["name"]) for node in self.nodes(*address)
                for actor in node.get("actors", ()) if "stuck_ns" in actor}

    def assertDiagnosed(self, subject, actor):
        findings = json.loads(self.cluster.agora(
            "doctor", "--timeout", "3s", "--output", "json",
            check=False))["findings"]
        self.assertRegex(
            "\n".join(f"{one['severity']} {one['subject']}: {one['problem']}"
                      for one in findings if one["check"] == "actor"),
            f'CRITICAL {subject}.*: its actor "{actor}" has been stuck')

    def test_a_stuck_master(self):
        self.cluster.kill("agent1")
        with self.hanging_log("master1"):
            # The master logs that the agent has left or come.
            self.cluster.start("agent1")
            eventually(lambda: b"stuck_ns" in request(
                self.cluster.http["master1"], "/agora/v1/runtime").data)
            eventually(lambda: ("master", "master") in self.stuck())
            self.assertRegex(self.cluster.agora("runtime", check=False),
                             r"(?m)^master +master .* stuck for \d")
            self.assertDiagnosed("master", "master")
        eventually(lambda: not self.stuck())
        self.cluster.await_ready()

    def test_the_nodes_of_a_host_with_a_stuck_agent_and_scheduler(self):
        cluster = self.cluster
        services = cluster.start_services(*self.log_flags("services"))
        cluster.start(
            "discovery", "discovery", f"--services=http://{services}",
            "--listen", cluster.reserve(), "--dns-listen", cluster.reserve(),
            "--work-dir", cluster.directory / "discovery")
        eventually(lambda: {
            node["node"] for node in self.nodes("127.0.0.1")
            if any(actor["messages_per_second"] for actor in node["actors"])}
            == {"master", "agent", "services", "discovery"})
        self.assertNotIn("unnamed", cluster.agora("runtime", "127.0.0.1"))
        self.assertIn('\nagora_actor_messages_total{actor="agent"} ', request(
            cluster.http["agent1"], "/metrics").data.decode())
        agent = cluster.get("/slaves")["slaves"][0]["id"]
        cluster.agora("reserve", agent, "--role", "db", "disk:20")
        cluster.agora("volume", "create", agent, "data", "--role", "db",
                      "--size", "10")
        with self.hanging_log("agent1"), self.hanging_log("services"):
            # Each of the two logs its change.
            change, headers = connect(services)
            self.addCleanup(change.close)
            change.request("DELETE", "/v2/apps/none", headers=headers)
            cluster.agora("volume", "destroy", agent, "data")
            eventually(lambda: self.stuck("services")
                       == {("services", "scheduler-host")})
            eventually(lambda: self.stuck(f"http://{cluster.http['agent1']}")
                       == {("agent", "agent")})
            self.assertDiagnosed("agent", "agent")
            self.assertDiagnosed("framework", "scheduler-host")
