# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Tasks whose ends a flood has pushed out of the cluster's state."""
import shutil
import subprocess
import unittest

from cluster import BIN, Cluster, eventually
from flood import forget_ended_tasks


class ForgottenTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(secure=False))
        self.agora = [BIN / "agora", "--master", self.cluster.master_list]

    def tool(self, *arguments):
        return subprocess.run([*self.agora, *arguments], text=True,
                              capture_output=True, timeout=100)

    def only_task(self):
        [task] = self.cluster.get("/agora/tasks")["tasks"]
        return task

    def test_a_task_and_its_output_are_found(self):
        self.tool("run", "--", "sh", "-c", "echo last words; exit 3")
        task = self.only_task()["id"]
        forget_ended_tasks(self.cluster)
        known = self.cluster.get(f"/agora/tasks?task_id={task}")
        self.assertEqual(known["tasks"], [])
        self.assertRegex(self.cluster.agora("task", task),
                         r"(?s)failed.*exited with status 3")
        self.assertEqual(self.cluster.agora("logs", task), "last words\n")
        self.assertIn("cpus 0.002", self.cluster.agora("task", "flood-0"))
        # The state still has flood-10, which this would abbreviate.
        self.assertRegex(self.cluster.agora("task", "flood-1"), r"flood-1\n")
        for output in list(self.cluster.directory.glob("agent1/**/stdout")):
            shutil.rmtree(output.parent, ignore_errors=True)
        self.assertEqual(self.tool("logs", task).returncode, 4)

    def test_a_durable_batch_does_not_rerun_the_job_of_a_gone_agent(self):
        cluster = self.cluster
        jobs, runs = cluster.directory / "jobs", cluster.directory / "runs"
        jobs.write_text(f"test -e {runs} && exit; touch {runs}; "
                        f"while test -e {jobs}; do sleep 0.1; done\n")
        with subprocess.Popen([*self.agora, "batch", "--durable", jobs]) as one:
            try:
                eventually(lambda: runs.exists()
                           and self.only_task()["state"] != "TASK_STAGING")
            finally:
                one.kill()
        task = self.only_task()
        cluster.kill("agent1")
        jobs.unlink()
        cluster.agora("gone", "--force", task["agent_id"])
        cluster.agents.clear()
        cluster.add_agent("agent2")
        forget_ended_tasks(cluster)
        cluster.kill("master1")
        cluster.start("master1")
        cluster.leader()
        done = self.tool("batch", "--resume", task["framework_id"])
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("was marked gone", done.stdout + done.stderr)
