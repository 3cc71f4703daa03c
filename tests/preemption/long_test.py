# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`tools/test-long preemption`: MPI, failovers, and the measured goals.

It needs a network namespace of its own, because MPICH listens on all addresses.
"""
import json
import pathlib
import shutil
import signal
import statistics
import subprocess
import time

from cluster import BIN, Cluster, eventually
from work import FOREVER, WorkTest, app

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "docs/examples"


class LongTest(WorkTest):
    def test_an_all_reduce_displaces_a_batch_on_two_agents(self):
        self.cluster = self.enterContext(
            Cluster(resources="cpus:4;mem:4096"))
        self.cluster.add_agent("agent2")
        self.fill(8)
        said = self.do("run --gang 4 --cpus 2",
                       f"exec python3 {EXAMPLES}/mpi_gang.py "
                       f"python3 {EXAMPLES}/allreduce.py")
        self.assertCountEqual(said.splitlines(), [
            f"[0] rank {rank} has the sum 6" for rank in range(4)])

    def start_three_masters(self):
        self.cluster = self.enterContext(
            Cluster(masters=3, agents=3, resources="cpus:2;mem:1024"))
        eventually(lambda: not any(
            one.get("learner")
            for one in self.cluster.get("/masters")["masters"]))

    def test_a_pod_yields_with_its_executor_through_a_failover(self):
        self.start_three_masters()
        self.cluster.start_services()
        self.do("app deploy - --wait", stdin=json.dumps({
            "id": "/pod", "scheduling": {"preemptible": True},
            "scaling": {"kind": "fixed", "instances": 3},
            "executorResources": {"cpus": 0.1, "mem": 32, "disk": 0},
            "containers": [{
                "name": name, "resources": {"cpus": 0.9, "mem": 32},
                "exec": {"command": {"shell": f"trap '' TERM; {FOREVER}"}}}
                for name in "ab"]}))
        claimant = self.start("run --cpus 2", "true")
        eventually(lambda: len(self.preemptions()) == 2)
        # The new leader hears of the demand before it hears of the victims.
        late, = (self.cluster.process(name) for name in self.cluster.agents
                 if self.cluster.get("/state", name)["id"]
                 == self.preemptions()[0]["agent_id"])
        late.send_signal(signal.SIGSTOP)
        try:
            self.cluster.kill(self.cluster.leader())
            eventually(lambda: self.cluster.metric("master/slaves_active") == 2
                       and "run" in str(self.demands()))
        finally:
            late.send_signal(signal.SIGCONT)
        self.finish(claimant)
        self.await_running(6, "pod")
        self.assertEqual(
            [one["kill_cause"]["kind"]
             for one in self.read("tasks --state killed")["tasks"]],
            ["PREEMPTION"] * 2)

    def test_a_failover_during_the_grace_period_adds_no_victim(self):
        self.start_three_masters()
        wait, release = self.gate()
        batch = self.fill(6, command=f"trap '' TERM; {wait}")
        gang = self.start("run --gang 3 --cpus 1", "echo")
        eventually(lambda: len(self.preemptions()) == 3)
        self.cluster.kill(self.cluster.leader())
        self.assertEqual(len(self.finish(gang).splitlines()), 3)
        release()
        self.finish(batch)
        self.assertEqual(len(self.read("tasks --state killed")["tasks"]), 3)

    def test_a_lost_agent_ends_a_gang(self):
        self.cluster = self.enterContext(Cluster(agents=2))
        gang = self.start("run --gang 2 --cpus 4", FOREVER)
        self.await_running(2)
        self.do(f"gone --force {self.running()[0]['agent_id']}")
        self.assertIn("TASK_KILLED", self.finish(gang, 124))

    def test_a_restore_ends_a_gang_whose_rank_failed_without_a_master(self):
        self.cluster = cluster = self.enterContext(
            Cluster(agents=2, master_flags=["--restore-wait", "1s"]))
        at = cluster.directory
        cluster.agora("backup", at / "backup")
        gang = self.start(
            "run --gang 2 --cpus 4",
            f"trap 'touch {at}/killed' TERM; touch {at}/up$AGORA_GANG_RANK; "
            f"while [ -e {at}/up$AGORA_GANG_RANK ]; do sleep 0.2; done; false")
        self.await_running(2)
        eventually(lambda: len(list(at.glob("up?"))) == 2)
        cluster.kill("master1")
        gang.kill()
        (at / "up1").unlink()
        eventually(lambda: any("TASK_FAILED" in str(cluster.get("/state", one))
                               for one in cluster.agents))
        shutil.rmtree(at / "master1/data")
        subprocess.run(
            [BIN / "agorad", "restore", at / "backup", "--data",
             at / "master1/data", "--advertise", cluster.master_list],
            check=True, stdout=subprocess.DEVNULL)
        cluster.start("master1")
        eventually(lambda: cluster.metric("master/slaves_active") == 2)
        self.assertEqual(len(self.read("orphans")["orphans"]), 1)
        self.do("orphans confirm")
        eventually((at / "killed").exists)
        self.assertFalse(self.read("orphans").get("orphans"))

    def test_a_long_preemptible_batch_ends(self):
        self.cluster = self.enterContext(Cluster(agents=2))
        summary = self.read("batch - -q --preemptible --cpus 0.5",
                            stdin="true\n" * 1500)
        self.assertEqual(summary["finished"], 1500)


class GoalsTest(WorkTest):
    """Half of 40 cpus is guaranteed to an idle role."""

    def setUp(self):
        self.cluster = self.enterContext(
            Cluster(agents=4, resources="cpus:10;mem:4096"))
        self.do("quota set web --guarantee cpus:20;mem:8192")

    def test_use_of_idle_guarantees(self):
        self.start("batch - -q --preemptible --cpus 1", stdin="".join(
            f"sleep {5 + job % 50 / 10}\n" for job in range(2000)))
        self.await_running(40)
        samples = []
        for _ in range(200):
            time.sleep(0.1)
            samples.append(len(self.running()) / 40)
        print(f"running jobs have {statistics.mean(samples):.1%} of the cpus")
        self.assertGreater(statistics.mean(samples), 0.95)

    def test_time_to_an_instance_in_a_full_cluster(self):
        self.cluster.start_services()
        self.do("app deploy - --wait", stdin=app("/web", 0, role="web"))
        self.fill(40)
        seconds = []
        for count in range(1, 21):
            began = time.time()
            self.do(f"app scale /web {count} --wait")
            seconds.append(
                max(one["updated"] for one in self.running("web")) - began)
        print(f"from `app scale` to running: median "
              f"{statistics.median(seconds):.2f} s, max {max(seconds):.2f} s")
        self.assertEqual(len(self.preemptions()), 20)
