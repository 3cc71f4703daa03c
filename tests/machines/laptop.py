# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The user's program of the case `python`. It has a worker on each machine."""
import os
import pathlib
import sys
import time

import dask.array
import distributed

import agora

MACHINES = 4
WORKER = {"cpus": 0.2, "mem": "512MiB",
          "python": os.path.realpath(sys.executable),
          "constraints": [["hostname", "UNIQUE"]]}
DASK_WORKER = {**WORKER, "env": {"PYTHONPATH": "/srv/packages"}}


def held(value):
    while not os.path.exists("/srv/gate"):
        time.sleep(0.1)
    return value


def main():
    matrix = dask.array.random.default_rng(1).integers(
        100, size=(400, 400), chunks=100)
    product = matrix @ matrix.T
    local = product.compute(scheduler="sync")
    with agora.Executor(MACHINES, **WORKER) as pool, \
            agora.dask.Cluster(MACHINES, **DASK_WORKER) as cluster, \
            distributed.Client(cluster) as client:
        client.wait_for_workers(MACHINES, 120)
        powers = [pool.submit(lambda n: 3 ** held(n), n) for n in range(100)]
        stored = product.persist()
        distributed.wait(stored)
        sums = client.compute(stored.map_blocks(held, meta=local).cumsum(1))
        while sum(one.running() for one in powers) < MACHINES:
            time.sleep(0.1)
        pathlib.Path("busy").touch()
        assert [one.result() for one in powers] == [3**n for n in range(100)]
        assert (sums.result() == local.cumsum(1)).all()
        client.wait_for_workers(MACHINES, 120)
    with agora.dask.Cluster(2, network="cluster", **DASK_WORKER) as cluster, \
            distributed.Client(cluster) as client:
        client.wait_for_workers(2, 120)
        assert (product.compute() == local).all()
    assert not list(agora.Client().jobs())


if __name__ == "__main__":
    main()
