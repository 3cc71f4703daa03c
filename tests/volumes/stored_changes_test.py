# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Changed volumes in a backup of cluster version 23.

`./run stored_changes_test.StoredChangesTest.write_backup` writes it.
"""
import pathlib

from change_fixture import ChangeTest, app
from cluster import eventually

BACKUP = (pathlib.Path(__file__).parents[1]
          / "compatibility/volumes/changes-23.backup")


class StoredChangesTest(ChangeTest):
    def write_backup(self):
        self.start(agents=1, secure=False)
        self.change(app({"m": 10}))
        self.change(app({"a": 5, "m": 10}))
        self.said("app", "rollback", "/db", "--wait")
        self.change(app({"m": 20}))
        self.refusal(app({"m": 20000}))
        self.agora("backup", BACKUP)

    def test_it_has_the_sizes_the_spare_and_the_wait(self):
        self.start_from_backup(BACKUP)
        self.agora = self.cluster.agora
        self.assertEqual(self.sizes(), [20, 5])
        eventually(lambda: "grow to 20000 MiB" in self.explain("/db"))
        self.said("app", "deploy", "--dry-run", self.file(app({"m": 20})))
