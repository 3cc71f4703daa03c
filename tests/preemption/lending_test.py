# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The ordinary case of docs/operating/lending.md, and its stored state.

`python3 lending_test.py ARCHIVE` writes the archive.
"""
import json
import os
import pathlib
import subprocess
import sys
import unittest

from cluster import BIN, Cluster, eventually
from work import WorkTest, app

ARCHIVE = (pathlib.Path(__file__).parents[1]
           / "compatibility/lending/cluster-22.tar.xz")
LENDS = {"resources": "cpus:2;mem:256;disk:100",
         "agent_flags": ("--lend", "--lend-after", "1s")}
needs_cgroups = unittest.skipUnless(
    os.geteuid() == 0 and os.access("/sys/fs/cgroup", os.W_OK),
    "lending needs cgroups")


def hold(mebibytes):
    return ("exec /usr/bin/python3 -c 'import time; "
            f"data = bytes([1]) * ({mebibytes} << 20); time.sleep(600)'")


class BorrowingTest(WorkTest):
    def borrowers(self):
        def details(task):
            return self.cluster.get(f"/agora/tasks?task_id={task['id']}")

        return {one["id"] for task in self.running()
                for one in details(task)["tasks"] if "on_lent_room" in one}

    def start_owner(self):
        """Reserves the agent. Returns a function that makes the owner grow."""
        wait, grow = self.gate()
        self.owner = self.start("run --name owner --cpus 2 --mem 256",
                                f"{wait}; {hold(170)}")
        self.await_running(1)
        return grow


class LendingTest(BorrowingTest):
    @needs_cgroups
    def test_a_job_borrows_and_is_evicted_without_using_a_retry(self):
        self.cluster = self.enterContext(Cluster(**LENDS))
        self.cluster.start_services()
        grow = self.start_owner()
        score = self.cluster.directory / "score"
        self.do("job deploy -", stdin=json.dumps({
            "id": "/work", "cpus": 0.5, "mem": 128, "retries": 0,
            "preemptible": True,
            "cmd": f"[ -e {score} ] && exit; "
                   f"cat /proc/self/oom_score_adj >{score}; {hold(100)}"}))
        run = self.start("job run /work --wait")
        eventually(self.borrowers)
        self.assertIn("has lent 0.5 ", self.do("agents"))
        eventually(score.read_text)
        self.assertIn("1 task runs on lent room", self.do("explain job /work"))
        grow()
        eventually(lambda: "evicted from lent room, because its agent's tasks"
                   in self.do("explain job /work"))
        self.assertEqual(score.read_text(), "1000\n")
        eventually(lambda: self.cluster.get(
            "/metrics/snapshot", "agent1")["lending/evictions"] >= 1)
        self.assertIsNone(self.owner.poll())
        self.owner.terminate()
        self.finish(run)

    def test_refuses_settings_that_cannot_work(self):
        cluster = self.enterContext(Cluster(agents=0, secure=False))
        for flag, reason in (("--isolation=none", "could not limit the cpu"),
                             ("--lend-after=0s", "from 1s to 7 days")):
            done = subprocess.run(
                [BIN / "agorad", "agent", "--lend", flag,
                 "--master", cluster.master_list,
                 "--listen", cluster.reserve(),
                 "--http-listen", cluster.reserve(),
                 "--work-dir", cluster.directory / "refused"],
                capture_output=True, text=True, timeout=60)
            self.assertIn(reason, done.stderr)

    def test_opens_the_log_and_a_backup_with_a_borrower(self):
        cluster = self.cluster = self.enterContext(
            Cluster(agents=0, secure=False))
        cluster.open_archive(ARCHIVE)
        eventually(self.borrowers)
        cluster.restore(cluster.directory / "backup")
        eventually(self.borrowers)


def write_archive(archive):
    with Cluster(secure=False, **LENDS) as cluster:
        cluster.start_services()
        file = cluster.directory / "app.json"
        for one in (app("/owner", 1, cpus=2, mem=256),
                    app("/borrower", 1, preemptible=True)):
            file.write_text(one)
            cluster.agora("app", "deploy", file, "--wait")
        cluster.write_archive(archive)


if __name__ == "__main__":
    write_archive(sys.argv[1])
