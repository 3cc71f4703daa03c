# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A Spark job that sums squares by remainder.

Usage: spark-submit shuffle_job.py DIRECTORY PARTITIONS

Writes DIRECTORY/result. While DIRECTORY/hold exists, the job stops after the
shuffle: each task of the second stage writes DIRECTORY/held-EXECUTOR and waits.
EXECUTOR is the executor's pid namespace, pid and start time.
"""
import json
import os
import pathlib
import sys
import time

from pyspark import SparkContext

directory = pathlib.Path(sys.argv[1])
partitions = int(sys.argv[2])


def stat(pid):
    """The fields of /proc/PID/stat after the program's name."""
    text = pathlib.Path(f"/proc/{pid}/stat").read_text()
    return text.rpartition(")")[2].split()


def executor_name():
    # A task's process is forked by a daemon, which the executor starts.
    pid = stat(os.getppid())[1]
    space = os.stat("/proc/self/ns/pid").st_ino
    # A replacement can have the same namespace number and pid.
    started = stat(pid)[19]
    return f"{space}-{pid}-{started}"


def hold(sums):
    sums = list(sums)
    if (directory / "hold").exists():
        (directory / f"held-{executor_name()}").touch()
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
