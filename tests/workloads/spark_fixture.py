# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs spark-submit, and watches what the master allocates to it."""
import json
import os
import subprocess
import threading
import time

from cluster import SECURE_ADDRESSES, eventually
from workload import INSTALLED, JAVA_HOME, LIBMESOS, SHORT_LIVED_JVM, SOURCES

COARSE = {}
FINE = {"spark.mesos.coarse": "false"}
# Spark adds 384 MiB to the heap.
EXECUTOR_MEM = 512 + 384
TIMEOUT = 300

ENVIRONMENT = {
    "JAVA_HOME": JAVA_HOME,
    "MESOS_NATIVE_JAVA_LIBRARY": str(LIBMESOS),
    "PYSPARK_PYTHON": "/usr/bin/python3",
    "SPARK_HOME": str(INSTALLED / "spark"),
    "SPARK_LOCAL_IP": "127.0.0.1",
}
SETTINGS = {
    "spark.driver.extraJavaOptions": " ".join(SHORT_LIVED_JVM),
    "spark.executor.extraJavaOptions": " ".join(SHORT_LIVED_JVM),
    "spark.executor.memory": "512m",
    "spark.executorEnv.JAVA_HOME": JAVA_HOME,
    "spark.executorEnv.SPARK_LOCAL_IP": "127.0.0.1",
    # A killed executor's shuffle output does not come back.
    "spark.shuffle.io.maxRetries": "0",
    "spark.ui.enabled": "false",
}


def mesos_url(cluster):
    return "mesos://" + ",".join(cluster.http[m] for m in cluster.masters)


class Job:
    """A script of this folder, whose first argument is a new directory.

    As a context manager it runs, and prints its log after a failure.
    """

    def __init__(self, directory, master, settings, script, *arguments):
        self.directory = directory
        cluster = SECURE_ADDRESSES.get(master.split("/")[-1].split(",")[0])
        self._environment = {**os.environ, **ENVIRONMENT}
        if cluster:
            self._environment["AGORA_CA_FILE"] = str(cluster.ca_file)
            settings = {"spark.mesos.principal": "admin",
                        "spark.mesos.secret": cluster.token, **settings}
        directory.mkdir()
        settings = {**SETTINGS, "spark.app.name": directory.name,
                    "spark.local.dir": directory, **settings}
        self.command = [
            str(INSTALLED / "spark/bin/spark-submit"), "--master", master,
            *(f"--conf={key}={value}" for key, value in settings.items()),
            str(SOURCES / script), str(directory), *map(str, arguments)]
        self._process = None

    def __enter__(self):
        with open(self.directory / "log", "w") as log:
            self._process = subprocess.Popen(
                self.command, env=self._environment,
                cwd=self.directory, stdout=log, stderr=log)
        return self

    def __exit__(self, failure, *_):
        self._process.kill()
        self._process.wait()
        if failure:
            print(f"== {self.directory.name}\n{self.log()[-4000:]}")

    def log(self):
        return (self.directory / "log").read_text()

    def wait_for(self, condition):
        """Like `eventually`, but fails as soon as the job has ended."""
        def check():
            ended = self._process and self._process.poll() is not None
            result = condition()
            assert result or not ended, "the job has ended"
            return result
        return eventually(check, TIMEOUT)

    def result(self):
        if self._process:
            status = self._process.wait(TIMEOUT)
            assert status == 0, f"spark-submit exited with {status}"
        return json.loads((self.directory / "result").read_text())


class CpuSampler(threading.Thread):
    """Collects `samples`: (Unix time, allocated cpus by framework name)."""

    def __init__(self, cluster):
        super().__init__()
        self.samples = []
        self._cluster = cluster
        self._done = threading.Event()
        self._failure = None

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._done.set()
        self.join()
        if self._failure:
            raise self._failure

    def run(self):
        try:
            while not self._done.wait(0.1):
                frameworks = self._cluster.get("/frameworks")["frameworks"]
                self.samples.append((time.time(), {
                    each["name"]: each["used_resources"].get("cpus", 0)
                    for each in frameworks}))
        except Exception as failure:
            self._failure = failure

    def peak(self, name):
        return max((cpus.get(name, 0) for _, cpus in self.samples), default=0)
