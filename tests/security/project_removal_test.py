# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora project remove`, by the tool and by HTTP."""
import json

from projects import ProjectsBase

SMALL = {"x-agora": {"size": "16MiB"}}


class ProjectRemovalTest(ProjectsBase):
    def release(self, name, token=None, data=SMALL):
        directory = self.cluster.directory / name
        (directory / "dumps").mkdir(parents=True, exist_ok=True)
        (directory / "key").write_text("value")
        (directory / "compose.yaml").write_text(json.dumps({
            "services": {"web": {
                "image": self.image, "network_mode": "none", "init": True,
                "command": "sleep 900", "secrets": ["key"],
                "volumes": ["data:/data", {
                    "type": "bind", "source": "./dumps", "target": "/dumps",
                    **SMALL}],
                "x-agora": {"minReadySeconds": 0}}},
            "secrets": {"key": {"file": "key"}}, "volumes": {"data": data}}))
        self.agora("project", "set", name, "COLOUR=red", token=token)
        self.agora("up", "--wait", "-f", directory / "compose.yaml",
                   token=token)

    def everything(self):
        return "".join(self.agora(*command.split()) for command in (
            "app list", "volumes", "secret list", "project list"))

    def test_all_goes_but_binds_and_what_others_use_is_refused(self):
        self.release("my_blog")
        self.agora("secret", "set", "my-blog-2/key", stdin="other")
        self.assertRegex(
            self.agora("project", "remove", "my-blog", "--dry-run"),
            "(?s)app /my-blog/web.*volume /my-blog/data.*secret my-blog/key"
            ".*variable COLOUR.*release 1.*LAST BACKUP")
        self.put(None, self.app("/user", instances=0,
                                env={"KEY": {"secret": "my-blog/key"}}))
        self.put(None, self.app("/my-blog/db", instances=0,
                                labels={"agora.owner": "agora-postgres"}))
        for way, app in [("agora-postgres delete /my-blog/db", "/my-blog/db"),
                         ("/user: it uses the secret my-blog/key", "/user")]:
            self.assertFails(way, "project", "remove", "my-blog")
            self.agora("app", "destroy", app, "--force", "--wait")
        self.agora("project", "share", "my-blog", "key", "wiki")
        self.assertFails("agora project share my_blog key", "project", "remove",
                         "my-blog")
        self.agora("project", "share", "my-blog", "key")
        self.assertEqual(self.agora("exec", "/my-blog/web", "--", "cat",
                                    "/run/secrets/key"), "value")

        # Only its releases still know that the volume is the project's.
        self.agora("down", "-p", "my_blog")
        self.assertIn("these volumes stay: /my-blog/bind-dumps",
                      self.agora("project", "remove", "my_blog"))
        left = self.everything()
        self.assertIn("my-blog-2/key", left)
        self.assertNotRegex(left, r"my-blog(\s|.data|.key|.web)")
        self.assertEqual(self.agora("project", "variables", "my-blog"), "")
        self.assertFails("no project", "project", "remove", "my-blog")

    def test_a_volume_that_has_become_external_stays(self):
        self.release("wiki")
        self.release("wiki", data={"external": True, "name": "wiki_data"})
        self.agora("project", "remove", "wiki")
        self.assertRegex(self.agora("volumes"), "wiki.data")

    def test_a_request_has_the_rights_of_its_token(self):
        def remove(token, query=""):
            return self.http(self.master, "DELETE",
                             f"/agora/v1/projects/shop{query}", token)

        self.agora("policy", "set", "team", "--users", "root,nobody")
        self.release("shop", self.of_team)
        self.agora("secret", "set", "shop/key", stdin="the root's")
        self.assertEqual(remove(self.victim)[0], 403)
        self.assertEqual(remove(self.viewer)[0], 403)
        status, said = remove(self.shop, "?tenant=team")
        self.assertEqual(status, 422, said)
        self.assertNotIn("/shop/web", said)
        self.assertEqual(remove(self.of_team, "?dryRun=true")[0], 400)
        for query in "?dry_run=true", "":
            status, said = remove(self.of_team, query)
            self.assertEqual(status, 200, said)
            self.assertRegex(said, "(?s)/shop/web.*/shop/data.*shop/key")
        self.assertNotIn("shop", "".join(
            self.agora(kind, "list", token=self.of_team)
            for kind in ("app", "secret", "project")))
        self.assertIn("shop/key", self.agora("secret", "list"))
