# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Plain HTTP restores a backup, once, and only with an operator's rights."""
import json

from cluster import eventually, request
from data_fixture import DataTest
from secure import bearer


class HttpRestoreTest(DataTest):
    def restore(self, status, token=None, key=None, **body):
        response = request(
            self.cluster.http["master1"], "/agora/v1/restores",
            json.dumps({"app": "/db", "backup": self.backup, **body}),
            {**bearer(token or self.cluster.token),
             **({"Idempotency-Key": key} if key else {})})
        self.assertEqual(response.status, status, response.data)
        return json.loads(response.data)

    def test_a_repeat_restores_nothing(self):
        self.install()
        self.back_up("saved")
        self.rows().write_text("later")
        [self.backup] = json.loads(
            self.agora("volume", "backups", "/db", "-o", "json"))["backups"]
        viewer = self.agora("token", "create", "--level", "viewer").strip()
        tenant = self.agora("token", "create", "--role", "other").strip()
        self.restore(403, viewer)
        self.restore(404, tenant)
        self.restore(403, self.agora("token", "create", "--project",
                                     "shop").strip())
        self.restore(404, app="/nothing")
        self.restore(400, app="/db?x")
        self.restore(400, backup={"id": self.backup["id"]})
        self.restore(400, at="yesterday")
        self.restore(409, backup={**self.backup, "form": "command"})
        self.assertNotIn("run", self.restore(200, dry_run=True))
        self.assertEqual(self.rows().read_text(), "later")

        first = self.restore(200, key="once")
        self.await_rows("saved")
        eventually(lambda: "restoring" not in self.agora("volumes"))
        self.rows().write_text("newest")
        self.assertEqual(self.restore(200, key="once"), first)
        self.assertEqual(self.rows().read_text(), "newest")
