# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Stored releases keep their requests, cancellations, uploads and journal.

`python3 stored_requests_test.py FILE` writes the fixture; run it as root.
"""
import concurrent.futures
import json
import lzma
import os
import pathlib
import signal
import sys
import tempfile

from cluster import eventually, request
from fixture import SLEEP, ServicesTest

FIXTURE = (pathlib.Path(__file__).parents[1]
           / "compatibility/releases/requests-25.backup.xz")
LARGE_APPS, LARGE_BYTES = 60, 65_000
BOUND = {"instances": 0, "dockerRules": True, "container": {
    "docker": {"image": "web"},
    "volumes": [{"shared": "/shop/conf", "containerPath": "/conf",
                 "copy": "files"}]}}


class StoredRequestsTest(ServicesTest):
    def call(self, path, body=None):
        return json.loads(request(
            self.services, path, None if body is None else json.dumps(body),
            {"Content-Type": "application/json"}).data)

    def releases(self, project):
        return self.call(f"/agora/projects/{project}/releases").get(
            "releases", [])

    def release(self, project, apps, jobs=(), labels=(), **more):
        def define(name, fields):
            return {"id": f"/{project}/{name}", "fields": {
                "cmd": SLEEP, "cpus": 0.1, "mem": 32, **fields,
                "labels": {"compose.project": project, **dict(labels)}}}

        answer = self.call("/agora/site", {
            "tenant": "",
            "objects": [{"kind": "app", **define(*app)}
                        for app in apps.items()],
            "release": {
                "project": project, "after": len(self.releases(project)),
                "jobs": [define(*job) for job in dict(jobs).items()], **more}})
        self.assertIn("release", answer)

    def await_success(self, project):
        eventually(lambda: [entry for entry in self.releases(project)[:1]
                            if entry["state"] == "SUCCEEDED"])

    def release_large(self, letter):
        self.release("vast", {
            f"a{number}": {"instances": 0, "env": {"V": letter * LARGE_BYTES}}
            for number in range(LARGE_APPS)})

    def back_up_amid_a_journal(self):
        """The scheduler runs only between the backups, each of one state."""
        scheduler = self.cluster.process("services")
        file = self.cluster.directory / "backup"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            sent = pool.submit(self.release_large, "y")
            while not sent.done():
                concurrent.futures.wait([sent], timeout=0.005)
                scheduler.send_signal(signal.SIGSTOP)
                try:
                    file.unlink(missing_ok=True)
                    self.cluster.agora("backup", file)
                finally:
                    scheduler.send_signal(signal.SIGCONT)
                if b"+journal/0" in (backup := file.read_bytes()):
                    return backup
        self.fail("no backup has the whole journal; try again")

    def write_fixture(self, file):
        self.start()
        self.release("shop", {"web": BOUND}, request="build0001",
                     labels={"compose.sent/shop/conf": "10"})
        self.await_success("shop")
        self.call("/agora/projects/shop/sent-files",
                  {"volume": "/shop/conf", "stamp": "20"})
        self.release("first", {"web": {"cpus": 99}},
                     {"migrate": {"once": True, "cpus": 99}})
        self.release("halted", {"web": {"cpus": 99}},
                     {"migrate": {"once": True}})
        eventually(lambda: self.cluster.metric("master/tasks_running"))
        self.call("/agora/projects/halted/cancel", {})
        self.release_large("x")
        self.await_success("vast")
        pathlib.Path(file).write_bytes(
            lzma.compress(self.back_up_amid_a_journal()))

    def names_in(self, project):
        return [kind for kind in ("app", "job")
                if f"/{project}/" in self.cluster.agora(kind, "list")]

    def letters(self):
        apps = self.call("/v2/apps?id=/vast/")["apps"]
        return "".join(app["env"]["V"][0] for app in apps)

    def test_each_release_goes_on_from_a_backup(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        backup = self.enterContext(tempfile.NamedTemporaryFile())
        pathlib.Path(backup.name).write_bytes(
            lzma.decompress(FIXTURE.read_bytes()))
        self.start_from_backup(backup.name)
        self.await_success("vast")
        self.assertIn("finishing a journal", self.cluster.log("services"))
        self.assertEqual(self.letters(), "y" * LARGE_APPS)
        self.cluster.agora("project", "rollback", "vast", "--wait")
        self.assertEqual(self.letters(), "x" * LARGE_APPS)

        self.assertEqual(self.releases("shop")[0]["request"], "build0001")
        self.cluster.agora("project", "rollback", "shop", "1", "--wait")
        self.assertEqual(self.call("/v2/apps/shop/web")["app"]["labels"][
            "compose.withdrawn/shop/conf"], "20")

        self.assertEqual(self.names_in("first"), ["app", "job"])
        self.cluster.agora("project", "cancel", "first")
        eventually(lambda: not self.names_in("first"))

        self.assertTrue(self.releases("halted")[0]["cancelled"])
        self.assertEqual(self.names_in("halted"), ["job"])
        for task in json.loads(self.cluster.agora(
                "tasks", "--output=json"))["tasks"]:
            self.cluster.agora("gone", "--force", task["agent_id"]["value"])
        eventually(lambda: not self.names_in("halted"))


if __name__ == "__main__":
    test = StoredRequestsTest()
    try:
        test.write_fixture(sys.argv[1])
    finally:
        test.doCleanups()
