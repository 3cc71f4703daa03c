# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What the leader does about a few missing agents, and about most."""
from cluster import eventually, request
from fixture import ServicesTest


class AgentLossTest(ServicesTest):
    def test_agent_that_dies_with_the_leader_is_not_awaited_for_long(self):
        self.start(masters=3, agents=3, master_flags=["--agent-timeout", "4s"])
        self.cluster.kill(self.cluster.leader())
        self.cluster.kill("agent1")
        eventually(
            lambda: self.cluster.metric("master/slaves_unreachable") == 1)

    def test_loss_of_most_agents_is_reported_until_half_are_back(self):
        self.start(agents=3, master_flags=["--agent-timeout", "4s"])
        cluster = self.cluster
        self.deploy("/web", instances=0)
        cluster.kill("agent1")
        cluster.kill("agent2")
        eventually(lambda: cluster.metric("master/slaves_connected") == 1)
        self.assertRegex(cluster.agora("status"),
                         "partition +suspected: .* not replaced for (9|10)m")
        self.assertRegex(self.explain("/web"),
                         "suspects a partition: .* not replaced for (9|10)m")
        self.assertIn(b"agora_master_partition_suspected 1",
                      request(cluster.http["master1"], "/metrics").data)
        self.assertTrue(cluster.get("/agora/status")["partition_suspected"])

        cluster.start("agent1")
        eventually(lambda: cluster.metric("master/slaves_unreachable") == 1)
        self.assertNotIn("partition", self.explain("/web"))
        self.assertNotIn("partition", cluster.agora("status"))
        self.assertEqual(cluster.metric("master/partition_suspected"), 0)
