# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A project's releases, receipts and variables, as earlier releases had them.

`python3 stored_releases_test.py FILE` writes a backup of the kind that FILE's
name begins with, `projects` or `variables`; run it as root.
"""
import json
import os
import pathlib
import sys

from cluster import eventually, request
from fixture import SLEEP, ServicesTest

BACKUPS = pathlib.Path(__file__).parents[1] / "compatibility" / "releases"
VARIABLES = {"EMPTY": "", "GREETING": "grüß dich,\n$USER = 1", "TAG": "2"}


class StoredReleases(ServicesTest):
    def call(self, path, body=None, key=""):
        return json.loads(request(
            self.services, path, body and json.dumps(body),
            {"Content-Type": "application/json", "Idempotency-Key": key}).data)

    def release(self, number, **more):
        fields = {"cpus": 0.1, "mem": 32, "env": {"V": str(number)},
                  "labels": {"compose.project": "shop"}}
        return self.call("/agora/site", {
            "tenant": "",
            "objects": [{"kind": "app", "id": "/shop/web", "fields": {
                **fields, "cmd": SLEEP, "minReadySeconds": 0, **more}}],
            "release": {
                "project": "shop", "after": number - 1, "commit": f"c{number}",
                "jobs": [{"id": "/shop/report", "fields": {
                    **fields, "cmd": "true", "schedule": "@yearly"}}]}},
            key=f"key{number}")

    def states(self):
        return [one["state"] for one in self.call(
            "/agora/projects/shop/releases").get("releases", [])]

    def write_backup(self, file):
        self.start()
        for number in 1, 2:
            self.release(number)
            eventually(lambda: self.states()[0] == "SUCCEEDED")
        if pathlib.Path(file).name.startswith("variables"):
            self.cluster.agora("project", "set", "shop", *(
                f"{name}={value}" for name, value in VARIABLES.items()))
            self.cluster.agora("project", "rollback", "shop", "1", "--wait")
        else:
            self.release(3, cpus=99)
        self.cluster.agora("backup", file)

    def check_definitions_are_of(self, number):
        env = {"V": str(number)}
        self.assertEqual(self.call("/v2/apps/shop/web")["app"]["env"], env)
        self.assertEqual(
            self.call("/agora/jobs/shop/report")["definition"]["env"], env)

    def test_a_backup_has_the_variables_and_the_rollback(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        self.start_from_backup(BACKUPS / "variables-24.backup")
        eventually(lambda: self.states() == ["SUCCEEDED"] * 3)
        self.assertEqual(self.call("/agora/projects/shop/variables"),
                         {"variables": VARIABLES})
        releases = self.call("/agora/projects/shop/releases")["releases"]
        self.assertEqual(
            [(release["number"], release["commit"], release.get("restores"))
             for release in releases],
            [(3, "c1", 1), (2, "c2", None), (1, "c1", None)])
        eventually(lambda: "definition" in self.call("/agora/jobs/shop/report"))
        self.check_definitions_are_of(1)
        for task in self.tasks("/shop/web"):
            self.cluster.agora("gone", "--force", task["slaveId"])
        self.cluster.agora("project", "rollback", "shop", "2", "--wait")
        self.check_definitions_are_of(2)

    def test_each_backup_can_be_rolled_back_and_knows_its_receipts(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        backups = sorted(BACKUPS.glob("projects-*"))
        self.assertTrue(backups)
        for backup in backups:
            self.start_from_backup(backup)
            eventually(lambda: self.release(1).get("release") == 1)
            self.assertEqual(self.states(),
                             ["RUNNING", "SUCCEEDED", "SUCCEEDED"])
            for task in self.tasks("/shop/web"):
                self.cluster.agora("gone", "--force", task["slaveId"])
            self.cluster.agora("project", "rollback", "shop", "1", "--wait")
            [task] = self.tasks("/shop/web")
            self.assertIn("\nV=1\n", "\n" + self.cluster.agora(
                "exec", task["id"], "--", "env"))
            self.assertEqual(self.call("/agora/jobs/shop/report")[
                "definition"]["env"], {"V": "1"})


if __name__ == "__main__":
    test = StoredReleases()
    try:
        test.write_backup(sys.argv[1])
    finally:
        test.doCleanups()
