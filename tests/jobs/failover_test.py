# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs are neither lost nor doubled when processes and machines go."""
import datetime
import signal

from cluster import eventually
from job_fixture import JobsApi, JobsTest
from restore_fixture import RestoreTest

BOTH_SUCCEEDED = {"/first": "SUCCEEDED", "/second": "SUCCEEDED"}


class FailoverTest(JobsTest):
    def deploy_chain(self, **keys):
        self.api.deploy(self.gated("/first", **keys),
                        self.gated("/second", after="first"))

    def test_a_workflow_survives_its_scheduler_and_the_leader(self):
        self.start(masters=3, secure=False)
        cluster = self.cluster
        self.api = standby = JobsApi(cluster.reserve())
        cluster.start("standby", "services", "--master", cluster.master_list,
                      "--listen", standby.address)
        self.deploy_chain()
        run = standby.start("/first", "key")
        standby.await_start(run)
        for path in "/leader", "/v1/leader":
            self.assertEqual(standby.get(path), {"leader": self.services})
        cluster.kill("services")
        self.assertEqual(standby.start("/first", "key"), run)
        cluster.kill(cluster.leader())
        self.open_gate()
        self.assertEqual(standby.await_workflow(run), BOTH_SUCCEEDED)
        self.assertEqual(self.starts(), [run, standby.runs("/second")[0]["id"]])

    def test_a_schedule_resumes_after_a_restart_without_a_request(self):
        self.start()
        self.open_gate()
        self.api.deploy(self.gated("/tick", overlap="allow", schedule={
            "repeat": "R3//PT1S", "catchUp": "all"}))
        for act in self.cluster.kill, self.cluster.start:
            for node in "services", "master1", "agent1":
                act(node)
        eventually(lambda: len(set(self.starts())) == 3)
        runs = self.api.runs("/tick")
        self.assertEqual(sorted(self.starts()), [one["id"] for one in runs])
        times = [datetime.datetime.fromisoformat(one["plannedAt"])
                 for one in runs]
        self.assertEqual([(one - times[0]).seconds for one in times], [0, 1, 2])

    def test_a_drain_moves_a_run_without_using_a_retry(self):
        self.start(agents=2)
        self.deploy_chain(atMostOnce=False)
        run = self.api.start("/first")
        agent = self.api.await_start(run)["attempts"][0]["agentId"]
        self.cluster.agora("drain", agent, "--deadline", "1ms", "--wait")
        self.open_gate()
        self.assertEqual(self.api.await_workflow(run), BOTH_SUCCEEDED)
        self.assertEqual([one["agentId"] == agent for one
                          in self.api.run(run)["attempts"]], [True, False])

    def test_a_run_without_retries_waits_for_an_agent_that_is_cut_off(self):
        self.start(agents=2, master_flags=["--agent-timeout=5s"])
        self.deploy_chain()
        run = self.api.start("/first")
        task = self.api.await_start(run)["attempts"][0]["taskId"]
        sandbox, = self.cluster.directory.glob(f"agent*/sandboxes/*/*/{task}")
        agent = self.cluster.process(sandbox.parents[3].name)
        agent.send_signal(signal.SIGSTOP)
        try:
            eventually(lambda: "overdue" in self.cluster.agora("job", "list"))
            self.assertIn("unreachable agent",
                          self.cluster.agora("job", "runs", "/first"))
        finally:
            agent.send_signal(signal.SIGCONT)
        self.open_gate()
        self.assertEqual(self.api.await_workflow(run), BOTH_SUCCEEDED)
        self.assertEqual(self.starts().count(run), 1)


class RestoredJobsTest(JobsTest, RestoreTest):
    def test_a_run_that_began_after_the_backup_is_adopted(self):
        self.start(master_flags=["--restore-wait", "1s"])
        self.api.deploy(self.gated("/first"),
                        self.gated("/second", after="first"))
        self.backup = self.cluster.directory / "backup"
        self.cluster.agora("backup", self.backup)
        run = self.api.start("/first")
        self.api.await_start(run)
        self.restore_master()
        eventually(lambda: "starting a new one" in self.cluster.log("services"))
        eventually(lambda: self.api.runs("/first"))
        self.open_gate()
        self.assertEqual(self.api.await_workflow(run), BOTH_SUCCEEDED)
        self.assertEqual(len(self.starts()), 2)
