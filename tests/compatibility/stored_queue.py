# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: stored_queue.py PROGRAM [NEW_ARCHIVE]

Has framework-queue's program resume each archive in durable/, or write one.
"""
import os
import pathlib
import subprocess
import sys

from cluster import Cluster, eventually
from queue_process import get, put, scheduler


def write_archive(program, file):
    with Cluster(secure=False) as cluster, scheduler(cluster, program) as queue:
        api = queue.address
        put(api, "done", command="true")
        put(api, "waiting", command="test $ITEM = waiting",
            constraints=["rack:IS:b"])
        put(api, "running", command="sleep 2", constraints=["hostname:UNIQUE"])
        eventually(lambda: get(api)["done"] == get(api)["running"] == 1)
        cluster.kill("master1")
        subprocess.run(["tar", "-cJSf", file, "--numeric-owner", "--exclude",
                        "LOG*", "-C", cluster.directory, "master1/data"],
                       check=True)


def resume_archive(program, file):
    cluster = Cluster(secure=False, agent_flags=["--attributes", "rack:b"])
    subprocess.run(["tar", "-xf", file, "-C", cluster.directory], check=True)
    with cluster, scheduler(cluster, program) as queue:
        api = queue.address
        eventually(lambda: get(api)["done"] == 2)
        old, = cluster.get("/slaves")["recovered_slaves"]
        cluster.agora("gone", old["id"], "--force")
        eventually(lambda: get(api)["done"] == 3)
        attempts = [get(api, f"/items/{name}")["attempts"]
                    for name in ("done", "waiting", "running")]
        assert attempts == [1, 1, 2], attempts


if len(sys.argv) > 2:
    write_archive(*sys.argv[1:])
elif os.geteuid() != 0:
    print("skipped: the stored framework belongs to root")
else:
    archives = sorted(pathlib.Path(__file__).parent.glob("durable/*.tar.xz"))
    assert archives
    for archive in archives:
        resume_archive(sys.argv[1], archive)
