# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: run_hyperqueue.py COUNT SLOTS COMMAND

Prints the seconds that HyperQueue takes for COUNT runs of a shell command.
Their output files go to the current directory.
"""
import subprocess
import sys
import time
from pathlib import Path

from hyperqueue import Job, LocalCluster
from hyperqueue.cluster import WorkerConfig

count, slots, command = sys.argv[1:]


def job_of(tasks: int) -> Job:
    job = Job()
    for _ in range(tasks):
        job.program(["/bin/sh", "-c", command])
    return job


with LocalCluster(str(Path.cwd()), WorkerConfig(cores=int(slots))) as cluster:
    client = cluster.client()
    # The first task waits until the worker is ready.
    client.wait_for_jobs([client.submit(job_of(1))])
    measured = job_of(int(count))
    begin = time.time()
    client.wait_for_jobs([client.submit(measured)])

# The client polls only once a second, which must not count against HyperQueue.
# So the end is when the last task started, plus what the command takes alone.
last_start = max(path.stat().st_mtime for path in Path().glob("*.stdout"))
alone = time.time()
subprocess.run(command, shell=True, check=True)
print(f"{last_start - begin + time.time() - alone:.3f}")
