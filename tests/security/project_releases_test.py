# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A project is released as one. The judges are its containers and its data."""
import json
import os
import shutil
import signal
import subprocess

from cluster import BIN, INHERITED, eventually
from projects import ProjectsBase


class ProjectReleasesTest(ProjectsBase):
    def begin(self, name, *flags):
        self.name = name
        self.token = self.create_token("--project", name, "--name", "ci",
                                       *flags)
        self.folder = self.cluster.directory / name
        self.folder.mkdir()
        self.addCleanup(self.tool, "down", "-p", name, "--volumes",
                        token=self.token)

    def ci(self, *arguments, **options):
        return self.agora(*arguments, token=self.token, **options)

    def write(self, version, migration="true", web="exec sleep 900",
              folder=None, **more):
        def service(command, **keys):
            return {"image": self.image, "network_mode": "none",
                    "environment": {"V": version}, "stop_grace_period": "0s",
                    "command": ["sh", "-c", command], **keys}

        data = {"volumes": ["data:/data"]}
        file = (folder or self.folder) / "compose.yaml"
        file.write_text(json.dumps({"name": self.name, "services": {
            "db": service("exec sleep 900", environment={}, **data, **{
                "x-agora": {"minReadySeconds": 0}}),
            "migrate": service(f"{migration} && echo $$V >>/data/schema",
                               restart="no", **data),
            "web": service(web, **{
                "depends_on": {"migrate": {
                    "condition": "service_completed_successfully"}},
                "x-agora": {"minReadySeconds": 1, "backoffSeconds": 0.1}}),
            "report": service("echo report $$V", **{
                "x-agora": {"schedule": "@yearly"}}),
            **{key: service("exec sleep 900", **keys)
               for key, keys in more.items()}},
            "volumes": {"data": {"x-agora": {"size": "10MiB"}}}}))
        return "up", "-f", file

    def inside(self, app, *command):
        return self.ci("exec", f"/{self.name}/{app}", "--", *command).split()

    def running(self):
        """The versions of the app and of the scheduled job, and the schema."""
        job = f"/{self.name}/report"
        self.ci("job", "run", job, "--wait")
        return (*self.inside("web", "sh", "-c", "echo $V"),
                self.ci("job", "logs", job).split()[-1],
                "".join(self.inside("db", "cat", "/data/schema")))

    def releases(self):
        return self.listed("project", "releases", self.name,
                           token=self.token)["releases"]

    def test_a_failed_release_leaves_the_jobs_and_a_rollback_returns_all(self):
        self.begin("blog")
        self.ci(*self.write("1"), "--wait", "--commit", "3f2a9c1", "-m",
                "Fix \x1b[2Jthe cart")
        self.assertNotIn("release", self.ci(*self.write("1"), "--wait"))
        self.assertRegex(self.ci("project", "releases", "blog"),
                         r"1 +3f2a9c1 +Fix \S+the cart +ci .* serving\n")
        self.assertNotIn("\x1b", self.ci("project", "list"))
        failed = self.tool(*self.write("2", migration="false"), "--wait",
                           token=self.token)
        self.assertEqual(failed.returncode, 1)
        for line in ("app /blog/web: release 1, 1 instance",
                     "job /blog/migrate: release 2",
                     "job /blog/report: release 1"):
            self.assertIn(line, failed.stderr)
        self.assertEqual(self.running(), ("1", "1", "1"))
        eventually(lambda: "release 2 has failed" in self.tool(
            "doctor", token=self.token).stdout)
        self.assertIn("Release 2 of", self.ci("explain", "app", "/blog/web"))

        extra = {"x-agora": {"minReadySeconds": 0}}
        self.ci(*self.write("3", extra=extra, nightly={
            "x-agora": {"schedule": "@yearly"}}), "--wait")
        self.assertEqual(self.running(), ("3", "3", "13"))
        database = self.task_of("/blog/db")["id"]
        self.assertIn("release 1", self.ci("project", "rollback", "blog",
                                           "--dry-run"))
        self.assertFails("has not succeeded", "project", "rollback", "blog", 2,
                         token=self.token)
        self.assertFails("only for the project", "project", "rollback", "blog",
                         token=self.victim)
        self.ci("project", "rollback", "blog", "--wait")
        self.assertEqual(self.running(), ("1", "1", "13"))
        self.assertEqual(self.task_of("/blog/db")["id"], database)
        self.assertNotIn("extra", self.ci("app", "list"))
        self.assertNotIn("nightly", self.ci("job", "list"))
        # The old files have nothing to change, and no migration to repeat.
        self.ci(*self.write("1"), "--wait")
        self.assertEqual(self.running(), ("1", "1", "13"))
        self.assertFails("No earlier release", "project", "rollback", "blog",
                         token=self.token)
        self.ci("project", "rollback", "blog", 3, "--wait")
        self.assertEqual(self.running(), ("3", "3", "13"))
        self.assertRegex(self.ci("project", "releases", "blog", 5),
                         "/blog/web: .*busybox@sha256:")

    def test_the_cluster_finishes_or_rolls_back_without_the_tool(self):
        self.begin("wiki")
        self.ci(*self.write("1"), "--wait")
        gate = "until [ -e /data/go ]; do sleep 0.1; done"
        self.ci(*self.write("2", migration=gate))
        self.assertEqual(self.running(), ("1", "1", "1"))
        self.cluster.kill("services")
        self.cluster.start("services")
        self.inside("db", "touch", "/data/go")
        eventually(lambda: self.releases()[0]["serving"])
        self.assertEqual(self.running(), ("2", "2", "12"))

        self.ci(*self.write("3", migration="false"), "--rollback-on-failure")
        eventually(lambda: self.releases()[0].get("restores") == 2
                   and self.releases()[0]["serving"])
        self.assertFails("was rolled back to release 2", *self.write(
            "4", web="exit 3"), "--wait", "--rollback-on-failure",
            "--wait-timeout", "8s", token=self.token)
        self.assertEqual(self.running(), ("2", "2", "124"))

    def test_a_rollback_neither_starts_nor_interrupts_a_migration(self):
        self.begin("slow")
        self.ci(*self.write("1"), "--wait")
        up = self.write("2")
        project = json.loads(up[2].read_text())
        services = project["services"]
        services["added"] = {**services["migrate"], "command": [
            "sh", "-c", "touch /data/begun; until [ -e /data/go ]; do "
            "sleep 0.1; done; echo + >>/data/schema"]}
        services["cache"] = {**services["db"], "volumes": [],
                             "x-agora": {"cpus": 99}}
        services["migrate"]["depends_on"] = ["cache"]
        up[2].write_text(json.dumps(project))
        for _ in range(2):
            self.assertIn("release 2", self.ci(*up, "--force"))
        eventually(lambda: "begun" in self.inside("db", "ls", "/data"))
        self.ci("project", "rollback", "slow")
        eventually(lambda: "/slow/added" in self.releases()[0]["waitsFor"])
        self.inside("db", "touch", "/data/go")
        eventually(lambda: self.releases()[0]["serving"])
        self.assertEqual(self.running(), ("1", "1", "1+"))
        self.assertEqual(
            [run["state"] for run in self.listed(
                "job", "runs", "/slow/migrate")["runs"]],
            ["KILLED", "SUCCEEDED"])

    def test_a_cancelled_first_release_leaves_no_app_and_no_job(self):
        self.begin("early")
        self.ci(*self.write(
            "1", migration="until [ -e /data/go ]; do sleep 0.1; done"))
        run = eventually(lambda: [
            run for run in self.listed("job", "runs", "/early/migrate")["runs"]
            if run["state"] == "RUNNING"])[0]
        status, body = self.http(
            self.root, "POST", "/agora/projects/early/cancel", self.token)
        self.assertEqual((status, json.loads(body).get("failure")),
                         (200, "it was cancelled by ci"))
        eventually(lambda: "/early/" not in self.agora("app", "list"))
        eventually(lambda: "active runs" in self.releases()[0]["waitsFor"])
        self.http(self.root, "POST", f"/agora/runs/{run['id']}/kill",
                  self.token)
        eventually(lambda: "waitsFor" not in self.releases()[0])
        self.assertNotIn("/early/", self.agora("job", "list"))

    def test_a_failure_brings_nothing_back_that_the_token_may_not_have(self):
        self.begin("given")
        self.agora("secret", "set", "admins", stdin="x")
        self.agora(*self.write("1", admin={"x-agora": {
            "minReadySeconds": 0, "env": {"A": {"secret": "admins"}}}}),
            "--wait")
        self.agora("down", "-p", "given")
        self.tool(*self.write("2", migration="false"), "--wait",
                  "--rollback-on-failure", token=self.token)
        self.assertIn("cannot be rolled back", eventually(
            lambda: self.releases()[0].get("failure")))
        self.assertNotIn("/given/admin", self.agora("app", "list"))

    def test_releases_at_the_same_time_do_not_mix(self):
        self.begin("race")
        self.ci(*self.write("0"), "--wait")
        commands = []
        for version in "abc":
            (self.folder / version).mkdir()
            commands.append(self.write(version, folder=self.folder / version))
        for tool in [subprocess.Popen(
                [BIN / "agora", *one, "--force"], stdout=subprocess.DEVNULL,
                env={**self.cluster.environment, "AGORA_TOKEN": self.token,
                     "AGORA_MASTER": self.cluster.master_list, **INHERITED})
                for one in commands]:
            self.assertEqual(tool.wait(100), 0)
        eventually(lambda: self.releases()[0]["serving"])
        web, report, schema = self.running()
        self.assertEqual((web, report), (schema[-1], schema[-1]))

    def test_an_up_does_not_replace_a_release_that_began_later(self):
        if not shutil.which("git"):
            self.skipTest("git is missing")
        self.begin("late")
        self.ci(*self.write("1"), "--wait")
        (self.folder / "old").mkdir()
        up = self.write("2", folder=self.folder / "old")
        # Its git opens this after the files are read, and before the release.
        os.mkfifo(gate := self.folder / "gitconfig")
        older = subprocess.Popen(
            [BIN / "agora", *up], stdout=subprocess.DEVNULL, text=True,
            stderr=subprocess.PIPE, env={
                **self.cluster.environment, **INHERITED,
                "AGORA_TOKEN": self.token, "GIT_CONFIG_GLOBAL": gate,
                "AGORA_MASTER": self.cluster.master_list})
        self.addCleanup(older.kill)
        with gate.open("w"):
            older.send_signal(signal.SIGSTOP)
            gate.unlink()
        self.ci(*self.write("3"))
        older.send_signal(signal.SIGCONT)
        self.assertIn("started later", older.communicate(timeout=100)[1])
        self.assertEqual(older.returncode, 1)
        eventually(lambda: self.releases()[0]["serving"])
        self.assertEqual(self.running(), ("3", "3", "13"))

    def test_a_setting_is_released_for_apps_and_jobs_without_the_files(self):
        self.begin("night")
        self.ci("project", "set", "night", "V=1")
        self.ci(*self.write("${V}"), "--wait", "--commit", "3f2a9c1")
        database = self.task_of("/night/db")["id"]
        self.ci("app", "scale", "/night/web", 2, "--wait")
        shutil.rmtree(self.folder)
        self.ci("project", "set", "night", "V=2", "--release", "--wait")
        self.assertEqual(self.running(), ("2", "2", "12"))
        self.assertEqual(self.task_of("/night/db")["id"], database)
        self.assertEqual(len(json.loads(self.http(
            self.root, "GET", "/v2/apps/night/web/tasks", self.token)[1])[
                "tasks"]), 2)
        self.assertEqual(self.releases()[0]["commit"], "3f2a9c1")
        self.agora("up", "-p", "copy", "--images-from", "night", "-f", "-",
                   stdin=json.dumps({"services": {"db": {
                       "build": ".", "network_mode": "none", "scale": 0}}}))
        self.addCleanup(self.tool, "down", "-p", "copy")
        self.assertIn("3f2a9c1", self.agora("project", "releases", "copy"))

    def test_what_runs_becomes_a_release_before_the_next_one(self):
        self.agora("policy", "set", "team", "--users", "root,nobody")
        self.begin("older", "--tenant", "team")
        self.ci(*self.write("1"), "--wait")
        self.assertEqual(self.http(
            self.root, "DELETE", "/tenants/team/agora/projects/older/releases",
            self.token)[0], 200)
        self.ci(*self.write("2"), "--wait")
        self.ci("project", "rollback", "older", "--wait")
        self.assertEqual(self.running(), ("1", "1", "12"))

    def test_a_token_gets_no_secret_of_a_databases_superuser(self):
        store = "store-1767225600000000000"
        for name in "superuser", store, "store-2":
            self.agora("secret", "set", f"shop/db/{name}", stdin="sesame")

        def deploy(source):
            return self.tool("job", "deploy", "-", token=self.shop,
                             stdin=json.dumps(self.job(
                                 "/shop/nosy", env={"A": {"secret": source}})))

        for source in ("shop/db/superuser", "/shop/db/superuser",
                       f"shop/db/{store}", "shop/=a${db/superuser}"):
            self.assertIn("cannot give", deploy(source).stderr, source)
        self.assertEqual(deploy("shop/db/store-2").returncode, 0)
        self.agora("job", "destroy", "/shop/nosy")
        self.assertFails("only for the project", "secret", "set",
                         "shop/db/superuser", stdin="mine", token=self.shop)

    def test_a_release_has_only_its_callers_rights(self):
        self.begin("rights")
        job = self.job("/rights/a", env={"A": {"secret": "victim/key"}})

        def release(**keys):
            return self.http(self.root, "POST", "/agora/site", self.token, {
                "tenant": "", "objects": [],
                "release": {"project": "rights", **keys}})[0]

        self.assertEqual(release(project="victim"), 403)
        self.assertEqual(release(jobs=[{"id": "/victim/a", "fields": {}}]), 422)
        self.assertEqual(release(comit="typo"), 422)
        self.assertEqual(release(jobs=[{"id": job["id"], "fields": job}]), 200)
        self.assertEqual(release(), 409)
        self.assertIn("victim/key", eventually(
            lambda: self.releases()[0].get("failure")))
        self.assertNotIn("/rights/a", self.agora("job", "list"))
        self.assertNotIn("rights", self.agora("project", "list",
                                              token=self.victim))

    def test_the_commit_is_gits(self):
        if not shutil.which("git"):
            self.skipTest("git is missing")
        self.begin("tracked")
        up = self.write("1")

        def git(*words):
            return subprocess.check_output(
                ["git", "-C", self.folder, "-c", "user.name=a", "-c",
                 "user.email=a@example.com", *words], text=True).strip()

        git("init", "-q")
        git("add", ".")
        git("commit", "-qm", "Fix the cart")
        self.ci(*up)
        self.ci(*self.write("2"))
        head = git("rev-parse", "HEAD")
        self.assertEqual(
            [(one["commit"], one["message"]) for one in self.releases()],
            [(head + "-dirty", "Fix the cart"), (head, "Fix the cart")])

    def test_a_console_has_a_jobs_settings(self):
        self.agora("secret", "set", "shop/job-key", stdin="sesame")
        self.put(self.shop, self.job(
            "/shop/nightly", "exit 3", schedule="@yearly", afterApps=["gone"],
            parameters={"DAY": "today"},
            env={"KEY": {"secret": "shop/job-key"}}), "job", "deploy", "-")
        self.assertEqual(self.agora(
            "run", "--like", "/shop/nightly", "--", "sh", "-c",
            "echo $KEY $DAY", token=self.shop), "sesame today\n")
        for flags in (), ("--role", "services"):
            done = self.tool("run", *flags, "--", "true", token=self.shop)
            self.assertEqual(done.returncode, 2)
            self.assertRegex(done.stderr, r"\Aagora: .*--like /shop/.*\n\Z")

    def test_a_console_has_the_apps_settings_while_that_crashes(self):
        self.agora("secret", "set", "shop/key", stdin="sesame")
        self.put(self.shop, self.app(
            "/shop/broken", "exit 3", backoffSeconds=60,
            env={"KEY": {"secret": "shop/key"}, "MODE": "one"}),
            "app", "deploy", "-")
        like = "run", "--like", "/shop/broken"
        done = self.tool(
            *like, "-i", "--env", "MORE=two", "--", "sh", "-c",
            "cat - /etc/os-release; echo $KEY $MODE $MORE; exit 7",
            stdin="typed\n", token=self.shop)
        self.assertEqual((done.returncode, done.stdout), (
            7, "typed\nNAME=TestOS\nsesame one two\n"), done.stderr)
        self.assertNotIn("_console", self.agora("job", "list"))
        self.assertFails("goes only with", *like, "--image", "x", "--", "true")
        self.assertFails("only for the project", *like, "--", "true",
                         token=self.victim)
        self.assertFails("does not exist", "run", "--like", "/no", "--", "true")
