# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Unmodified Spark runs a shuffle job through libmesos.so."""
import contextlib
import functools
import getpass
import json
import os
import pathlib
import re
import shlex
import signal
import tempfile
import unittest

from cluster import Cluster, eventually
from spark_fixture import (COARSE, ENVIRONMENT, EXECUTOR_MEM, FINE, CpuSampler,
                           Job, mesos_url)
from workload import kill_processes

SUMS = [[key, sum(n * n for n in range(key, 100_000, 1000))]
        for key in range(1000)]


def host_pid(name):
    """Of the process named NAMESPACE-PID-START, as shuffle_job.py writes."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            inner = re.search(r"NSpid:.*\t(\d+)",
                              (process / "status").read_text())[1]
            space = (process / "ns/pid").stat().st_ino
            if name.startswith(f"{space}-{inner}-"):
                return int(process.name)
    raise LookupError(name)


class ShuffleJob(Job):
    def __init__(self, parent, master, settings, partitions=6, hold=False):
        super().__init__(parent / "shuffle", master, settings,
                         "shuffle_job.py", partitions)
        if hold:
            (self.directory / "hold").touch()

    def held_executors(self, count):
        """Waits until `count` executors are half-way; returns their names."""
        def pids():
            found = [file.name.removeprefix("held-")
                     for file in self.directory.glob("held-*")]
            return len(found) >= count and found
        return self.wait_for(pids)

    def release(self):
        (self.directory / "hold").unlink()


@functools.cache
def local_result():
    with (tempfile.TemporaryDirectory() as directory,
          ShuffleJob(pathlib.Path(directory), "local[1]", {}) as job):
        result = job.result()
    assert result == SUMS
    return result


def completed_framework(cluster):
    """Waits for the teardown that ends a job."""
    [framework] = eventually(
        lambda: cluster.get("/frameworks")["completed_frameworks"])
    return framework


class SparkQuick(unittest.TestCase):
    def test_shuffle(self):
        with (Cluster(resources=f"cpus:2;mem:{EXECUTOR_MEM}", secure=True,
                      master_flags=["--default-user", getpass.getuser()])
              as cluster,
              ShuffleJob(cluster.directory, mesos_url(cluster), COARSE,
                         partitions=2) as job):
            self.assertEqual(job.result(), SUMS)
            self.assertEqual(completed_framework(cluster)["name"], "shuffle")


class Spark(unittest.TestCase):
    def shuffle_between_two_agents(self, mode):
        """Returns the number of Mesos tasks that the job took."""
        with (Cluster(agents=2, resources="cpus:3;mem:1024") as cluster,
              ShuffleJob(cluster.directory, mesos_url(cluster), mode,
                         hold=True) as job):
            job.held_executors(2)
            job.release()
            self.assertEqual(job.result(), local_result())
            return len(completed_framework(cluster)["completed_tasks"])

    def test_coarse_grained(self):
        self.assertEqual(self.shuffle_between_two_agents(COARSE), 2)

    def test_fine_grained(self):
        self.assertEqual(self.shuffle_between_two_agents(FINE), 2 * 6)

    def lose_leader_and_executor(self, mode):
        # With one agent, the job ends only if the new leader launches another
        # executor, which computes the lost shuffle output again. After a failed
        # task, fine-grained Spark wants room for one more executor.
        with (Cluster(masters=3, resources="cpus:3;mem:2048") as cluster,
              ShuffleJob(cluster.directory, mesos_url(cluster), mode,
                         hold=True) as job):
            [executor] = job.held_executors(1)
            [before] = cluster.get("/frameworks")["frameworks"]
            cluster.kill(cluster.leader())
            os.kill(host_pid(executor), signal.SIGKILL)
            job.held_executors(2)
            job.release()
            self.assertEqual(job.result(), local_result())
            self.assertEqual(completed_framework(cluster)["id"], before["id"])

    def test_coarse_grained_survives_faults(self):
        self.lose_leader_and_executor(COARSE)

    def test_fine_grained_survives_faults(self):
        self.lose_leader_and_executor(FINE)

    def stay_within_quota(self, mode):
        with Cluster(resources="cpus:6;mem:4096") as cluster:
            cluster.agora("quota", "set", "analytics", "--limit", "cpus:3")
            with (CpuSampler(cluster) as sampler,
                  ShuffleJob(cluster.directory, mesos_url(cluster),
                             {**mode, "spark.mesos.role": "analytics"},
                             hold=True) as job):
                job.held_executors(1)
                job.wait_for(lambda: sampler.peak("shuffle") >= 3)
                job.release()
                self.assertEqual(job.result(), local_result())
            self.assertEqual(sampler.peak("shuffle"), 3)

    def test_coarse_grained_stays_within_quota(self):
        self.stay_within_quota(COARSE)

    def test_fine_grained_stays_within_quota(self):
        self.stay_within_quota(FINE)

    def deploy_managed(self, cluster):
        cluster.start("root", "services", "--root", "--master",
                      cluster.master_list, "--listen", cluster.reserve())
        # Nothing listens at this address: the root names the masters.
        job = ShuffleJob(cluster.directory, f"mesos://{cluster.reserve()}",
                         {"spark.cores.max": 2}, hold=True)
        definition = cluster.directory / "report.json"
        definition.write_text(json.dumps({
            "id": "report", "cmd": "exec " + shlex.join(job.command),
            "env": ENVIRONMENT, "cpus": 1, "mem": 1024,
            "failover": {"startTimeoutSeconds": 300}}))
        eventually(lambda: cluster.get("/frameworks")["frameworks"])
        cluster.agora("framework", "deploy", definition, "--wait")
        job.held_executors(1)
        return job

    def test_managed_framework(self):
        with Cluster(resources="cpus:3;mem:4096") as cluster:
            job = self.deploy_managed(cluster)
            self.assertIn(["report"], [
                [task["role"] for task in framework["tasks"]]
                for framework in cluster.get("/frameworks")["frameworks"]
                if framework["used_resources"]["cpus"] == 2])
            job.release()
            completed_framework(cluster)
            self.assertEqual(job.result(), local_result())
            # The root does not run a finished job again.
            eventually(lambda: "report" not in cluster.agora("app", "list"))

    def test_restarted_driver_gets_past_its_old_executor(self):
        with Cluster(resources="cpus:3;mem:4096") as cluster:
            job = self.deploy_managed(cluster)
            # The driver first, so that it does not acknowledge the other's end.
            for task in sorted(cluster.get("/tasks")["tasks"],
                               key=lambda task: task["role"] == "report"):
                kill_processes(task)
            job.held_executors(2)
            job.release()
            completed_framework(cluster)
            self.assertEqual(job.result(), local_result())
