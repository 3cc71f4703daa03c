# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The records of data in cluster version 23, and the migration from 22.

`WRITE_FIXTURE=ARCHIVE ./run stored_data_test.Writer.write` writes an archive.
"""
import json
import os
import shutil
import subprocess

from backup_jobs_test import DATABASE
from cluster import Cluster, eventually
from restic_fixture import STORED
from volume_fixture import VolumeTest

SHAPE = {"agents": 1, "secure": False,
         "resources": "cpus:4;mem:4096;disk:10000"}


class Writer(VolumeTest):
    def write(self):
        self.start(**SHAPE)
        for app in "/kept", "/lost":
            self.deploy(app, **{**DATABASE, "minReadySeconds": 3})
            (self.sandbox(self.await_task(app)) / "data/rows").write_text(app)
            self.agora("app", "scale", app, "0", "--wait")
        for node in "services", "agent1", "master1":
            self.cluster.stop(node)
        subprocess.run(
            ["tar", "-cJSf", os.environ["WRITE_FIXTURE"], "--exclude=LOG*",
             "--exclude=sandboxes", "--exclude=agora*.log", "-C",
             self.cluster.directory, "master1/data", "agent1"], check=True)


class StoredDataTest(VolumeTest):
    def unpack(self, name):
        self.cluster = Cluster(**SHAPE)
        self.agora = self.cluster.agora
        subprocess.run(["tar", "xf", STORED / name, "-C",
                        self.cluster.directory], check=True)
        return self.volumes("agent1")

    def identities(self):
        return [one.get("data_id") for one in json.loads(
            self.agora("volumes", "-o", "json"))["volumes"]]

    def check_apps(self):
        self.services = self.cluster.start_services()
        for app in "/kept", "/lost":
            self.agora("app", "scale", app, "1")
        rows = self.sandbox(self.await_task("/kept")) / "data/rows"
        self.assertEqual(rows.read_text(), "/kept")
        eventually(lambda: "agora volume forget" in self.explain("/lost"))
        self.assertEqual(self.tasks("/lost"), [])

    def test_older_volumes_get_an_identity(self):
        _, lost = self.unpack("data-22.tar.xz")
        self.enterContext(self.cluster)
        eventually(lambda: all(self.identities()))
        shutil.rmtree(lost)
        lost.mkdir()
        self.check_apps()

    def test_the_records_and_marks_open(self):
        kept, lost = self.unpack("data-23.tar.xz")
        shutil.rmtree(lost)
        # An archive keeps no inode, so the mark needs its name anew.
        inode, seconds, rest = subprocess.check_output(
            ["stat", "--printf=%i.%.9W", kept], text=True).split(".")
        (kept.parents[1] / f".data/{inode}.{seconds}{rest}").symlink_to("1234")
        self.enterContext(self.cluster)
        self.check_apps()
        eventually(lambda: "1234" in self.identities())
