# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/running/preemption.md."""
import json
import os
import pathlib
import subprocess
import unittest

import two_tenants
from cluster import Cluster, eventually
from work import FOREVER, WorkTest, app

STORED = pathlib.Path(__file__).parents[1] / "compatibility/batch"


class PreemptionTest(WorkTest):
    def setUp(self):
        self.cluster = self.enterContext(
            Cluster(agents=2, resources="cpus:2;mem:1024"))

    def test_a_service_takes_its_guarantee_back_from_a_batch(self):
        self.cluster.start_services()
        self.do("quota set web --guarantee cpus:2")
        self.do("app deploy - --wait", stdin=app("/web", 0, role="web"))
        wait, release = self.gate()
        batch = self.fill(4, command=wait)
        self.assertIn("would preempt 2 tasks",
                      self.do("app scale /web 2 --dry-run"))
        grown = app("/web", 2, role="web")
        self.assertIn("would preempt 2 tasks",
                      self.do("apply - --dry-run", stdin=grown))
        preview, = self.read("app scale /web 2 --dry-run")["previews"]
        self.assertEqual(self.preemptions(), [])

        self.do("app scale /web 2 --wait")
        self.assertEqual(
            self.read("apply - --dry-run", stdin=grown)["previews"], [])
        victims = [one["task_id"] for one in self.preemptions()]
        self.assertCountEqual(
            victims, [one["task_id"]["value"] for one in preview["victims"]])
        cause = "preempted for /web, which is below its guarantee"
        self.assertIn(cause, self.do(f"task {victims[0]}"))
        self.assertIn(cause, self.do("demands"))
        eventually(lambda: "2 x cpus 1, mem 32 MiB, preemptible"
                   in self.do("explain framework batch"))
        release()
        jobs = json.loads(self.finish(batch))["jobs"]
        self.assertEqual([one["attempts"] for one in jobs], [1] * 4)

    def test_only_a_higher_priority_displaces_preemptible_work(self):
        run = "run --cpus 2 --preemptible --priority"
        low, high = (self.start(f"{run} {one}", FOREVER) for one in (-1, 5))
        self.await_running(2)
        self.assertIn("would wait", self.do(f"{run} -1 --dry-run", "true"))
        self.assertEqual(self.do(f"{run} 9", "echo ran"), "ran\n")
        self.assertIn("preempted for run", self.finish(low, 143))
        self.assertIsNone(high.poll())

    def test_the_jobs_of_a_batch_start_by_priority(self):
        self.start("run --cpus 2", FOREVER)
        self.await_running(1)
        file = self.cluster.directory / "order"
        jobs = json.dumps([{"command": f"echo {one} >>{file}", "priority": one}
                           for one in (-5, 0, 5) * 2])
        for flags in "--cpus 2", "--parallelism 1":
            file.write_text("")
            self.do(f"batch - {flags}", stdin=jobs)
            self.assertEqual(file.read_text().split(), "5 5 0 0 -5 -5".split())

    def test_what_never_fits_says_so_and_kills_nothing(self):
        self.fill(4)
        self.assertIn("never fits", self.do(
            "batch - --cpus 3 --dry-run", stdin="true", code=1))
        for flags in "--cpus 3", "--cpus 1 --gang 5", "--gpus 1":
            waiting = self.start(f"run {flags}", "true")
            self.assertIn("even when idle", waiting.stderr.readline())
        self.assertEqual([one["state"] for one in self.demands()],
                         ["never_fits"] * 3)
        self.assertEqual(self.preemptions(), [])

    def test_a_packed_job_is_retried_on_another_agent_if_there_is_one(self):
        # Only the demand's offers reach the batch, and they name one agent.
        self.do("quota set idle --guarantee cpus:4;mem:2048")
        batch = "batch - --preemptible --retries 1"
        self.do(batch, stdin="false", code=1)
        first, second = (one["agent_id"]["value"]
                         for one in self.read("tasks --all")["tasks"])
        self.assertNotEqual(first, second)
        self.cluster = self.enterContext(Cluster(agents=1))
        self.assertNotIn("waiting", self.do(batch, stdin="false", code=1))

    def test_a_resumed_batch_repeats_what_was_preempted_meanwhile(self):
        wait, release = self.gate()
        batch = self.fill(4, "--durable", wait)
        framework = self.running()[0]["framework_id"]
        batch.kill()
        self.do("batch - --cpus 2", stdin="true")
        self.assertEqual(len(self.preemptions()), 2)
        release()
        self.assertEqual(
            self.read(f"batch --resume {framework}")["finished"], 4)


class TenantsTest(WorkTest, two_tenants.TwoTenantsTest):
    shape = {"resources": "cpus:2.9;mem:4096;disk:1024"}

    def test_tenants_displace_each_other_without_learning_names(self):
        alpha, bravo = ({"token": one} for one in self.tokens.values())
        self.fill(2, **alpha)
        deploy = "--tenant bravo app deploy -"
        plan = self.do(f"{deploy} --dry-run", stdin=app("/secret", 1), **bravo)
        self.assertIn("(of another tenant)", plan)
        self.do(f"{deploy} --wait", stdin=app("/secret", 1), **bravo)
        victim, = (one["task_id"] for one in self.preemptions())
        self.assertNotIn(victim, plan + self.do("demands", **bravo))
        for command in f"task {victim}", "demands":
            self.assertIn("/secret", self.do(command))
            seen = self.do(command, **alpha)
            self.assertIn("preempted for", seen)
            self.assertNotRegex(seen, "secret|bravo")

    def test_a_policy_caps_the_priority(self):
        self.do("policy set alpha --max-priority 10")
        self.assertIn("max-priority=10", self.do("policy list"))
        run = "--preemptible --priority"
        token = self.tokens["alpha"]
        self.do(f"run --gang 2 {run} 10", "true", token=token)
        self.assertRegex(self.do(f"run {run} 11", "true", token=token,
                                 code=125), "priorities up to 10")
        self.assertRegex(self.do(f"batch - {run} 11", stdin="true",
                                 token=token, code=1), "priorities up to 10")


@unittest.skipUnless(os.geteuid() == 0, "the stored batch belongs to root")
class StoredBatchTest(WorkTest):
    def write_archive(self):
        """Run it by name, with the new file's path in ARCHIVE."""
        self.cluster = self.enterContext(Cluster(agents=0, secure=False))
        batch = self.start(
            "batch - --durable --preemptible --priority 7 --gpus 1",
            stdin="true")
        eventually(self.demands)
        batch.kill()
        self.cluster.kill("master1")
        subprocess.run(["tar", "-cJSf", os.environ["ARCHIVE"], "--exclude=LOG*",
                        "-C", self.cluster.directory, "master1/data"],
                       check=True)

    def test_it_keeps_its_priority_and_gpus(self):
        self.cluster = Cluster(secure=False, resources="cpus:1;mem:64;gpus:1",
                               master_flags=["--filter-gpu-resources"])
        subprocess.run(["tar", "-xf", STORED / "preemptible-1.tar.xz", "-C",
                        self.cluster.directory], check=True)
        self.enterContext(self.cluster)
        job, = self.read("batch --resume batch")["jobs"]
        self.assertRegex(self.do(f"task {job['task_id']}"),
                         "(?s)gpus 1.*at priority 7")
