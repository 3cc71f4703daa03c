# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Commands name the data that they drop, also in a script."""
import json
import re

from cluster import eventually
from two_tenants import TwoTenantsTest

DB = {"cmd": "exec sleep 600", "cpus": 0.1, "mem": 32, "portDefinitions": [],
      "minReadySeconds": 0, "volumes": {"data": 7}}


class NoticesTest(TwoTenantsTest):
    def said(self, *arguments, **options):
        done = self.tool(*arguments, **options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout + done.stderr

    def put(self, app, *flags, token=None, **keys):
        return self.said(*flags, "app", "deploy", "-", "--wait", token=token,
                         stdin=json.dumps({**DB, "id": app, **keys}))

    def assertNames(self, app, advice, *command, dry_run=True):
        """Runs the command, after its dry run."""
        row = rf"(?m)^{app} +data +7 MiB +\S+ +\S+\.instance-.* never$"
        for flag in ["--dry-run"] * dry_run + ["--yes"]:
            text = self.said(*command, flag)
            self.assertRegex(text, row)
            self.assertIn(advice, text)
        return text

    def test_deletions_of_apps(self):
        for app in "/shop/db", "/one":
            self.put(app)
        task = re.search(r"one\.instance\S+_app\S*", self.agora("volumes"))[0]
        self.assertNames("/one", "only a backup", "app", "wipe", "/one", task)
        file = self.cluster.directory / "group.json"
        file.write_text('{"id": "/shop", "apps": []}')
        self.assertNames("/shop/db", "app restore", "app", "deploy", file)
        self.agora("app", "wait", "/one")
        done = self.tool("app", "destroy", "/one", "--wait", "--output=json")
        self.assertEqual(json.loads(done.stdout)["state"], "SUCCEEDED")
        self.assertRegex(done.stderr, "(?s)/one +data.*app restore")

    def test_a_pruned_site_and_a_removed_tenant(self):
        site = self.cluster.directory / "site"
        self.agora("export", "--out", site)
        self.agora("tenant", "create", "late")
        self.put("/pruned")
        for tenant in "late", "bravo":
            self.put(f"/of-{tenant}", "--tenant", tenant)
        text = self.assertNames("/of-late", "/pruned  ", "apply", site,
                                "--prune", "--wait", "--yes")
        self.put("/again", "--tenant=bravo")
        text = self.assertNames("/again", "The data stays", "tenant", "remove",
                                "bravo", "--recursive")
        self.assertNotIn("of-late", text)
        agent = self.cluster.get("/state", "agent1")["id"]
        volume = re.search(r"again\.instance\S+", text)[0]
        eventually(lambda: "again" not in self.agora("tasks"))
        self.assertNames("/again", "only a backup", "volume", "destroy", agent,
                         volume, dry_run=False)

    def test_down_names_the_volumes_that_stay_or_go(self):
        file = self.cluster.directory / "compose.yaml"
        file.write_text(json.dumps({"volumes": {"data": {}}, "services": {
            "db": {"image": "127.0.0.1:1/db", "scale": 0,
                   "volumes": ["data:/data"]}}}))
        project = "-f", file, "-p", "store"
        self.said("up", "--force", *project)
        for flags, fate in (([], "leaves"), (["-v", "--dry-run"], "deletes"),
                            (["-v", "--output=json"], "deletes")):
            self.assertRegex(self.said("down", *project, *flags),
                             f"/store/data +512 MiB .* never\nThis {fate}")

    def test_gone_says_what_each_app_does_next(self):
        self.cluster.add_agent("agent2", "--attributes=doomed:yes")
        agent = self.cluster.get("/state", "agent2")["id"]
        there = {"constraints": [["doomed", "IS", "yes"]]}
        self.put("/single", "--tenant=alpha", **there)
        self.put("/replicas", instances=2, **there)
        self.put("/saved", instances=2, backup={"to": "x"}, **there)
        self.assertIn("/replicas has replicas",
                      self.said("drain", agent, "--mark-gone", "--dry-run"))
        text = self.assertNames(
            "/single", "waits: `agora volume restore /single --tenant alpha`",
            "gone", agent, "--force")
        self.assertRegex(text, "/replicas has replicas .* new, empty volumes")
        self.assertIn("/saved waits", text)

    def test_a_repository_that_was_never_added(self):
        self.as_tenant("alpha", "repository", "add", "offsite", "/srv/backups",
                       "--password-file=-", stdin="secret")

        def deploy(to):
            return self.put("/db", "--tenant=alpha", backup={"to": to},
                            token=self.tokens["alpha"])
        self.assertIn("/db cannot be backed up: no repository ofsite was added",
                      deploy("ofsite"))
        self.assertNotIn("repository", deploy("offsite"))

    def test_a_backup_command_without_a_value(self):
        def check(**backup):
            return self.said("app", "deploy", "-", "--dry-run",
                             stdin=json.dumps({**DB, "id": "/blank", "backup": {
                                 "to": "offsite", **backup}}))
        self.assertIn("has no value", check(command=None))
        self.assertNotIn("has no value", check())

    def test_the_doctor_shows_a_full_volume_only_to_its_tenant(self):
        fills = "head -c 6M /dev/zero >data/rows; exec sleep 600"
        self.put("/theirs", cmd=fills)
        self.put("/ours", "--tenant=alpha", cmd=fills)
        eventually(
            lambda: self.cluster.metric("master/volumes_nearly_full") == 2)
        for text in (self.tool("doctor", token=self.tokens["alpha"]).stdout,
                     self.tool("doctor", "--tenant=alpha").stdout):
            self.assertRegex(text, r"volume ours\..* holds 6 of 7 MiB")
            self.assertNotIn("theirs", text)
