# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A canary in its second step, as earlier releases stored it.

`python3 stored_canary_test.py FILE` writes such a backup; run it as root.
"""
import json
import os
import pathlib
import sys

from cluster import eventually, request
from fixture import ServicesTest

BACKUPS = pathlib.Path(__file__).parents[1] / "compatibility" / "releases"
STEPS = [{"percent": 5, "seconds": 0}, {"percent": 50}]
WEB = {"minReadySeconds": 0, "canary": {"steps": STEPS},
       "autoscale": {"min": 2, "max": 4, "requestsPerSecond": 100}}


class StoredCanary(ServicesTest):
    def status(self):
        return json.loads(request(self.services, "/agora/canary/web").data)

    def await_pause(self):
        eventually(lambda: (self.status().get("canary") or {}).get("state")
                   == "paused")

    def write_backup(self, file):
        self.start()
        self.deploy("/web", **WEB)
        self.deploy("/web", wait=False, cmd="exit 3", **{
            **WEB, "minReadySeconds": 60})
        eventually(lambda: self.status()["last"])
        self.deploy("/web", wait=False, env={"NEW": "1"}, **WEB)
        self.await_pause()
        self.cluster.agora("backup", file)

    def versions(self, gone):
        return sorted(task["version"] for task in self.tasks("/web")
                      if task["slaveId"] != gone)

    def test_each_backup_keeps_its_step_and_heals_both_versions(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        backups = sorted(BACKUPS.iterdir())
        self.assertTrue(backups)
        for backup in backups:
            self.start_from_backup(backup)
            self.await_pause()
            self.assertEqual(self.status()["last"]["outcome"], "rolledBack")
            canary = self.status()["canary"]
            self.assertEqual((canary["steps"], canary["percent"]), (STEPS, 50))
            gone = self.tasks("/web")[0]["slaveId"]
            self.cluster.agora("gone", "--force", gone)
            new = canary["version"]
            eventually(lambda: [one == new for one in self.versions(gone)]
                       == [False, False, True])
            eventually(lambda: "waits for" in self.explain("/web"))
            self.cluster.agora("app", "promote", "/web")
            eventually(lambda: self.versions(gone) == [new, new])


if __name__ == "__main__":
    test = StoredCanary()
    try:
        test.write_backup(sys.argv[1])
    finally:
        test.doCleanups()
