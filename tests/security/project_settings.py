# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The cases on a project's settings, which share the cluster of its uploads.

The judges are processes that have started after the change.
"""
import json
import os
import random
import shutil
import subprocess

from cluster import INHERITED, eventually
from images import entry, write_layout
from registries import MockRegistry

REPORT = 'echo "$(cat /run/secrets/key) $MODE $PW $URL"'
BOUND_FILES = "copied/a", "bound/a"
SOURCES = "echo $BUILT $(cat /copied/a) $(cat /bound/a)"


class SettingsCases:
    def checkout(self, folder, key="first", secret=(), **keys):
        """Writes the project's files, and returns the words of its `up`."""
        place = self.cluster.directory / self.name / folder
        place.mkdir(parents=True, exist_ok=True)
        (place / "key.txt").write_text(key)
        project = json.loads(self.compose(**{
            "secrets": ["key"], "x-agora": {
                "minReadySeconds": 0, "backoffSeconds": 0.1}, **keys}))
        project["secrets"] = {"key": dict(secret) or {"file": "key.txt"}}
        (place / "compose.yaml").write_text(json.dumps(project))
        return "up", "-p", self.name, "-f", place / "compose.yaml", "--wait"

    def after_restart(self, command, *tenant):
        app = f"/{self.name}/web"
        before = self.task_of(app, *tenant)["id"]
        path = "".join(f"/tenants/{name}" for name in tenant)
        self.assertEqual(self.http(
            self.root, "DELETE", f"{path}/v2/apps{app}/tasks?force=true",
            self.token)[0], 200)
        eventually(lambda: (task := self.task_of(app, *tenant))["id"] != before
                   and task["state"] == "TASK_RUNNING")
        return self.agora("exec", app, "--", "sh", "-c", command,
                          token=self.token).strip()

    def in_shell(self, **variables):
        return {**self.cluster.environment, **INHERITED, **variables,
                "AGORA_MASTER": self.cluster.master_list}

    def test_new_processes_have_what_a_model_of_the_releases_says(self):
        self.begin("model")
        seed = int(os.environ.get("SEED", 1))
        dice = random.Random(seed)
        now = {"key": "k", "mode": "m"}
        layout = self.cluster.directory / "image-of-model"
        registry = self.enterContext(MockRegistry(write_layout(layout)))
        stored = {"mode": "m", "password": 'p$1 "x"'}
        releases = {}
        keys = {"environment": {"MODE": "${MODE}", "PW": None,
                                "URL": "u:${PW}@$$h/${MODE:-none}"},
                "volumes": ["./copied:/copied:ro", "./bound:/bound"]}

        def ci(*words, **options):
            return self.agora(*words, token=self.token, **options)

        def release(**changes):
            now.update(changes)
            releases[self.listed("project", "releases", "model")[
                "releases"][0]["number"]] = dict(now)

        def edit(value):
            """All earlier tags move to the new image too."""
            write_layout(layout, Env=[f"BUILT={value}"])
            return self.checkout("a", value, **keys,
                                 image=f"{registry.address}/model:{value}")

        def up(value):
            words = edit(value)
            for name in BOUND_FILES:
                (file := words[4].parent / name).parent.mkdir(exist_ok=True)
                file.write_text(value)
            ci(*words, "--override", "key")
            release(key=value, mode=stored["mode"], source=value)

        def upload(value):
            self.assertReleases(self.archive(edit(value)[4].read_bytes(), *(
                entry(name, value.encode())
                for name in ("key.txt", *BOUND_FILES))), "?override=key")
            release(key=value, mode=stored["mode"], source=value)

        def rotate_file(value):
            ci("secret", "set", "model/key", stdin=value)
            for state in now, *releases.values():
                state["key"] = value

        def rotate_variable(value):
            ci("project", "set", "model", "--secret", "PW", stdin=value + "\n")
            stored["password"] = value

        def change_setting(value):
            shutil.rmtree(self.cluster.directory / "model", ignore_errors=True)
            ci("project", "set", "model", f"MODE={value}", "--release",
               "--wait")
            stored["mode"] = value
            release(mode=value)

        def roll_back(_):
            number = dice.choice(sorted(releases)[-10:][:-1] or [1])
            ci("project", "rollback", "model", number, "--wait")
            release(**releases[number])

        (file := self.cluster.directory / "production.env").write_text(
            f"MODE=m\nPW='{stored['password']}'\n")
        ci("project", "set", "model", "--file", file, "--secret", "PW")
        steps = [upload, rotate_file, rotate_variable, change_setting,
                 roll_back] * int(os.environ.get("ROUNDS", 1))
        steps = [up, up, change_setting, roll_back,
                 *dice.sample(steps, len(steps))]
        for index, step in enumerate(steps):
            step(f"value{index}")
            password = stored["password"]
            self.assertEqual(
                self.after_restart(f"{REPORT}; {SOURCES}").splitlines(),
                [f"{now['key']} {now['mode']} {password} "
                 f"u:{password}@$h/{now['mode']}",
                 " ".join([now["source"]] * 3)],
                (seed, [done.__name__ for done in steps[:index + 1]]))
        for path in "/v2/apps/model/web", "/agora/projects/model/source":
            self.assertNotIn(password, self.http(
                self.root, "GET", path, self.token)[1])
        self.assertRegex(ci("project", "variables", "model", "--show-values"),
                         r"^MODE=value\d+\nPW \(secret\)\n$")
        self.assertFails("is a secret", "project", "set", "model", "--file",
                         file)
        file.write_text("PW=a\nURL=u:${PW}@h\n")
        self.assertFails("URL has a secret in it", "project", "set", "model",
                         "--file", file, "--secret", "PW")
        viewer = self.create_token("--project", "model", "--level", "viewer")
        self.assertNotIn("@$", self.http(self.root, "GET", "/v2/apps/model/web",
                                         viewer)[1])
        # A local copy of the secret is ignored.
        ci(*self.checkout("a", now["key"], **keys), "--env-file", file)
        self.assertEqual(self.inside("echo $PW"), password + "\n")
        self.assertEqual(ci("secret", "list").count("model/key"), 1)

    def test_a_failed_release_leaves_the_secret_and_no_clone_replaces_it(self):
        self.agora("policy", "set", "team", "--users", "root,nobody")
        self.begin("clones", "--tenant", "team")
        check = {"healthcheck": {"test": "grep -q good /run/secrets/key",
                                 "interval": "1s", "retries": 1}}
        ci = {"token": self.token}
        self.agora(*self.checkout("a", "good1", **check), **ci)
        self.assertFails("was rolled back to release 1", *self.checkout(
            "a", "wrong", **check), "--rollback-on-failure", "--wait-timeout",
            "3s", **ci)
        for flags in (), ("--dry-run",):
            self.assertFails("--override key", *self.checkout(
                "b", "good2", **check), *flags, **ci)
        for words in (self.checkout("b", "good1", **check), self.checkout(
                "c", secret={"external": True}, **check)):
            self.assertNotIn("release", self.agora(*words, **ci))
        self.assertEqual(self.after_restart("cat /run/secrets/key", "team"),
                         "good1")
        self.assertIn("~ secret clones/key", self.agora(*self.checkout(
            "a", "good3", **check), "--dry-run", **ci))
        self.agora("secret", "set", "clones/key", stdin="good4", **ci)
        self.assertFails("--override key", *self.checkout(
            "a", "good1", **check), **ci)
        self.agora("project", "set", "clones", "--release", "--wait", **ci)
        self.assertEqual(self.agora("exec", "/clones/web", "--", "cat",
                                    "/run/secrets/key", **ci), "good4")

    def test_an_inactive_service_takes_no_other_back_to_its_secret(self):
        self.begin("mixed")

        def up(key, **more):
            words = self.checkout("a", key, **more)
            project = json.loads(words[4].read_text())
            services = project["services"]
            services["admin"] = {**services["web"], "profiles": ["tools"]}
            words[4].write_text(json.dumps(project))
            return words

        self.agora(*up("old"), "--profile", "tools")
        self.agora(*up("new"))
        for more in {}, {"secret": {"external": True}}:
            self.assertNotIn("release", self.agora(*up("new", **more)))
        self.assertEqual(self.inside("cat /run/secrets/key"), "new")

    def test_a_laptops_values_do_not_join_stored_settings(self):
        self.begin("laptop")
        up = self.checkout("a", env_file=".env", environment={"V": "${TAG}"})
        (folder := up[4].parent).joinpath(".env").write_text("DEBUG=1\nKEY=dev")
        self.agora(*up, env=self.in_shell(TAG="2"))
        self.assertEqual(self.inside("echo $V $DEBUG $KEY"), "2 1 dev\n")
        self.agora("project", "set", "laptop", "TAG=1", "KEY=stored")
        self.assertFails("would add DEBUG to", *up)
        self.assertFails("--override TAG", *up, "--override", ".env",
                         env=self.in_shell(TAG="2"))

        def packed():
            return subprocess.check_output(["tar", "-cC", folder, "."])

        self.assertRefuses("would add DEBUG to", packed())
        for words in ("init", "-q"), ("add", ".env"):
            subprocess.check_call(["git", "-C", folder, *words])
        self.assertReleases(packed())
        self.assertEqual(self.inside("echo $V $DEBUG $KEY"), "1 1 stored\n")
        self.assertNotIn("release", self.agora(*up))
        self.assertFails("KEY would get its value from .env", "project",
                         "unset", "laptop", "KEY", "--release")
        self.agora("project", "set", "laptop", "KEY=stored")
        self.assertIn("nothing uses the stored KEY, TAG", self.tool(
            *self.checkout("a"), "--dry-run").stderr)
        self.agora("project", "set", "laptop", "--secret", "PW", stdin="x")
        self.assertFails("can only be in `environment`",
                         *self.checkout("a", hostname="h", labels={"a": "$PW"}))

    def test_a_file_gets_each_projects_own_secret_unless_one_is_shared(self):
        self.begin("staging")
        self.agora("project", "set", "live", "A=1")
        for name in "live", "staging":
            self.agora("secret", "set", f"{name}/db/password", stdin=name)
        self.agora("secret", "set", "staging/db/password", "--role", "services",
                   stdin="staging")

        def up(name):
            return self.checkout("a", secret={"external": True, "name": name},
                                 volumes=["/data"])

        self.assertFails("agora project share live db/password staging",
                         *up("live/db/password"))
        self.agora("project", "share", "live", "db/password", "staging")
        self.agora(*up("live/db/password"), "--dry-run")
        self.agora(*up("db/password"))
        self.assertEqual(self.inside("cat /run/secrets/key"), "staging")
        # Its volume gives it the role `services`, which has a secret too.
        self.agora("secret", "set", "staging/db/password", "--restart",
                   "--except=/staging/web", "--wait", stdin="skipped")
        self.assertEqual(self.inside("cat /run/secrets/key"), "staging")
        self.agora("secret", "set", "staging/db/password", "--restart",
                   "--wait", stdin="rotated")
        self.assertEqual(self.inside("cat /run/secrets/key"), "rotated")
