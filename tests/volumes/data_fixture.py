# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A secure cluster with a repository, and the app /db that keeps rows."""
import json
import pathlib
import shutil
import tempfile

from backup_jobs_test import DATABASE
from cluster import eventually
from restic_fixture import PASSWORD, restic, unpack_repository
from volume_fixture import VolumeTest

SHARED = {"volumes": None, "container": {
    "volumes": [{"shared": "/data", "containerPath": "data"}]}}


class DataTest(VolumeTest):
    shape = {"agents": 1}
    agent_flags = ()

    def setUp(self):
        self.place = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.place.chmod(0o755)
        self.repository = unpack_repository(self.place)
        (self.place / "password").write_text(PASSWORD)
        self.start(secure=True, master_flags=["--default-user", "root"],
                   agent_flags=["--allowed-host-paths", self.place,
                                *self.agent_flags], **self.shape)
        self.agora("policy", "set", "services", "--users", "root",
                   "--host-paths", f"{self.repository},{self.place}:ro")
        self.agora("repository", "add", "offsite", self.repository,
                   "--password-file", self.place / "password")

    def install(self, backup=(), app="/db", **fields):
        self.deploy(app, **{**DATABASE, "backoffSeconds": 0.1, **fields},
                    backup={"to": "offsite", **dict(backup)})

    def rows(self, app="/db"):
        return self.sandbox(self.await_task(app)) / "data/rows"

    def await_rows(self, text, app="/db"):
        eventually(lambda: self.rows(app).read_text() == text)

    def back_up(self, text, *flags, app="/db"):
        self.rows(app).write_text(text)
        self.agora("volume", "backup", app, *flags)
        # The log learns an identity up to a second after the first launch.
        eventually(lambda: all("data_id" in one for one in json.loads(
            self.agora("volumes", "-o", "json"))["volumes"]))

    def stored(self, file="/data/rows", app="/db"):
        """What restic itself finds in each backup."""
        return [restic(self.repository, "dump", one["id"], file)
                for one in json.loads(restic(
                    self.repository, "snapshots", "--json",
                    f"--tag=app={app}"))]

    def lose_disk(self):
        """Deletes all volumes of its agent while /db is stopped."""
        node = self.node_of("/db")
        self.agora("app", "scale", "/db", "0", "--wait")
        eventually(lambda: not shutil.rmtree(
            self.cluster.directory / node / "volumes"))
        self.agora("app", "scale", "/db", "1")
        self.await_loss()

    def lose_machine(self):
        self.destroy_machine(self.node_of("/db"))

    def await_loss(self):
        eventually(lambda: "awaits its data" in self.agora("volumes"))
        eventually(lambda: "agora volume forget" in self.explain("/db"))
        self.assertEqual(self.tasks("/db"), [])
