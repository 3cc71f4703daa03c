# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The stored state of stateful and daemon apps, as earlier releases wrote it.

`python3 stored_test.py FILE` writes such a backup; run it as root.
"""
import os
import pathlib
import sys

from cluster import eventually, request
from fixture import ServicesTest

BACKUPS = pathlib.Path(__file__).parents[1] / "compatibility" / "stateful"
APPS = {
    "/db": {
        "numbered": True, "instances": 2,
        "container": {
            "volumes": [{"containerPath": "data", "persistent": {"size": 1}}]},
        "addresses": {"PEERS": {"app": "db", "format": "{number}"}},
        "files": [{"path": "peers", "template": "{{PEERS}}"}]},
    "/shipper": {"daemon": True},
    "/custom": {"instances": 0, "executor": "/bin/executor",
                "executorResources": {"mem": 48, "disk": 0}},
}


class Stored(ServicesTest):
    def write_backup(self, file):
        self.start()
        for app, fields in APPS.items():
            self.deploy(app, **fields)
        self.cluster.agora("backup", file)

    def test_each_backup_keeps_its_numbers_files_and_daemons(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        backups = sorted(BACKUPS.iterdir())
        self.assertTrue(backups)
        for backup in backups:
            self.start_from_backup(backup)
            if backup.name != "apps-1.backup":
                self.tasks("/custom")
                self.assertRegex(
                    request(self.services, "/v2/apps/custom").data,
                    b'"executor":"/bin/executor".*"mem":48')
            old = self.tasks("/db")
            self.assertEqual([task["number"] for task in old], [0, 1])
            self.cluster.agora("gone", "--force", old[0]["slaveId"])
            new = eventually(lambda: len(tasks := self.tasks("/db")) == 2
                             and tasks[0]["id"] != old[0]["id"]
                             and tasks[1]["id"] != old[1]["id"] and tasks)
            peers = self.sandbox(new[1]) / "peers"
            self.assertEqual(peers.read_text(), "0,1")
            eventually(lambda: [task["slaveId"] for task in self.tasks(
                "/shipper")] == [new[0]["slaveId"]])


if __name__ == "__main__":
    test = Stored()
    try:
        test.write_backup(sys.argv[1])
    finally:
        test.doCleanups()
