# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A Spark job that sums squares by remainder.

Usage: spark-submit shuffle_job.py DIRECTORY PARTITIONS

Writes DIRECTORY/result. While DIRECTORY/hold exists, the job stops after the
shuffle: each task of the second stage writes DIRECTORY/held-PID and waits. PID
is that of its executor.
"""
import json
import os
import pathlib
import sys
import time

from pyspark import SparkContext

directory = pathlib.Path(sys.argv[1])
partitions = int(sys.argv[2])


def executor_pid():
    """A task's process is forked by a daemon, which the executor starts."""
    stat = pathlib.Path(f"/proc/{os.getppid()}/stat").read_text()
    return int(stat.rpartition(")")[2].split()[1])


def hold(sums):
    sums = list(sums)
    if (directory / "hold").exists():
        space = os.stat("/proc/self/ns/pid").st_ino
        (directory / f"held-{space}-{executor_pid()}").touch()
    while (directory / "hold").exists():
        time.sleep(0.02)
    return sums


with SparkContext() as spark:
    result = (spark.parallelize(range(100_000), partitions)
              .map(lambda n: (n % 1000, n * n))
              .reduceByKey(lambda a, b: a + b)
              .mapPartitions(hold)
              .collect())
    # Before Spark stops: that tears a managed framework down, driver included.
    (directory / "result").write_text(json.dumps(sorted(result)))
