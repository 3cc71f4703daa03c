# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures the time from writing a line until a search returns it."""
import os
import statistics
import time
import unittest

from data.pipeline_fixture import WEB, LogPipeline

INSTANCES = 3
RATE = 334
WARM_UP_SECONDS = 60
SECONDS = 60
# Of each instance, every so many lines are searched for.
STRIDE = 33


class Latency(unittest.TestCase):
    def test_time_until_searchable(self):
        with LogPipeline() as pipeline:
            pipeline.deploy_pipeline(RATE)
            first = (len(pipeline.written()) // INSTANCES
                     + WARM_UP_SECONDS * RATE)
            numbers = range(first, first + SECONDS * RATE, STRIDE)
            # When each sample was written, and when it was first found.
            seen = {str(number): {} for number in numbers}

            def found_all():
                # The oldest only, so that searching is a small load.
                missing = [number for number, tasks in seen.items()
                           if len(tasks) < INSTANCES][:100]
                lines = pipeline.search({"bool": {"filter": [
                    WEB, {"terms": {"message": missing}}]}}, size=10_000)
                now = time.time()
                for line in lines:
                    _, number, *_, written = line["message"].split()
                    seen[number].setdefault(line["task"], (float(written), now))
                return not missing
            pipeline.wait_for(found_all)

            samples = [each for tasks in seen.values()
                       for each in tasks.values()]
            self.assertEqual(len(samples), INSTANCES * len(numbers))
            delays = [found - written for written, found in samples]
            percentiles = statistics.quantiles(delays, n=100)
            print(f"\n{INSTANCES * RATE} lines/s, {len(delays)} samples: "
                  f"p50 {percentiles[49]:.1f} s, p99 {percentiles[98]:.1f} s, "
                  f"max {max(delays):.1f} s; load {os.getloadavg()[0]:.1f}")
