# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""An app with `http` and `publish`, as their first release has stored it.

`python3 stored_http_test.py FILE` writes the backup; run it as root.
"""
import json
import os
import pathlib
import sys

from cluster import request
from fixture import SLEEP, ServicesTest

BACKUP = (pathlib.Path(__file__).parents[1]
          / "compatibility/releases/http-1.backup")
KEYS = {
    "publish": ["2222:default"],
    "http": {"httpsOnly": True, "redirectFrom": ["www.web.example"],
             "timeout": "10m", "compress": True, "grpc": True, "prefix": "/a",
             "stripPrefix": True,
             "paths": {"/a/b": {"allow": ["203.0.113.0/24"]},
                       "/a/c": {"users": {"secret": "admins"}}}}}


class StoredHttpTest(ServicesTest):
    def test_the_backup_has_each_key(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        self.start_from_backup(BACKUP)
        self.cluster.agora("app", "list")
        app = json.loads(
            request(self.services, "/v2/apps/web?embed=agora").data)["app"]
        self.assertEqual({key: app[key] for key in KEYS}, KEYS)


if __name__ == "__main__":
    writer = StoredHttpTest()
    try:
        writer.start()
        writer.cluster.agora("app", "list")
        answer = request(writer.services, "/v2/apps", json.dumps({
            "id": "/web", "cmd": SLEEP, "instances": 0,
            "domains": ["web.example"], **KEYS}),
            {"Content-Type": "application/json"})
        assert answer.status == 201, answer.data
        writer.cluster.agora("backup", sys.argv[1])
    finally:
        writer.doCleanups()
