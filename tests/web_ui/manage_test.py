# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The UI's changes in Chromium, judged by the admin tool and by tasks."""

import concurrent.futures
import hashlib
import json
import re
import socket
import subprocess
import tempfile

from backup_jobs_test import DATABASE, DUMP
from browser_test import TwoTenants
from cluster import BIN, eventually
from data_fixture import DataTest
from https_test import Site
from pebble import Pebble
from projects import ProjectsBase
from restic_fixture import PASSWORD, restic, unpack_repository
from secure import TASK_USER
from visitor import visitor

SMALL = {"cpus": 0.1, "mem": 32}


def log_in(test, *flags, master="master1"):
    """Returns the steps of a new tab, and the link that has logged it in."""
    invitation = test.cluster.agora("token", "create", "--invite", *flags)
    origin = f"https://{test.cluster.http[master]}"
    link = f"{origin}/ui/#invitation={invitation.strip()}"
    do = test.enterContext(visitor("manage.js"))
    test.assertEqual(do("log_in", link=link), f"{origin}/ui/")
    return do, link


def digest(value):
    return hashlib.sha256(value).hexdigest()


def backup_ids(repository, app="/db"):
    return [one["short_id"] for one in json.loads(restic(
        repository, "snapshots", "--json", f"--tag=app={app}"))]


class TenantWeekTest(TwoTenants):
    shape = {"masters": 3}

    def own(self, *arguments):
        return self.agora("--tenant", "mine", *arguments)

    def test_through_a_standby_and_a_failover(self):
        eventually(lambda: not any(
            one.get("learner")
            for one in self.cluster.get("/masters")["masters"]))
        leader = self.cluster.leader()
        standby = next(one for one in self.cluster.masters if one != leader)
        do, _ = log_in(self, "--tenant", "mine", master=standby)
        self.agora("secret", "set", "foreign", "--tenant", "other", stdin="x")
        value = "two\nlines, ünïcode"
        hashed = 'printf %s "$KEY" | sha256sum'
        env = {"KEY": {"secret": "shop/key"}, "PLAIN": "hunter2"}
        do("set_secret", name="shop/key", value=value)
        do("deploy_app", definition={
            "id": "/web", "env": env, "domains": ["web.example"], **SMALL,
            "cmd": f"{hashed}; exec python3 -m http.server $PORT0"})
        do("read_logs", app="/web", text=digest(value.encode()))
        self.assertIn(digest(value.encode()), self.own("logs", "/web"))

        shown = do("look", links=["definition"], text="PLAIN")
        self.assertNotIn("hunter2", shown)
        self.assertIn("secret: shop/key", shown)
        do("look", button="Show values", text="hunter2")
        editor = do("edit", old="hunter2", by="hunter3")
        self.assertRegex(editor["text"], r"^id: /web\n(.*\n)*domains:")
        self.assertNotIn("HAPROXY", editor["text"])
        self.assertNotIn("hunter", editor["shown"])
        stored = self.own("app", "show", "/web", "-o", "json")
        self.assertIn("hunter3", stored)
        self.assertIn("web.example", stored)
        self.assertNotIn("hunter",
                         do("look", links=["versions"], text="+ env.PLAIN"))
        do("look", button="Show values", text="hunter2")

        do("create_job",
           definition={"id": "/sum", "cmd": hashed, "env": env, **SMALL})
        self.assertNotIn("hunter2",
                         do("look", links=["definition"], text="PLAIN"))
        do("edit", old="/sum", by="/sun", refusal="The id must stay /sum")
        self.own("job", "suspend", "/sum")
        do("edit", old="sha256sum", by="sha256sum; echo edited")
        job = json.loads(self.own("job", "show", "/sum", "-o", "json"))
        self.assertIn("echo edited", job["definition"]["cmd"])
        self.assertTrue(job["suspended"])
        self.own("job", "resume", "/sum")

        self.cluster.kill(leader)
        self.addCleanup(self.cluster.start, leader)
        file = self.cluster.directory / "key"
        file.write_bytes(b"\xff\r\nbytes")
        do("replace_secret", name="shop/key", file=str(file))
        do("run_job", job="/sum", text=digest(file.read_bytes()))
        self.assertIn(digest(file.read_bytes()), self.own("logs", "/sum"))

        do("look", links=["Domains"], text="web.example")
        do("look", links=["Volumes"], text="No volumes yet")
        self.assertNotIn("Add machine",
                         do("look", links=["Machines"], text="1 machine"))
        shown = do("look", links=["Secrets"], text="shop/key")
        self.assertNotRegex(shown, "foreign|Tokens|lines")
        viewer, _ = log_in(self, "--tenant", "mine", "--level", "viewer",
                           master=standby)
        self.assertNotRegex(viewer("look", links=["Secrets"], text="shop/key"),
                            "Set secret|Replace|Remove")
        self.assertNotIn("Create", viewer("look", links=["Jobs"], text="/sum"))
        do("confirm", link="Secrets", label="Remove", within="shop/key")
        self.assertNotIn("shop/key", self.own("secret", "list"))


class AccessTest(TwoTenants):
    def test_tokens_and_machines(self):
        do, link = log_in(self, "--level", "admin")
        do("set_secret", name="db", value="x", tenant="other")
        self.assertIn("db", self.agora("secret", "list", "--tenant", "other"))
        do("look", links=["Tokens"], text="Expires")
        do("lose_answer")
        token = do("create_token", name="pipeline", level="operator",
                   tenant="mine", days=30)
        self.assertEqual(self.agora("token", "list").count("pipeline"), 1)
        who = json.loads(self.agora("whoami", "-o", "json", token=token))
        self.assertEqual((who["level"], who["role"]), ("OPERATOR", "mine"))
        self.assertIn("expires_ns", who)
        do("confirm", link="Tokens", label="Revoke", within="pipeline")
        self.assertFails("revoked", "whoami", token=token)

        for kind, words in ("server", ["--server"]), ("worker", []):
            *line, token = do("add_machine", kind=kind).split()
            self.assertEqual(line, ["agorad", "join", *words])
        self.assertIn("join-master", self.agora("token", "list"))

        def join(word):
            return subprocess.run(
                [BIN / "agorad", "join", word, "--dry-run", "--foreground",
                 "--address", "127.0.0.1", "--prefix",
                 self.cluster.directory / "new"],
                text=True, capture_output=True, timeout=60)
        joined = join(token)
        self.assertEqual(joined.returncode, 0, joined.stderr)
        do("look", links=["Machines"], text=socket.gethostname())
        made = re.search(r"(join-\w+) +join-agent +join-agent",
                         self.agora("token", "list"))
        do("confirm", link="Tokens", label="Revoke", within=made[1])
        self.assertIn("revoked", join(token).stderr)

        invited = do("create_token", name="ann", level="viewer", invite=True)
        do("look", url=link, text="This link is used, expired or incomplete")
        do("log_in", link=invited)
        self.assertIn("ann: viewer", do("look", text="Needs attention"))


class BackupsTest(DataTest):
    shape = {"agents": 2}

    def test_a_chosen_backup_returns_unless_the_app_fails_on_it(self):
        self.install(cmd="! grep -s poison data/rows && exec sleep 600",
                     minReadySeconds=1, backup={"timeoutSeconds": 15})
        do, _ = log_in(self, "--level", "operator")
        for text in "first", "poison", "third":
            self.rows().write_text(text)
            do("back_up")
        self.assertEqual(self.stored(), ["first", "poison", "third"])
        first, poison, _ = backup_ids(self.repository)
        self.assertIn("succeeded", do("restore", backup=first))
        self.assertEqual(self.rows().read_text(), "first")
        self.assertIn("/db stays as it was", do("restore", backup=poison))
        self.await_rows("first")
        do("look", links=["Volumes"], text="Moves and restores")
        viewer, _ = log_in(self, "--level", "viewer")
        self.assertNotRegex(
            viewer("look", links=["Volumes", "Backups"], text="as it was"),
            "Back up now|Restore")

    def test_a_backup_that_cannot_be_read_changes_nothing(self):
        self.install()
        self.back_up("saved")
        self.rows().write_text("later")
        [backup] = backup_ids(self.repository)
        do, _ = log_in(self, "--level", "operator")
        do("look", links=["Volumes", "Backups"], text=backup)
        next(self.repository.glob(f"snapshots/{backup}*")).unlink()
        self.assertIn("/db stays as it was",
                      do("restore", backup=backup, listed=True))
        self.await_rows("later")

    def test_a_volume_moves(self):
        self.install()
        self.rows().write_text("kept")
        target = self.other(self.node_of("/db"))
        do, _ = log_in(self, "--level", "operator")
        do("move", to=self.agent_id(target))
        self.await_task("/db", target)
        self.await_rows("kept")


class TenantBackupsTest(TwoTenants):
    @classmethod
    def setUpClass(cls):
        cls.files = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.shape = {"agent_flags": ["--allowed-host-paths", cls.files]}
        super().setUpClass()

    def test_a_project_restores_its_dump(self):
        def own(*arguments, **options):
            return self.agora("--tenant", "mine", *arguments, **options)
        place = unpack_repository(self.files)
        subprocess.run(["chown", "-R", TASK_USER, self.files], check=True)
        self.agora("policy", "set", "mine", "--users", TASK_USER,
                   "--host-paths", place)
        own("repository", "add", "offsite", place, "--password-file", "-",
            stdin=PASSWORD)
        own("app", "deploy", "-", "--wait", stdin=json.dumps({
            "id": "/shop/db", **DATABASE, "backup": {"to": "offsite", **DUMP}}))
        own("exec", "/shop/db", "--", "sh", "-c", "echo saved >data/rows")
        do, _ = log_in(self, "--tenant", "mine", "--project", "shop")
        do("back_up")
        own("exec", "/shop/db", "--", "sh", "-c", "echo later >data/rows")
        backup = backup_ids(place, "/shop/db")[-1]
        self.assertIn("succeeded", do("restore", backup=backup))
        self.assertEqual(own("exec", "/shop/db", "--", "cat", "data/rows"),
                         "saved\n")


class EditorTest(TwoTenants):
    def test_short_keys_stay_short(self):
        self.agora("app", "deploy", "-", stdin=json.dumps({
            "id": "/web", "image": "web:1", "port": 8080, "instances": 0,
            "domains": ["web.example"]}))
        do, _ = log_in(self, "--level", "operator")
        do("look", links=["Apps", "web"], text="web:1")
        text = do("edit", old="web:1", by="web:2")["text"]
        self.assertRegex(text, r"^id: /web\nimage: .*\nport: 8080\ndomains:")
        self.assertNotRegex(text, "docker|containerPort|HAPROXY")
        app = json.loads(self.agora("app", "show", "/web", "-o", "json"))
        self.assertRegex(json.dumps(app), r'"image": "web:2"')
        self.assertIn('"containerPort": 8080', json.dumps(app))


class ProjectTest(TwoTenants):
    def test_no_page_of_its_menu_is_refused(self):
        admin, _ = log_in(self, "--level", "admin")
        link = admin("create_token", name="ci", level="operator",
                     tenant="mine", project="shop", invite=True)
        do = self.enterContext(visitor("manage.js"))
        do("log_in", link=link)
        do("set_secret", name="shop/key", value="x")
        do("deploy_app", definition={
            "id": "/shop/web", "cmd": "echo key=$KEY; exec sleep 600",
            "env": {"KEY": {"secret": "shop/key"}}, **SMALL})
        do("read_logs", app="/shop/web", text="key=x")
        self.assertIn("key=x",
                      self.agora("--tenant", "mine", "logs", "/shop/web"))
        pages = do("tour")
        self.assertIn("Volumes", pages)
        for name, text in pages.items():
            self.assertNotRegex(text, "mine-app|REFUSED", name)


class ReleasesTest(ProjectsBase):
    def test_a_pasted_file_is_released_and_rolled_back(self):
        def version():
            return self.agora("--tenant", "team", "exec", "/blog/web", "--",
                              "sh", "-c", "echo $V")

        self.agora("policy", "set", "team", "--users", "root,nobody")
        do, _ = log_in(self, "--level", "operator")
        wanted = {"name": "blog", "tenant": "team", "compose": {"services": {
            "web": {"image": self.image, "network_mode": "none", "init": True,
                    "command": "sleep 900", "environment": ["V=${V:-old}"],
                    "x-agora": {"minReadySeconds": 0}}}}}
        self.assertIn("/blog is up", do("release", **wanted))
        do("in_project", name="blog", label="Set variable",
           fields={"Name": "V", "Value": "<b>new"})
        do("release", **wanted)
        self.assertEqual(version(), "<b>new\n")
        do("in_project", name="blog", label="Roll back", within="succeeded")
        eventually(lambda: self.tool(
            "--tenant", "team", "project", "list").stdout.endswith("serving\n"))
        self.assertEqual(version(), "old\n")
        self.agora("--tenant", "team", "project", "set", "blog", "--secret",
                   "API_KEY", stdin="x")
        do("in_project", name="blog", label="Remove", within="API_KEY")
        self.assertNotIn("API_KEY", self.agora(
            "--tenant", "team", "project", "variables", "blog"))
        self.assertRegex(do("remove_project", name="blog"),
                         "(?s)app /blog/web.*variable V.*release 1")
        self.assertNotIn("blog", self.agora("--tenant", "team", "app", "list"))

    def test_a_request_and_a_running_release_are_cancelled(self):
        def up(version, *flags, **keys):
            file = self.cluster.directory / "compose.yaml"
            file.write_text(json.dumps({"name": "wiki", "services": {"web": {
                "image": f"{self.image}:{version}", "network_mode": "none",
                "command": "sleep 900", "stop_grace_period": "0s",
                "environment": {"V": version},
                "x-agora": {"minReadySeconds": 0}, **keys}}}))
            return self.tool("up", "-f", file, *flags)

        self.addCleanup(self.tool, "project", "remove", "wiki")
        self.assertEqual(up("1", "--wait").returncode, 0)
        do, _ = log_in(self, "--level", "operator")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.registry.is_open.clear()
            try:
                pulling = pool.submit(up, "2")
                do("look", links=["Projects", "wiki"], text="pulling")
                do("in_project", name="wiki", label="Cancel request")
                self.assertRegex(pulling.result().stderr,
                                 "cancelled by .*; nothing was released")
            finally:
                self.registry.is_open.set()

        up("3", healthcheck={"test": "false", "start_period": "1h"})
        viewer, _ = log_in(self, "--level", "viewer")
        self.assertNotIn("Cancel", viewer("look", links=["Projects", "wiki"],
                                          text="deploying"))
        do("in_project", name="wiki", label="Cancel release")
        eventually(lambda: self.listed("project", "releases", "wiki")[
            "releases"][0]["serving"])
        self.assertEqual(self.agora("exec", "/wiki/web", "--", "sh", "-c",
                                    "echo $V"), "1\n")


class DomainsTest(Site):
    def test_a_refused_certificate_is_ordered_again(self):
        self.start_balancer("balancer")
        # The CA's challenges go to a port on which nothing listens.
        self.configure(*Pebble(self, self.cluster.reserve()).flags)
        self.serve("/web", "web.example")
        self.await_problem("web.example", "acme: error")
        do, _ = log_in(self, "--level", "admin")
        self.assertRegex(do("look", links=["Domains"], text="acme: error"),
                         r"web.example\s+/web")

        def revision():
            return json.loads(self.cluster.agora(
                "certificate", "list", "-o", "json"))["settings"]["revision"]
        before = revision()
        do("confirm", link="Domains", label="Retry certificates")
        self.assertNotEqual(revision(), before)
