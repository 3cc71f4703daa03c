# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A CSI volume's life on real agents. long/csi_faults_test.py has the rest."""
from cluster import eventually
from csi_cluster import DOWN, UP, CsiTest


class LifeTest(CsiTest):
    def test_volume_follows_its_task_through_a_restart_and_a_drain(self):
        self.start(agents=2)
        self.deploy_driver()
        self.create()
        self.deploy_writer(user="nobody")
        task, agent = self.await_writer(1)
        self.cluster.kill(agent)
        self.cluster.start(agent)
        eventually(lambda: self.gauge("volumes_staged", agent) == 1)
        self.assertEqual(self.methods(), ["CreateVolume", *UP])

        self.agora("drain", task["slaveId"], "--yes", "--wait")
        self.assertNotEqual(self.await_writer(2)[1], agent)
        self.deploy_writer(instances=0)
        eventually(lambda: self.methods().count(DOWN[-1]) == 2)
        self.assertEqual(self.methods(), ["CreateVolume", *(UP + DOWN) * 2])

    def test_not_found_detaches_only_from_an_agent_that_is_gone(self):
        self.prepare(agents=2)
        self.deploy_writer()
        task, agent = self.await_writer(1)
        with self.fault("code-ControllerUnpublishVolume", "NOT_FOUND"):
            self.deploy_writer(instances=0)
            eventually(lambda: "as the test wants" in self.agora("volumes"))
            self.cut_power(agent)
            self.agora("gone", "--force", task["slaveId"])
            self.await_unused()

    def test_a_driver_that_does_not_attach_needs_no_node_id(self):
        self.start(agents=1)
        with self.fault("code-NodeGetInfo", "UNIMPLEMENTED"):
            self.deploy_driver("plain")
            self.create()
            self.deploy_writer()
            self.await_writer(1)
