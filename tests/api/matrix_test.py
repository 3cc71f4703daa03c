# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Tries each route with each kind of token. The table supplies the routes."""
import re

from api_fixture import PREFIX, ApiTest
from cluster import connect, eventually, request
from documents import ROOT, document, operations
from secure import bearer

AGENTS_ROWS = {"read_file", "get_agent_view", "containers", "check_sandboxes"}
# Who has a permission, by docs/operating/security.md.
HOLDERS = {
    "identify": {"operator", "viewer", "metrics", "balancer"},
    "view_metrics": {"operator", "viewer", "metrics"},
    "view_cluster": {"operator", "viewer"},
    "view": {"operator", "viewer"},
    "operate": {"operator"},
    "administer": set()}
CANARY = "victim"
REQUIRED = {"level": "VIEWER", "step": "START"}


def routes():
    return [(method, path.removeprefix(PREFIX), operation) for
            method, path, operation in operations(document("cluster-api"))]


class MatrixTest(ApiTest):
    shape = {"masters": 2}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_root(CANARY)
        cls.agora("--tenant", CANARY, "secret", "set", "victim-key", stdin="x")
        cls.agora("--tenant", CANARY, "app", "deploy", "-", "--wait", stdin=(
            "{id: /victim-app, cpus: 0.1, mem: 32, cmd: exec sleep 600}"))
        cls.agora("policy", "set", CANARY, "--hosts", "victim.example")
        cls.agora("notify", "add", "victim-ops", "--webhook",
                  "http://127.0.0.1:1/", "--on", "job-failed")

    def line(self, method, path, operation):
        """The request, aimed at what the victim has."""
        [task] = self.call("GET tasks?name=/victim-app")["tasks"]
        known = {name: task[name]["value"]
                 for name in ("agent_id", "framework_id", "task_id")}
        path = re.sub("{(.*?)}", lambda found: known.get(
            found[1], "9" if found[1] == "number" else CANARY), path)
        takes_role = any((one["name"], one["in"]) == ("role", "query")
                         for one in operation["parameters"])
        body = operation.get("requestBody", {}).get("content")
        required = re.findall(r"'required': \['(\w+)'", str(body))
        return (f"{method} {path}" + f"?role={CANARY}" * takes_role,
                body and {key: REQUIRED.get(key, "x") for key in required})

    def test_each_request_of_the_tool_has_a_route_or_is_internal(self):
        text = (ROOT / "proto/agora/session/tool.proto").read_text()
        requests = re.search(r"oneof request \{(.*?)\}", text, re.S)[1]
        routed = {operation["x-row"] for _, _, operation in routes()} - {""}
        internal = set(document("cluster-api")["x-internal-rows"])
        self.assertEqual(routed | internal, set(re.findall(
            r"(?m)^ +\S+ (\w+) = \d+;", requests)) - AGENTS_ROWS)
        self.assertFalse(routed & internal)

    def test_a_master_serves_the_document_of_the_tool(self):
        self.assertEqual(self.cluster.get(PREFIX + "openapi.json"),
                         document("cluster-api"))

    def test_a_token_without_the_permission_is_refused_and_audited(self):
        tokens = {level: self.create_token("--level", level, "--name", level)
                  for level in HOLDERS["identify"]}
        # Later refusals exceed the rate that the audit log takes.
        self.ask("POST rotations", token=tokens["viewer"])
        self.await_audit(principal="viewer", action="rotate_keys")
        refused = set()
        for method, path, operation in routes():
            asked = self.line(method, path, operation)
            with self.subTest(asked[0]):
                self.assertCode(401, "unauthenticated", *asked, token=None)
                holders = HOLDERS[operation["x-permission"]]
                for level in tokens.keys() - holders:
                    self.assertCode(403, "permission_denied", *asked,
                                    token=tokens[level])
                    refused.add(operation["x-row"])
                for level in holders if method == "GET" else ():
                    # The victim has sent no request.
                    self.assertEqual(
                        self.ask(*asked, token=tokens[level]).status,
                        404 if path.endswith("/requests/{id}") else 200)
        self.assertGreater(len(refused), 50)

    def test_a_tenant_reads_and_changes_nothing_of_another(self):
        other = self.create_token("--role", "other")
        lines = [self.line(*route) for route in routes()]
        before = self.call("GET log", node=self.master)["applied_index"]
        for asked in lines:
            with self.subTest(asked[0]):
                response = self.ask(*asked, token=other)
                if response.status == 200 and "notifications/" not in asked[0]:
                    self.assertNotIn(CANARY.encode(), response.data)
                    self.assertRegex(asked[0], "^GET |^POST (tickets|logout)")
        entries = self.call(f"GET log/entries?from={before}", node=self.master)
        self.assertNotRegex(str(entries), "(?i)kill_?requested|_?ended")
        self.assertIn("victim-key", str(self.call("GET secrets")))

    def test_a_flood_without_a_token_locks_nobody_out(self):
        def status(client, token=None):
            return request(self.master, "/ui/", None, {
                "X-Forwarded-For": client, **bearer(token)}).status

        master = self.master
        # With a handshake for each request, a busy machine stays below the
        # rate that the master admits.
        flood, headers = connect(
            master, {"X-Forwarded-For": "192.0.2.1", **bearer(None)})
        self.addCleanup(flood.close)

        def is_refused():
            flood.request("GET", "/ui/", None, headers)
            response = flood.getresponse()
            response.read()
            return response.status == 429

        self.assertTrue(any(is_refused() for _ in range(20_000)))
        self.assertEqual(status("192.0.2.2"), 200)
        for _ in range(200):
            self.assertEqual(request(master, PREFIX + "ca", None, {
                "X-Forwarded-For": "192.0.2.1", **bearer(None)}).status, 200)
        self.assertEqual(status("192.0.2.1", self.cluster.token), 200)
        eventually(lambda: status("192.0.2.1") == 200)
