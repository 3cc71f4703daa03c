# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A Spark job whose tasks sleep.

Usage: spark-submit sleep_job.py DIRECTORY TASKSxSECONDS...

Each argument is a stage. The job creates DIRECTORY/started when its first task
runs, and writes the Unix times of its start and end to DIRECTORY/result.
"""
import json
import pathlib
import sys
import time

from pyspark import SparkContext

directory = pathlib.Path(sys.argv[1])


def sleep(seconds):
    (directory / "started").touch()
    time.sleep(seconds)


with SparkContext() as spark:
    start = time.time()
    for stage in sys.argv[2:]:
        tasks, seconds = map(int, stage.split("x"))
        spark.parallelize([seconds] * tasks, tasks).foreach(sleep)
    (directory / "result").write_text(json.dumps([start, time.time()]))
