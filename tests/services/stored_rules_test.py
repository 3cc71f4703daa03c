# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Definitions with `dockerRules`, as their first release has stored them.

`python3 stored_rules_test.py FILE` writes the backup; run it as root.
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from cluster import request
from fixture import ServicesTest

BACKUP = (pathlib.Path(__file__).parents[1]
          / "compatibility/releases/docker-rules-1.backup")
RULES = {"restart": "on-failure", "maxRestarts": 2, "discardVolumes": True,
         "afterStart": ["/db"], "rollsUntilWritten": True}
MOUNT = {"shared": "/conf", "containerPath": "/conf", "mode": "RW",
         "subPath": "file", "noCopy": True, "copy": "files"}
TASK = {"image": "oci:/none", "network": "host", "dockerRules": True}
SITE = [{**TASK, "kind": "job", "id": "/report"},
        {**TASK, "id": "/db", "instances": 0},
        {**TASK, "id": "/web", "instances": 0, "dockerRules": RULES,
         "container": {"volumes": [MOUNT]}}]


class StoredRulesTest(ServicesTest):
    def apply(self):
        file = self.cluster.directory / "site.json"
        file.write_text(json.dumps(SITE))
        return self.cluster.agora("apply", "--wait", file)

    def app(self, name):
        return json.loads(
            request(self.services, f"/v2/apps/{name}?embed=agora").data)["app"]

    def test_the_backup_has_each_key(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        self.start_from_backup(BACKUP)
        self.assertIn("nothing to change, 3 unchanged", self.apply())
        self.assertIs(self.app("db")["dockerRules"], True)
        self.assertEqual(self.app("web")["dockerRules"], RULES)
        self.assertEqual(self.app("web")["container"]["volumes"], [MOUNT])

    def test_an_earlier_upload_is_still_unwritten(self):
        upload = BACKUP.parents[1] / "volumes/upload-1.stream"
        mark = upload.with_suffix(".mark").read_text()
        volume = self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp"))
        shim = [os.environ["AGORA_BIN_DIR"] + "/agora-shim", "--files"]
        subprocess.run([*shim, "receive", volume, "."],
                       input=upload.read_bytes(), check=True)
        os.setxattr(volume, "user.agora.upload", mark.encode())
        self.assertEqual(pathlib.Path(volume, "link").read_text(), "text\n")
        self.assertEqual(
            subprocess.check_output([*shim, "state", volume, "directory"]),
            f"unwritten {mark}".encode())


if __name__ == "__main__":
    writer = StoredRulesTest()
    try:
        writer.start()
        writer.apply()
        writer.cluster.agora("backup", sys.argv[1])
    finally:
        writer.doCleanups()
