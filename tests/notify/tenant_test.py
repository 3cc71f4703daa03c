# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Tenants' channels, and secrets, on a secure cluster."""
import json

import two_tenants
from cluster import eventually
from receivers import CRASHES, SECRET, SMALL, Webhook, channels


class TenantTest(two_tenants.TwoTenantsTest):
    shape = {"resources": "cpus:16;mem:4096;disk:1024"}

    def refusal(self, *arguments, token=None):
        done = self.tool("notify", *arguments, token=token)
        self.assertNotEqual(done.returncode, 0)
        self.assertNotIn(SECRET, done.stderr)
        return done.stderr

    def test_bad_channels_are_refused_without_their_secret(self):
        url = f"http://127.0.0.1/{SECRET}"
        for error, *flags in (
            ("give one of",),
            ("give one of", "--slack", url, "--webhook", url),
            ("must begin", "--slack", url.replace("/", "\\/")),
            ("without a user", f"--webhook=http://me:{SECRET}@127.0.0.1"),
            ("is unknown", "--slack", url, "--on=crushing"),
            ("NAME@DOMAIN", "--smtp=smtp://127.0.0.1", "--mail=a@x.test",
             "--from=a@x.test\r\nBcc: b"),
        ):
            self.assertIn(error, self.refusal("add", "bad", *flags))

    def test_a_tenant_hears_of_its_own_work_at_allowed_hosts(self):
        own, everything, token = Webhook(), Webhook(), self.tokens["alpha"]
        add = ["add", "own", "--webhook", own.url]
        self.assertIn("--notify-hosts", self.refusal(*add, token=token))
        self.agora("policy", "set", "alpha", "--notify-hosts=127.0.0.1")
        self.assertIn("lacks the permission", self.refusal(
            *add, "--tenant=alpha", token=self.tokens["bravo"]))
        self.agora("notify", *add, token=token)
        self.agora("notify", "add", "all", "--webhook", everything.url,
                   "--on=crashing")
        for name in ("bravo", "alpha"):
            self.as_tenant(name, "app", "deploy", "-",
                           stdin=json.dumps({**CRASHES, "id": name}))
        self.as_tenant("alpha", "job", "deploy", "-",
                       stdin=json.dumps({"id": "j", "cmd": "false", **SMALL}))
        self.as_tenant("alpha", "job", "run", "j")
        eventually(lambda: len(everything.told()) > 1 and len(own.told()) > 1)
        self.agora("notify", "test", "own", token=token)
        self.assertEqual(own.told(), {("app /alpha", "crashing"),
                                      ("job /j", "job-failed"),
                                      ("channel own", "test")})
        self.assertRegex(str(own.bodies), r"job-failed: run \S+ task_failed: "
                         "command exited with status 1")
        self.assertIn("No channels", self.as_tenant("bravo", "notify", "list"))
        self.assertNotIn("notify", self.agora("secret", "list"))
        self.assertIn("add own", self.agora("audit"))
        self.assertNotRegex(self.agora("audit"), SECRET + "|record own")
        backup = self.cluster.directory / "backup"
        self.agora("backup", backup)
        self.assertIn(b"-notify/alpha", backup.read_bytes())
        self.assertNotIn(SECRET.encode(), backup.read_bytes())

        self.agora("policy", "set", "alpha", "--reset=notify-hosts")
        self.assertIn("does not allow", self.agora("notify", "list"))
        self.assertIn("not allow", self.refusal("test", "own", token=token))
        self.agora("tenant", "remove", "alpha", "--recursive", "--yes")
        self.agora("notify", "remove", "all")
        eventually(lambda: not channels(self.cluster))
