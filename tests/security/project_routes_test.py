# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Tries every route and every operator's request with a project's token.

The lists come from the product: a new route or request is tried as it appears,
and fails here unless it is refused, or reveals and changes nothing.
"""

import json
import re
import urllib.parse

from client import JSON
from cluster import connect, eventually, request
from projects import TASK, ProjectsBase, field
from searches import call_types
from secure import ROOT, bearer, marathon

# The requests that a master answers for such a token, if they name nothing.
OPEN_ROWS = {
    "get_status", "get_agents", "get_frameworks", "get_roles", "get_tasks",
    "get_reservations", "get_volumes", "get_masters", "get_demands",
    "get_secrets", "get_policies", "get_network", "get_transfers",
    "get_external_volumes", "query_history", "check_token", "set_transfer",
}


def request_fields():
    text = (ROOT / "proto/agora/session/tool.proto").read_text()
    body = re.search(r"oneof request \{(.*?)\n  \}", text, re.S)[1]
    return {name: int(number) for name, number
            in re.findall(r"^ *[\w.]+ (\w+) = (\d+);", body, re.M)}


ROWS = request_fields()


class ProjectRoutesTest(ProjectsBase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.balancer = cls.cluster.reserve()
        cls.enterClassContext(cls.cluster.serving(cls.balancer))
        cls.cluster.start(
            "discovery", "discovery", f"--services=https://{cls.root}",
            f"--master={cls.cluster.master_list}", f"--listen={cls.balancer}",
            f"--work-dir={cls.cluster.directory}/discovery")
        cls.fill(cls.victim, "victim")
        cls.fill(cls.tokens["team"], "victim")
        cls.put(cls.shop, cls.app("/shop/of-root", portDefinitions=[{}]))
        cls.put(cls.of_team, cls.app("/shop/of-team", portDefinitions=[{}]))
        marathon(cls.root, "POST",
                 "/v2/eventSubscriptions?callbackUrl=http://127.0.0.1:1/victim")
        cls.agent_id = cls.cluster.get("/slaves")["slaves"][0]["id"]
        cls.runs = {
            one["id"]: (framework["id"], one["container"], one["directory"])
            for framework in cls.cluster.get("/state", "agent1")["frameworks"]
            for one in framework["executors"]}
        cls.task = cls.task_of("/victim/app")["id"]
        cls.before = cls.state()

    @classmethod
    def fill(cls, token, group):
        cls.agora("secret", "set", f"{group}/key", stdin="x", token=token)
        port = {"portDefinitions": [{}], "env": {"A": "victim-value"}}
        cls.put(token, [
            {"kind": "volume", "id": f"/{group}/data", "size": 10},
            cls.app(f"/{group}/app", "echo victim-value", **port),
            cls.app(f"/{group}/gone", instances=0),
            cls.app(f"/{group}/user", instances=0, container={"volumes": [
                {"shared": f"/{group}/data", "containerPath": "/d"}]}),
            {"kind": "pod", "id": f"/{group}/pod", "scaling": {"instances": 0},
             "containers": [{"name": "c", "image": {"id": cls.image}}]},
            {"kind": "job", **cls.job(f"/{group}/job", schedule="0 0 1 1 *")},
        ], "apply", "-", "--wait")
        cls.agora("app", "destroy", f"/{group}/gone", token=token)
        cls.agora("job", "run", f"/{group}/job", "--wait", token=token)
        # Its deployment stays, and so does its demand.
        cls.put(token, cls.app(f"/{group}/huge", cpus=99), "app", "deploy", "-")
        if token == cls.victim:
            marathon(cls.root, "POST", "/v1/jobs", {"id": "victim.m", "run": {
                "cmd": "true", "disk": 0, **TASK}})
            marathon(cls.root, "POST", "/v1/scheduler/iso8601", {
                "name": "victim", "command": "true", "schedule": "R0//PT1H"})

    @classmethod
    def state(cls):
        """What the administrator sees of everything."""
        def read(path):
            return json.loads(request(cls.root, path).data)

        return [
            *(read(f"{tenant}/agora/{site}") for site in ("site", "job-site")
              for tenant in ("", "/tenants/team")),
            [one["resource"] for one in cls.listed("volumes")["volumes"]],
            cls.agora("secret", "list"),
            cls.listed("token", "list"),
            [one["id"] for one in read("/v2/deployments")],
            [one["id"] for one in read("/agora/runs")["runs"]],
            read("/v2/eventSubscriptions"), read("/agora/deleted"),
            sorted(one["task_id"]["value"]
                   for one in cls.listed("tasks")["tasks"]),
        ]

    def tearDown(self):
        self.assertEqual(self.state(), self.before)

    def callers(self):
        """Each token, with the words that it must not learn."""
        return [(self.shop, "victim|team"), (self.of_team, "victim|of-root")]

    def assertHidden(self, secrets, status, text):
        # A refusal may repeat the request.
        self.assertNotRegex(text, secrets if status < 400 else "victim-value")

    def routes(self, server, prefix=""):
        lines = request(server, prefix + "/help").data.decode().splitlines()
        return [line.replace("* /", "GET /").split()[:2] for line in lines]

    def test_every_route_of_the_schedulers(self):
        app = self.app("/victim/app")
        bodies = [
            app, [app], {"ids": [self.task]}, {"job": "/victim/job"},
            {"id": "/", "apps": [], "groups": []}, {"suspended": True},
            {"id": "victim.m", "run": {"cmd": "x", "disk": 0, **TASK}},
            {"name": "victim", "command": "x", "schedule": "R//PT1H"},
            {"Id": "/victim/app", "Acl": "path_beg /"},
            {"samples": [{"volumes": ["/victim/data"]}]},
            *({"tenant": tenant, "objects": [
                {"kind": kind, "id": f"/victim/{kind}", "delete": True}]}
              for tenant in ("", "/team", "team") for kind in ("app", "job")),
        ]
        for (token, secrets), prefix in zip(self.callers(),
                                            ["", "/tenants/team"]):
            def first(path, *keys):
                found = json.loads(request(self.root, prefix + path).data)
                return (found[keys[0]] if keys else found)[0]["id"]

            names = {
                "+": ["victim/app", "victim/pod", "victim/job", "victim/*"],
                "*": ["victim", ""],
                "?": ["victim.m", "victim", first("/v2/deployments"),
                      first("/agora/runs", "runs")]}
            routes = self.routes(self.root, prefix)
            self.assertGreater(len(routes), 150)
            for method, pattern in routes:
                mark = re.search(r"[+*?]|$", pattern)[0]
                for name in names.get(mark, [""]):
                    path = prefix + re.sub(r"[+*?]", name, pattern)
                    path = path.replace("/::", "::")
                    for body in [None] if method == "GET" else bodies:
                        status, text = self.http(
                            self.root, method,
                            path + "?force=true" * (method != "GET"),
                            token, body)
                        with self.subTest(method=method, path=path, body=body):
                            self.assertHidden(secrets, status, text)
                            self.assertLess(status, 500, text)
                            if name:
                                self.assertGreaterEqual(status, 400, text)
        self.assertEqual(self.http(self.root, "GET", "/tenants/team/v2/apps",
                                   self.shop)[0], 403)
        self.assertEqual(
            self.http(self.root, "GET", "/v2/apps", self.of_team)[0], 403)

    def test_lists_have_the_project(self):
        framework = self.runs[self.task][0]
        for server, path in [
            (self.root, "/v2/apps"), (self.root, "/v2/tasks"),
            (self.root, "/agora/site"), (self.root, "/agora/health"),
            (self.root, "/agora/events"), (self.root, "/agora/endpoints"),
            (self.master, "/agora/tasks"), (self.master, "/agora/history"),
            (self.master, "/agora/history/usage?by=app"),
            (self.master, f"/agora/services/{framework}/v2/apps"),
            (self.master, "/services/v2/apps"),
            (self.master, "/agora/v1/tasks"),
            (self.master, f"/agora/agent/{self.agent_id}/containers"),
        ]:
            status, text = self.http(server, "GET", path, self.viewer)
            self.assertIn("of-root", text, (path, status))
            self.assertNotRegex(text, "victim|team")

    def test_a_stream_has_only_the_projects_events(self):
        link, headers = connect(self.root, {**JSON, **bearer(self.shop)})
        self.addCleanup(link.close)
        link.request("GET", "/v2/events", None, headers)
        stream = link.getresponse()
        for name in "victim", "shop":
            self.put(None, self.app(f"/{name}/brief", instances=0))
        while b"/shop/brief" not in (line := stream.readline()):
            self.assertNotIn(b"victim", line)
        for name in "victim", "shop":
            self.agora("app", "destroy", f"/{name}/brief", "--wait")
        type(self).before = self.state()

    def test_every_route_of_masters_agents_and_balancers(self):
        framework, container, sandbox = self.runs[self.task]
        queries = ["", "?" + urllib.parse.urlencode({
            "path": sandbox + "/stdout", "offset": 0, "container": container,
            "port": self.task_of("/victim/app")["ports"][0]}),
            f"?framework_id={framework}", f"?task_id={self.task}",
            "/tasks?at=now", "/usage?by=app", "?usage=true"]
        logs = {"tasks": [{"framework_id": framework, "task_id": self.task}]}
        for token, secrets in self.callers():
            for node in self.master, self.agent:
                routes = request(node, "/help").data.decode().split()[1:]
                self.assertGreater(len(routes), 15)
                for route in set(routes) - {"/ui", "/agora/v1/openapi.json"}:
                    for path, body in [(route + query, None)
                                       for query in queries] + [
                            (route + queries[1], logs)]:
                        with self.subTest(path):
                            self.assertHidden(secrets, *self.http(
                                node, "POST" if body else "GET", path, token,
                                body))
            eventually(lambda: b"victim" in request(
                self.balancer, "/catalog").data)
            for method, pattern in self.routes(self.balancer):
                path = pattern.replace("*", "services/victim/app")
                status, text = self.http(self.balancer, method, path, token)
                self.assertIn(status, (403, 404, 405), (path, text))
        # It keeps no access log, but says so only of the caller's own apps.
        self.assertEqual(self.http(
            self.balancer, "GET", "/requests/services/shop/of-root",
            self.shop)[0], 409)
        for path in ("status", "frameworks", "agents", "demands", "roles",
                     "reservations", "changed-secrets", "usage", "doctor",
                     "app-doctor", "network",
                     f"explain?framework_id={framework}"):
            status, text = self.http(self.master, "GET", f"/agora/{path}",
                                     self.viewer)
            self.assertEqual(status, 200, (path, text))

    def test_every_route_of_the_clusters_api(self):
        known = {"agent_id": self.agent_id, "task_id": self.task, "number": "1",
                 "framework_id": self.runs[self.task][0], "role": "services"}
        document = self.cluster.get("/agora/v1/openapi.json")["paths"]
        self.assertGreater(len(document), 50)
        for token, secrets in self.callers():
            changes = set()
            for pattern, methods in document.items():
                path = re.sub("{(.*?)}", lambda found: known.get(
                    found[1], "victim/key"), pattern)
                for verb, operation in methods.items():
                    method = verb.upper()
                    status, text = self.http(
                        self.master, method, path, token,
                        {} if "requestBody" in operation else None)
                    with self.subTest(method=method, path=path):
                        self.assertHidden(secrets, status, text)
                        self.assertLess(status, 500, text)
                    if status == 200 and method != "GET":
                        changes.add(path.removeprefix("/agora/v1/"))
            self.assertEqual(changes, {"tickets", "advice"})
            for volume in "/victim/data", "victim_data":
                self.assertIn(self.http(self.master, "POST", "/agora/v1/moves",
                                        token, {"volume": volume})[0],
                              (400, 403, 404))

    def test_every_call_of_masters_and_agents(self):
        for token, secrets in self.callers():
            for node, name in (self.master, "master"), (self.agent, "agent"):
                for kind in call_types(name):
                    status, text = self.http(node, "POST", "/api/v1", token,
                                             {"type": kind})
                    self.assertHidden(secrets, status, text)
                    self.assertEqual(status < 400, kind in (
                        "GET_HEALTH", "GET_VERSION", "GET_CONTAINERS"), kind)

    def test_enters_only_its_own_containers(self):
        """The tenant's /shop is not the root's, and nor is its scheduler."""
        for task, (_, container, sandbox) in self.runs.items():
            call = {"type": "LAUNCH_NESTED_CONTAINER_SESSION",
                    "launch_nested_container_session": {
                        "container_id": {"value": "probe",
                                         "parent": {"value": container}},
                        "command": {"value": "true"}}}
            for token, own in (self.shop, "of-root"), (self.of_team, "of-team"):
                expected = 200 if own in task else 403
                for request_of in [
                    (self.master, "POST", f"/agora/exec/{self.agent_id}", token,
                     call),
                    (self.agent, "GET", f"/files/browse?path={sandbox}", token),
                ]:
                    status, text = self.http(*request_of)
                    self.assertEqual(status, expected, (task, text))

    def test_every_request_of_the_operators_table(self):
        self.assertGreater(len(ROWS), 70)
        framework, _, _ = self.runs[self.task]
        task = field(1, field(1, framework)) + field(2, field(1, self.task))
        for token, secrets in self.callers():
            answered = set()
            for name, number in ROWS.items():
                answer = self.row(token, field(number))
                self.assertNotRegex(answer, secrets, name)
                if "permission_denied" not in answer:
                    answered.add(name)
                self.assertNotRegex(self.row(token, field(number), "agent1"),
                                    secrets, name)
            self.assertEqual(answered, OPEN_ROWS)
            for role in "services", "team":
                for refused in [
                    field(ROWS["kill_task"], task),
                    field(ROWS["set_secret"], field(1, role),
                          field(2, "victim/key"), field(3, "changed")),
                    field(ROWS["set_transfer"], field(
                        1, field(1, role), field(2, "victim_data"))),
                ]:
                    self.assertIn("permission_denied", self.row(token, refused))
            self.assertIn("permission_denied", self.row(
                token, field(ROWS["read_file"], task, field(3, "stdout")),
                "agent1"))
            self.assertFails(
                "only for the project", "apply", "-", token=token,
                stdin="{kind: volume, id: /victim/new, size: 10}")
        self.assertFails("only for the project", "secret", "set", "shop/key",
                         "--role", "team", token=self.shop, stdin="v")

    def test_masters_vouch_only_to_nodes_that_know_projects(self):
        def check(token, *more):
            return self.row(self.cluster.token, field(
                ROWS["check_token"], field(1, token), *more))

        ticket = re.search(r"[\w.-]{60,}", self.row(
            self.shop, field(ROWS["check_token"], field(2, ""))))[0]
        for token in self.shop, ticket[ticket.index("agora"):]:
            self.assertIn("takes no token of a project", check(token))
            self.assertIn("/shop", check(token, b"\x20\x01"))
        # A discovery without a token of its own asks the scheduler.
        self.assertEqual(
            self.http(self.root, "GET", "/agora/whoami", self.shop)[0], 403)
