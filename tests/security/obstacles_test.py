# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a secure cluster says of a definition when it is deployed."""

import json

from secure import IS_ROOT
from two_tenants import TwoTenantsTest

SECRET = {"secrets": {"db": {"source": "db-password"}},
          "env": {"DB": {"secret": "db"}}}
VOLUME = {"container": {"volumes": [
    {"containerPath": "data", "persistent": {"size": 1}}]}}


def app(name, **fields):
    return json.dumps({
        "id": name, "cpus": 0.1, "mem": 64, "backoffSeconds": 0.1,
        "minReadySeconds": 1,
        "cmd": 'test "$DB" = hush && exec sleep 600', **fields})


class ObstaclesTest(TwoTenantsTest):
    tenants = {"alpha": ()}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.agora("secret", "set", "db-password", stdin="hush")

    def try_app(self, definition, *flags, tenant=None):
        scope = ["--tenant", tenant] if tenant else []
        self.addCleanup(self.tool, *scope, "app", "destroy", "--force",
                        "--wait", json.loads(definition)["id"])
        return self.tool(*scope, *flags, "-", stdin=definition,
                         token=self.tokens.get(tenant))

    def test_a_volume_does_not_take_an_apps_secrets_away(self):
        for command, name, fields in ((["app", "deploy"], "/plain", {}),
                                      (["app", "deploy"], "/db", VOLUME),
                                      (["apply"], "/applied", VOLUME)):
            done = self.try_app(app(name, **SECRET, **fields), *command,
                                "--wait")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotIn("warning", done.stderr)

    def test_no_other_role_gets_the_secrets_of_the_default_role(self):
        for tenant, fields in ((None, {"role": "other"}), ("alpha", VOLUME)):
            done = self.try_app(app("/db", **SECRET, **fields), "app", "deploy",
                                "--wait", tenant=tenant)
            self.assertEqual(done.returncode, 1)
            for start in "warning: /db cannot start", "agora: /db crashes":
                self.assertRegex(done.stderr, f"{start}: .*has no secret")

    def test_a_tenant_is_told_what_its_policy_forbids(self):
        host_path = {"containerPath": "etc", "hostPath": "/etc", "mode": "RO"}
        for fields, forbidden in (
            ({"user": "root"}, "the user .root."),
            ({"container": {"volumes": [host_path]}}, "the host path ./etc."),
            ({"fetch": [{"uri": "/etc/passwd"}]}, "the host path ./etc/passwd"),
        ):
            for command in ["app", "deploy"], ["apply"]:
                done = self.try_app(app("/web", **fields), *command,
                                    "--dry-run", tenant="alpha")
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertRegex(
                    done.stderr,
                    f"warning: /web cannot start: .* not allow {forbidden}")

    def test_the_dry_runs_of_run_and_batch_refuse_what_the_policy_does(self):
        for command, forbidden in (
            (["run", "--user", "root", "--", "true"], "the user .root."),
            (["run", "--volume", "/etc:etc:ro", "--", "true"], "the host path"),
            (["batch", "--user", "root", "-"], "the user .root."),
            (["run", "--", "true"], None),
            (["batch", "-"], None),
        ):
            done = self.tool("--tenant", "alpha", command[0], "--dry-run",
                             *command[1:], stdin="true",
                             token=self.tokens["alpha"])
            self.assertEqual(done.returncode != 0, bool(forbidden), done.stderr)
            # Without root, no agent could mount it, and that is said first.
            if forbidden and (IS_ROOT or "--volume" not in command):
                self.assertRegex(done.stderr, f"not allow {forbidden}")

    def test_task_ids_stay_within_the_named_tenant(self):
        tasks = {}
        for tenant in None, "alpha":
            self.try_app(app("/idle", cmd="exec sleep 600"), "app", "deploy",
                         "--wait", tenant=tenant)
            scope = ["--tenant", tenant] if tenant else []
            shown = self.agora(*scope, "app", "show", "/idle", "--output=json")
            tasks[tenant] = json.loads(shown)["app"]["tasks"][0]["id"]
        for command in "task", "logs":
            self.agora("--tenant", "alpha", command, tasks["alpha"])
        for command, *rest in (["task"], ["logs"], ["kill"],
                               ["exec", "--", "id"]):
            done = self.tool("--tenant", "alpha", command, tasks[None], *rest)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("tenant alpha has no task", done.stderr)
        self.agora("tenant", "create", "alpha/kid")
        done = self.tool("--tenant", "alpha/kid", "kill", tasks["alpha"],
                         token=self.tokens["alpha"])
        self.assertIn("tenant alpha/kid has no task", done.stderr)
        self.agora("--tenant", "alpha", "kill", tasks["alpha"])
