# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What the routes do, asked at a standby and judged by tasks and the tool."""
import json
import subprocess

from api_fixture import ApiTest
from cluster import BIN, eventually, request
from secure import bearer


class ChangesTest(ApiTest):
    shape = {"masters": 3}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_root("shop")

    def test_a_task_gets_the_bytes_of_a_secret(self):
        value = "k=é&\"\n2"
        tenant = self.create_token("--tenant", "shop")
        for token in "", tenant:
            self.call("PUT secrets/db/key", value.encode(), token=token)
            self.assertEqual(self.agora(
                "run", "--secret", "KEY=db/key", "--", "printenv", "KEY",
                token=token), value + "\n")
            self.assertCode(400, "invalid_argument", "PUT secrets/db/key", b"",
                            token=token)
            self.call("DELETE secrets/db%2Fkey", token=token)
            self.assertCode(404, "not_found", "DELETE secrets/db/key",
                            token=token)
        self.await_audit(action="set_secret", target="db/key", role="shop")

    def test_a_repository_is_lost_only_by_force(self):
        def change_time():
            [record] = [record for record in self.call("GET secrets")["records"]
                        if record["secret"]["name"] == name]
            return record["at_ns"]

        name = "repositories/offsite"
        (password := self.cluster.directory / "password").write_text("sesame")
        add = ("repository", "add", "offsite", "/srv/backups",
               "--password-file", password)
        self.agora(*add)
        added = change_time()
        self.assertCode(409, "conflict", f"PUT secrets/{name}", b"typed")
        self.assertCode(409, "conflict", f"DELETE secrets/{name}")
        self.assertFails("only copy", "secret", "set", f"/{name}", stdin="x")
        self.assertFails("only copy", "secret", "remove", name)
        self.assertEqual(change_time(), added)
        self.call(f"PUT secrets/{name}?force=true", b"typed")
        self.agora(*add, "--replace")
        self.assertGreater(change_time(), added)
        self.agora("repository", "remove", "offsite")
        self.assertNotIn("offsite", self.agora("repository", "list"))

    def test_a_secret_is_set_only_if_new(self):
        route = "PUT secrets/blog/key?only_new=true"
        token = self.create_token("--project", "blog")
        for _repeat in range(2):
            self.call(route, b"first", token=token)
        self.assertCode(409, "conflict", route, b"second", token=token)
        self.assertEqual(self.agora("run", "--secret", "KEY=blog/key", "--",
                                    "printenv", "KEY"), "first\n")

    def test_a_nodes_token_is_revoked_only_by_force(self):
        for name in "services", "discovery@10.0.0.1":
            made = self.call("POST tokens", {"level": "OPERATOR", "name": name})
            listed = made["principal"]["id"]
            self.assertCode(409, "conflict", f"DELETE tokens/{listed}")
            self.assertCode(409, "conflict", f"PUT revocations/{listed}")
            self.assertFails("--force", "token", "revoke", listed)
            self.agora("whoami", token=made["token"])
            if name == "services":
                self.call(f"DELETE tokens/{listed}?force=true")
            else:
                self.agora("token", "revoke", listed, "--force")
            self.assertFails("token", "whoami", token=made["token"])

    def test_an_invitation_gives_one_token_until_that_is_revoked(self):
        invitation = self.call("POST invitations", {
            "level": "VIEWER", "name": "guest"})["token"]
        made = self.call("POST login", token=invitation)
        self.assertCode(404, "not_found", "POST login", token=invitation)
        self.assertIn("guest: viewer",
                      self.agora("whoami", token=made["token"]))
        self.assertCode(404, "not_found", "DELETE tokens/mistyped")
        self.call(f"DELETE tokens/{made['principal']['id']}")
        self.assertFails("token", "whoami", token=made["token"])

    def test_a_standby_takes_a_token_that_was_just_made(self):
        leader, standby = self.master, self.standby
        for more in [{}, {"project": "/blog"}, {"name": "mistyped"}] * 40:
            made = json.loads(request(leader, "/agora/v1/tokens", json.dumps(
                {"level": "VIEWER", **more})).data)
            token = made["token"]
            if "name" in more:
                token = token[:-1] + ("1" if token.endswith("0") else "0")
            answer = request(standby, "/agora/whoami", None, bearer(token))
            self.assertEqual(answer.status, 401 if "name" in more else 200,
                             answer.data)
            if answer.status == 200:
                who = json.loads(answer.data)
                self.assertEqual((who["level"], who.get("project")),
                                 ("viewer", more.get("project")))

    def test_a_repeat_gets_the_first_answer_also_from_the_next_leader(self):
        wanted = {"level": "VIEWER", "name": "once"}
        first = self.call("POST tokens", wanted, key="k")
        self.call("PUT secrets/order", b"old", key="old")
        self.call("PUT secrets/order", b"new", key="new")
        lost = self.cluster.leader()
        self.cluster.kill(lost)
        self.addCleanup(self.cluster.await_ready)
        self.addCleanup(self.cluster.start, lost)
        repeat = eventually(lambda: (answer := self.ask(
            "POST tokens", wanted, node=self.master, key="k")).status != 503
            and answer)
        self.assertEqual(repeat.json, first)
        self.call("PUT secrets/order", b"old", node=self.master, key="old")
        self.assertEqual(self.agora(
            "run", "--secret", "KEY=order", "--", "printenv", "KEY"), "new\n")
        self.assertCode(409, "conflict", "POST tokens", {"level": "ADMIN"},
                        node=self.master, key="k")
        other = self.create_token("--level", "admin")
        self.assertNotEqual(self.call(
            "POST tokens", wanted, other, self.master, "k"), first)
        self.assertEqual(self.agora("token", "list").count("once"), 2)
        for path, content in self.stored_files():
            self.assertNotIn(first["token"].encode(), content, path)

    def test_pages_have_each_item_once(self):
        self.agora("batch", "-", "--cpus", "0.1", stdin="true\n" * 7)
        for number in range(5):
            self.call(f"PUT roles/page{number}/weight", {"weight": 2})
        for path, name in ("tasks?ended=true&", "tasks"), ("roles?", "roles"):
            def key(item):
                return item.get("task_id", {}).get("value") or item["name"]
            found, page = [], {"next": ""}
            while "next" in page:
                page = self.call(f"GET {path}limit=2&after={page['next']}")
                self.assertLessEqual(len(page[name]), 2)
                found += map(key, page[name])
            self.assertGreater(len(found), 4)
            self.assertCountEqual(
                found, map(key, self.call(f"GET {path}")[name]))

    def test_nothing_is_ignored(self):
        for *asked, code in [
                ("GET agents?gone=perhaps", None, "invalid_argument"),
                ("GET agents?gone=true&gone=false", None, "invalid_argument"),
                ("GET agents?limit=-1", None, "invalid_argument"),
                ("GET tasks?limit=many", None, "invalid_argument"),
                ("GET tasks?after=zzz", None, "invalid_argument"),
                ("GET status?verbose=true", None, "invalid_argument"),
                ("GET status", {"verbose": True}, "invalid_argument"),
                ("POST tokens?dry_run=true", {"level": "ADMIN"},
                 "invalid_argument"),
                ("POST tokens", {"level": "ADMIN", "rol": "shop"},
                 "invalid_argument"),
                ("POST tokens", {"level": "KING"}, "malformed_message"),
                ("POST tokens", "level=ADMIN", "malformed_message"),
                ("PUT sso/provider", None, "invalid_argument"),
                ("PUT sso/provider", {"client_id": "a"}, "invalid_argument"),
                ("PUT backup/target", {"name": ""}, "invalid_argument"),
                ("POST maintenance", {}, "invalid_argument"),
                ("DELETE rebalance?dry_run=true", None, "invalid_argument"),
                ("POST tokens", [], "invalid_argument"),
                ("PUT roles/a/weight", {"role": "b", "weight": 2},
                 "invalid_argument"),
                ("PUT roles/a/weight?dry_run=yes", {"weight": 2},
                 "invalid_argument"),
                ("PATCH policies/a", {"policy": {"role": "b"}},
                 "invalid_argument"),
                ("PATCH policies/a", {"policy": {"host": ["a"]}},
                 "malformed_message")]:
            with self.subTest(asked):
                self.assertCode(400, code, *asked)
        self.assertCode(404, "not_found", "GET secret")
        self.assertCode(405, "invalid_argument", "POST status")

    def test_a_dry_run_changes_nothing(self):
        quota = {"limits": {"cpus": 3}}
        self.call("PUT roles/dry/run/quota?dry_run=true", quota)
        self.assertNotIn("dry/run", self.agora("roles"))
        self.call("PUT roles/dry/run/quota", quota)
        self.assertIn("dry/run", self.agora("roles"))

    def test_policies_and_channels(self):
        self.call("PATCH policies/web", {"policy": {"hosts": ["a.example"]},
                                         "fields": ["hosts"]})
        self.assertIn("a.example", self.agora("policy", "list", "-o", "json"))
        self.call("DELETE policies/web")
        self.assertNotIn("a.example",
                         self.agora("policy", "list", "-o", "json"))
        self.call("PUT notifications/ops", {
            "format": "webhook", "url": "http://127.0.0.1:1/"})
        self.assertIn("ops", self.agora("notify", "list"))
        self.call("DELETE notifications/ops")
        self.assertNotIn("ops", self.agora("notify", "list"))

    def test_a_downloaded_backup_can_be_restored(self):
        file = self.cluster.directory / "downloaded"
        file.write_bytes(self.ask("GET backup").data)
        subprocess.run(
            [BIN / "agorad", "restore", file, "--data", f"{file}.data",
             "--advertise", "127.0.0.1:1", "--key-file",
             self.cluster.directory / "master1/security/cluster.key"],
            check=True, capture_output=True)

    def test_a_master_without_a_leader_gives_no_backup(self):
        *lost, alone = sorted(self.cluster.masters,
                              key=lambda one: one != self.cluster.leader())
        self.addCleanup(self.cluster.await_ready)
        for name in lost:
            self.cluster.kill(name)
            self.addCleanup(self.cluster.start, name)
        self.assertIn(self.ask(
            "GET backup", node=self.cluster.http[alone]).status, (502, 503))

    def test_each_caller_reaches_its_scheduler_without_its_id(self):
        tenant = self.create_token("--tenant", "shop")

        def apps(path, token=None):
            response = request(self.standby, f"/services{path}/v2/apps", None,
                               bearer(token) if token else {})
            return response.status == 200 and [
                one["id"] for one in json.loads(response.data)["apps"]]

        for name, token in ("own", self.cluster.token), ("shops", tenant):
            self.assertEqual(request(
                self.standby, f"/services/v2/apps/{name}",
                '{"cmd": "true", "instances": 0}',
                {**bearer(token), "Content-Type": "application/json"},
                "PUT").status, 201)
        self.assertEqual(apps(""), ["/own", "/shop"])
        self.assertEqual(apps("", tenant), ["/shops"])
        self.assertEqual(apps("/tenants/shop"), ["/shops"])
        self.assertIs(apps("/tenants/none"), False)
        self.assertIs(apps("/tenants/shop", self.create_token(
            "--role", "other")), False)

    def test_a_scheduler_applies_a_repeat_once_also_after_its_restart(self):
        def send(line, body, key, token=None):
            method, path = line.split()
            response = request(
                self.standby, "/services" + path, json.dumps(body),
                {"Idempotency-Key": key, "Content-Type": "application/json",
                 **(bearer(token) if token else {})}, method)
            return response.status, json.loads(response.data)

        def versions():
            return len(send("GET /v2/apps/own/versions", None, None)[1][
                "versions"])

        def command():
            return send("GET /agora/jobs/j", None, None)[1]["definition"]["cmd"]

        restart = "POST /v2/apps/own/restart?force=true"
        send("PUT /v2/apps/own", {"cmd": "true", "instances": 0}, None)
        before, first = versions(), send(restart, {}, "k")
        for text in "old", "new":
            send("PUT /agora/jobs", {"id": "/j", "cmd": text}, text)
        self.cluster.kill("services")
        self.cluster.start("services")
        eventually(lambda: request(
            self.standby, "/services/agora/jobs/j").status == 200)
        self.assertEqual((send(restart, {}, "k"), versions()),
                         (first, before + 1))
        self.assertEqual(send(
            "PUT /agora/jobs", {"id": "/j", "cmd": "old"}, "old")[0], 200)
        self.assertEqual(command(), "new")
        long = ("/" + "j" * 40) * 2
        cron = ",".join(map(str, range(60))) + " 3 29 2 *"
        send("PUT /agora/jobs",
             {"id": long, "cmd": "true", "schedule": {"cron": cron}}, None)
        whole, again = (send(f"PATCH /agora/jobs{long}", {"suspended": False},
                             "s")[1] for _ in range(2))
        self.assertLess(len(again), len(whole))
        self.assertEqual((again["id"], again["suspended"]), (long, False))
        self.assertEqual(send(restart, {"other": 1}, "k")[0], 409)
        self.assertEqual(send(
            "PUT /agora/jobs", {"id": "/j", "cmd": "third"}, "old")[0], 409)
        others = send(restart, {}, "k", self.create_token(
            "--level", "operator", "--name", "other"))
        self.assertEqual(others[0], 200, others)
        self.assertNotEqual(others, first)
        self.assertEqual(versions(), before + 2)
        send("DELETE /v2/apps/own", {}, None)
        eventually(lambda: send("GET /v2/apps/own", None, None)[0] == 404)
