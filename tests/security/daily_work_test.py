# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Names in place of ids, `app edit`, `app wait`, and changed secrets."""

import json
import pathlib
import re

from cluster import eventually
from two_tenants import TwoTenantsTest


def app(path, **fields):
    return {"id": path, "cmd": "exec sleep 1000", "cpus": 0.01, "mem": 32,
            "portDefinitions": [], "minReadySeconds": 0, **fields}


class DailyWorkTest(TwoTenantsTest):
    tenants = {"alpha": ()}

    def deploy_own(self, *apps):
        self.agora("app", "deploy", "-", "--wait", stdin=json.dumps(apps))

    def ids(self, name, *flags):
        listed = self.agora("tasks", "--app", name, "--output=json", *flags)
        return {one["task_id"]["value"] for one in json.loads(listed)["tasks"]}

    def variable(self, name, *flags, **options):
        return self.agora(*flags, "exec", name, "--", "printenv", "V",
                          **options).strip()

    def edit(self, path, editor):
        return self.tool("app", "edit", path, env={
            **self.cluster.environment, "VISUAL": editor,
            "AGORA_MASTER": self.cluster.master_list,
            "TMPDIR": self.cluster.directory})

    def test_a_path_stays_within_its_tenant(self):
        self.deploy("alpha", app("/both/api", env={"V": "alpha"}))
        self.assertFails("no task", "exec", "/both/api", "--", "true")
        self.deploy_own(app("/both/api", env={"V": "root"}))
        self.assertEqual(self.variable("/both/api"), "root")
        self.assertEqual(self.variable("api", "--tenant=alpha"), "alpha")
        self.assertEqual(
            self.variable("/both/api", token=self.tokens["alpha"]), "alpha")
        self.assertFalse(
            self.ids("/both") & self.ids("/both", "--tenant=alpha"))

    def test_exec_chooses_an_instance_and_kill_does_not(self):
        self.deploy_own(app("/shop/web", instances=2, env={"V": "web"}),
                        app("/shop/webhooks"))
        self.assertEqual(self.variable("web"), "web")
        self.assertFails("/shop/web, /shop/webhooks", "task", "/shop")
        top = self.agora("top", "--app=web", "--interval=100ms", "-o", "json")
        self.assertEqual(len(json.loads(top)["containers"]), 2)
        names = re.findall(r"web\.\w{6}", self.tool("kill", "/shop/web").stderr)
        self.assertEqual(len(names), 2)
        self.agora("kill", names[0])
        eventually(lambda: "KILLED" in self.agora("task", names[0]).upper())
        self.assertEqual(len(self.ids(names[1])), 1)
        self.assertEqual(self.variable("/shop/web"), "web")

    def test_a_name_that_abbreviates_another_task_kills_nothing(self):
        self.deploy_own(app("/data/redis"), app("/redisadmin"))
        self.assertFails("write /data/redis or", "kill", "redis")

    def test_an_edit_is_deployed_or_kept(self):
        self.deploy_own(app("/edited", env={"V": "first"}))
        self.assertIn("nothing has changed",
                      self.edit("/edited", "true").stderr)
        scale = f"{self.tool('version').args[0]} app scale /edited 2 --wait;"
        for editor, text in (("sed -i s/edited/other/", "/id"),
                             ("echo 'other: [' >>", ".yaml"),
                             (scale + "sed -i s/first/other/", "has changed")):
            done = self.edit("/edited", editor)
            self.assertIn(text, done.stderr)
            self.assertEqual(done.returncode, 1)
            kept = pathlib.Path(done.stderr.split()[-1])
            self.assertIn("other", kept.read_text())
        self.edit("/edited", "sed -i s/first/second/").check_returncode()
        self.agora("app", "wait", "/edited")
        self.assertEqual(self.variable("/edited"), "second")

    def test_wait_does_not_take_a_rollback_for_a_release(self):
        self.deploy_own(app("/late/one"))
        self.agora("app", "deploy", "-",
                   stdin=json.dumps(app("/late/one", cpus=999)))
        self.assertFails("still running", "app", "wait", "/late",
                         "--wait-timeout=100ms")
        self.agora("app", "rollback", "/late/one", "--wait")
        self.assertFails("was rolled back", "app", "wait", "/late")
        self.deploy_own(app("/late/one", mem=33))
        self.agora("app", "wait", "/late")
        self.assertEqual(self.tool("app", "wait", "/none").returncode, 4)

    def test_only_apps_with_an_earlier_value_are_shown_and_restarted(self):
        def store(name, value, *flags):
            self.as_tenant("alpha", "secret", "set", name, *flags, stdin=value)

        def outdated():
            return [one["app"] for one
                    in self.cluster.get("/agora/changed-secrets")["apps"]]

        for name in "one", "two":
            store(name, "old")
            self.deploy("alpha", app(f"/{name}", env={"V": {"secret": name}}))
        store("one", "old")
        self.agora("secret", "set", "one", stdin="of another role")
        self.assertEqual(outdated(), [])
        store("one", "new")
        store("two", "new")
        for command in ("app", "show"), ("explain", "app"):
            self.assertIn("earlier value of secret one",
                          self.as_tenant("alpha", *command, "/one"))
        store("one", "new", "--restart", "--wait")
        self.assertEqual(outdated(), ["/two"])
        self.assertEqual(self.variable("/one", "--tenant=alpha"), "new")
        self.assertEqual(
            self.shell("alpha", "echo $V", "--secret=V=two").stdout, "new\n")

    def test_an_empty_value_replaces_a_secret_only_on_request(self):
        def value():
            return self.shell("alpha", "echo $V", "--secret=V=kept").stdout

        words = "--tenant=alpha", "secret", "set", "kept"
        self.agora(*words, stdin="sesame")
        self.assertEqual(self.tool(*words, stdin="").returncode, 2)
        self.assertEqual(value(), "sesame\n")
        self.agora(*words, "--allow-empty", stdin="")
        self.assertEqual(value(), "\n")

    def test_a_password_with_a_final_newline_gets_a_warning(self):
        for value, warns in ("a\n", True), ("a", False), ("a\nb\n", False):
            done = self.tool("secret", "set", "word", stdin=value)
            self.assertEqual(done.stdout, "secret word is set\n")
            self.assertEqual("newline" in done.stderr, warns, value)

    def test_a_value_on_the_command_line_is_refused_without_an_echo(self):
        done = self.tool("secret", "set", "name", "hunter2")
        self.assertEqual(done.returncode, 2)
        self.assertNotIn("hunter2", done.stderr)
