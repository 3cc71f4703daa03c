# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Times one Spark job on Agora and on Spark's standalone master, in turns."""
import contextlib
import json
import os
import statistics
import subprocess
import time
import unittest

from cluster import Cluster, eventually, request
from spark_fixture import ENVIRONMENT, TIMEOUT, Job, mesos_url
from workload import INSTALLED, SHORT_LIVED_JVM

CPUS = 2
PARTITIONS = 8
ROUNDS = 5
EXPECTED = [[key, sum(n * n for n in range(key, 100_000, 1000))]
            for key in range(1000)]


@contextlib.contextmanager
def daemon(directory, name, address, web, *arguments):
    """Runs Spark's Master or Worker."""
    host, port = address.split(":")
    with open(directory / f"spark-{name}.log", "w") as log:
        process = subprocess.Popen(
            [INSTALLED / "spark/bin/spark-class",
             f"org.apache.spark.deploy.{name.lower()}.{name}",
             "--host", host, "--port", port,
             "--webui-port", web.split(":")[1], *arguments],
            env={**os.environ, **ENVIRONMENT,
                 "SPARK_DAEMON_JAVA_OPTS": " ".join(SHORT_LIVED_JVM)},
            stdout=log, stderr=log)
    try:
        yield
    finally:
        # On SIGTERM, a worker stops its executors.
        process.terminate()
        process.wait()


class SparkStandalone(unittest.TestCase):
    def start_standalone(self, cluster):
        """Returns the URL of a master with one worker."""
        master, web = cluster.reserve(), cluster.reserve()
        url = f"spark://{master}"

        def state():
            return json.loads(request(web, "/json/").data)
        self.enterContext(daemon(cluster.directory, "Master", master, web))
        eventually(lambda: request(web, "/json/").status == 200, TIMEOUT)
        self.enterContext(daemon(
            cluster.directory, "Worker", cluster.reserve(), cluster.reserve(),
            "--cores", str(CPUS), "--memory", "2g",
            "--work-dir", cluster.directory / "worker", url))
        eventually(lambda: state()["aliveworkers"], TIMEOUT)
        return url

    def seconds(self, directory, master):
        started = time.monotonic()
        with Job(directory, master, {}, "shuffle_job.py", PARTITIONS) as job:
            result = job.result()
        elapsed = time.monotonic() - started
        self.assertEqual(result, EXPECTED)
        return elapsed

    def test_same_job(self):
        cluster = self.enterContext(Cluster(resources=f"cpus:{CPUS};mem:2048"))
        masters = {"agora": mesos_url(cluster),
                   "standalone": self.start_standalone(cluster)}
        times = {name: [] for name in masters}
        for turn in range(1 + ROUNDS):
            for name in sorted(masters, reverse=turn % 2 == 1):
                times[name].append(self.seconds(
                    cluster.directory / f"{name}-{turn}", masters[name]))
        medians = {}
        for name, (warm_up, *rounds) in times.items():
            medians[name] = statistics.median(rounds)
            print(f"\n{name}: median {medians[name]:.2f} s of",
                  *(f"{each:.2f}" for each in rounds),
                  f"after a warm-up of {warm_up:.2f}", end="")
        print(f"\nAgora: {medians['agora'] / medians['standalone'] - 1:+.1%}; "
              f"load average {os.getloadavg()[0]:.1f}")
