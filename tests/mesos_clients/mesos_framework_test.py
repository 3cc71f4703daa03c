# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A scheduler and an executor on npm's mesos-framework."""
import os
import unittest

from client_process import HERE, ROOT, run_client, standbys_first
from cluster import Cluster, eventually


class MesosFrameworkTest(unittest.TestCase):
    def test_tasks_finish_after_the_leader_is_killed(self):
        # This client has neither TLS nor authentication.
        with Cluster(masters=3, secure=False) as cluster:
            self.run_with_failover(cluster)

    def run_with_failover(self, cluster):
        gate = cluster.directory / "gate"
        os.mkfifo(gate)
        # Open for reading too: a write then never waits for the task.
        gate_writer = self.enterContext(open(gate, "r+b", buffering=0))
        client = self.enterContext(run_client(
            ["/usr/bin/node", "--no-deprecation", HERE / "node/scheduler.js",
             f"read line <{gate}", *standbys_first(cluster)],
            cwd=cluster.directory,
            env={"NODE_PATH": ROOT / "build/clients/node_modules"}))

        old_leader = cluster.leader()
        first = client.expect(subscription=1)
        self.assertEqual(first["master"], cluster.http[old_leader])
        for task in "command", "custom":
            client.expect(task=task, state="TASK_RUNNING")

        cluster.kill(old_leader)
        second = client.expect(subscription=2)
        self.assertEqual(second["master"], cluster.http[cluster.leader()])
        self.assertEqual(second["framework"], first["framework"])
        client.expect(task="command", state="TASK_RUNNING",
                      reason="REASON_RECONCILIATION")
        client.expect(message="pong")
        finished = client.expect(task="custom", state="TASK_FINISHED")
        self.assertEqual(finished["data"], "PAYLOAD")
        gate_writer.write(b"\n")
        client.expect(task="command", state="TASK_FINISHED")

        self.assertEqual(client.exit_status(), 0)
        completed = eventually(
            lambda: cluster.get("/frameworks")["completed_frameworks"])
        self.assertEqual([framework["id"] for framework in completed],
                         [first["framework"]])


if __name__ == "__main__":
    unittest.main()
