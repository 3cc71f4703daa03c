# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: spark-submit sum_job.py DIRECTORY URL

Writes the sum of the numbers at URL, one a line, to DIRECTORY/result.
"""
import pathlib
import sys

from pyspark import SparkContext

with SparkContext() as spark:
    total = spark.textFile(sys.argv[2]).map(int).sum()
    pathlib.Path(sys.argv[1], "result").write_text(str(total))
