# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs and asks the scheduler of `agora framework new`."""
import contextlib
import json
import os
import subprocess

from cluster import eventually, request


@contextlib.contextmanager
def running(cluster, *command, env=None, **options):
    """A process with the cluster's credentials, which logs beside its nodes."""
    env = {**os.environ, **cluster.environment, **(env or {})}
    with open(cluster.directory / "queue.log", "a") as log, subprocess.Popen(
            [*command, "--master", cluster.master_list], stderr=log, **options,
            env=env) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def scheduler(cluster, program, *flags, env=None):
    """A process that serves at its `address`, by itself or as a standby."""
    address = cluster.reserve()
    with (cluster.serving(address) if cluster.secure
          else contextlib.nullcontext()):
        with running(cluster, program, "--listen", address, *flags,
                     env=env) as process:
            process.address = address
            eventually(lambda: request(address, "/items").status == 200)
            yield process


def put(address, name, headers=None, **item):
    return request(address, f"/items/{name}", json.dumps(item), headers,
                   "PUT").status


def get(address, path="/items"):
    return json.loads(request(address, path).data)
