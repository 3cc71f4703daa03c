# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Spark reads through docs/examples/data/alluxio.yml."""
import json
import unittest

from cluster import eventually, request
from data.platform import TIMEOUT, Platform
from spark_fixture import Job, mesos_url
from workload import INSTALLED

NUMBERS = range(200_000)


class Alluxio(unittest.TestCase):
    def test_spark_reads_from_the_store_and_then_from_the_cache(self):
        platform = self.enterContext(Platform())
        store = platform.directory / "store"
        store.mkdir()
        (store / "numbers").write_text("".join(f"{n}\n" for n in NUMBERS))
        platform.deploy("alluxio.yml", {"/srv/alluxio": str(store)})
        master, = platform.tasks("/alluxio/master")
        rpc, web = (f"{master['host']}:{port}" for port in master["ports"])

        def workers():
            metrics = json.loads(request(web, "/metrics/json/").data)
            return metrics["gauges"]["Cluster.Workers"]["value"]
        eventually(lambda: workers() == 2, TIMEOUT)

        def total(name):
            client = f"{INSTALLED}/alluxio/client/*"
            settings = {"spark.driver.extraClassPath": client,
                        "spark.executor.extraClassPath": client,
                        "spark.cores.max": 1}
            with Job(platform.directory / name, mesos_url(platform), settings,
                     "sum_job.py", f"alluxio://{rpc}/numbers") as job:
                return job.result()

        self.assertEqual(total("cold"), sum(NUMBERS))
        # Now only a worker's cache has the data.
        (store / "numbers").unlink()
        self.assertEqual(total("cached"), sum(NUMBERS))
