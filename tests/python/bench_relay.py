# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Times agora.Executor directly and through one port of a secure cluster.

It also prints what a worker costs the master that relays.
"""
import contextlib
import getpass
import os
import signal
import statistics

import psutil

import agora
from bench_executor import CALLS, ROUNDS, timed
from cluster import eventually
from python_fixture import running_cluster

WORKERS = 100
DATA = os.urandom(10**8)
# Each has its amount, and returns whether its results are right.
LOADS = {
    "batched calls/s": (CALLS, lambda pool: list(
        pool.map(abs, range(CALLS))) == list(range(CALLS))),
    "single calls/s": (500, lambda pool: all(
        pool.submit(abs, -1).result() for _ in range(500))),
    "MB/s there and back": (
        100, lambda pool: pool.submit(bytes, DATA).result() == DATA)}


def compare(clients):
    with contextlib.ExitStack() as stack:
        pools = [stack.enter_context(agora.Executor(2, client=one))
                 for one in clients]
        for what, (amount, load) in LOADS.items():
            # The first round warms up.
            rounds = [[timed(lambda: load(pool), True) for pool in pools]
                      for _ in range(ROUNDS + 1)][1:]
            print("%s: %.0f directly, %.0f relayed" % (what, *(
                amount / statistics.median(one) for one in zip(*rounds))))


def weigh_workers(client, master):
    before = master.num_fds(), master.memory_info().rss
    with agora.Executor(WORKERS, cpus=0.01, mem=64, client=client) as pool:
        for _ in range(WORKERS):
            pool.submit(signal.pause)
        eventually(lambda: f"{WORKERS} ready" in pool.explain())
        print("each of %d workers: %.1f descriptors, %.0f KiB" % (
            WORKERS, (master.num_fds() - before[0]) / WORKERS,
            (master.memory_info().rss - before[1]) / WORKERS / 1024))
        pool.terminate()


if __name__ == "__main__":
    with running_cluster(
            secure=True, resources="cpus:4;mem:8192;disk:8192",
            master_flags=["--default-user", getpass.getuser()]) as cluster:
        relayed = agora.Client(cluster.http["master1"])
        compare([agora.Client(), relayed])
        weigh_workers(relayed, psutil.Process(cluster.process("master1").pid))
