# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Tries every route and call as a stranger, another tenant and a viewer.

The lists come from the product: a new route or call is tried as it appears,
and fails here unless it is refused or reveals nothing.
"""

import contextlib
import json
import re
import shutil
import urllib.parse

from client import JSON, Scheduler, Stream, post, scalars
from cluster import BIN, eventually, request
from searches import call_types
from secure import SecureTest, bearer, marathon

# It is in the names of all that the tenant "victim" has.
CANARY = "victim"
OPEN_ROUTES = {"/health", "/ping", "/ui", "/agora/sso", "/agora/v1/ca"} | {
    f"/agora/sso/{step}" for step in ("provider", "device", "redeem", "login")
}


def listed_routes(server):
    """The method and a path of each route in a server's table."""
    lines = request(server, "/help").data.decode().splitlines()
    return [
        (method.replace("*", "GET"), re.sub(r"[+*?]", "app", pattern))
        for method, pattern, _action, _permission in map(str.split, lines)
    ]


def reads(kind):
    return kind.startswith(("GET_", "WAIT_")) or kind in (
        "SUBSCRIBE",
        "LIST_FILES",
        "READ_FILE",
        "ATTACH_CONTAINER_OUTPUT",
    )


class RoutesTest(SecureTest):
    shape = {"resources": "cpus:8;mem:4096;disk:1024"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The tenants' user may not reach the build directory.
        program = shutil.copy(BIN / "agorad", cls.cluster.directory)
        cls.root = cls.cluster.start_services(
            "--root", "--tenant-program", program
        )
        for tenant in CANARY, "other":
            cls.agora("tenant", "create", tenant)
        cls.owner = cls.create_token("--tenant", CANARY)
        cls.other = cls.create_token("--tenant", "other")
        cls.viewer = cls.create_token("--tenant", CANARY, "--level", "viewer")
        cls.agent_id = cls.cluster.get("/slaves")["slaves"][0]["id"]
        cls.agora("reserve", cls.agent_id, "--role", CANARY, "disk:20")
        cls.agora(
            "volume",
            "create",
            cls.agent_id,
            "victim-data",
            "--role",
            CANARY,
            "--size",
            "10",
        )
        cls.agora("secret", "set", "victim-key", token=cls.owner, stdin="x")
        eventually(
            lambda: cls.tool("app", "list", token=cls.owner).returncode == 0
        )
        cls.agora(
            "app",
            "deploy",
            "-",
            "--wait",
            token=cls.owner,
            stdin='{"id": "/victim-app", "cpus": 0.1, "mem": 32,'
            '"cmd": "echo victim output; exec sleep 600"}',
        )
        [framework] = [
            one
            for one in cls.cluster.get("/state", "agent1")["frameworks"]
            if one["name"] == CANARY
        ]
        [executor] = framework["executors"]
        cls.framework_id = framework["id"]
        cls.task_id = executor["id"]
        cls.container = executor["container"]
        cls.sandbox = executor["directory"]

    def tearDown(self):
        self.assertIn(self.task_id, self.agora("tasks", "--state", "running"))

    def ask(self, node, path, token, body=None, method=None):
        return request(node, path, body, {**JSON, **bearer(token)}, method)

    def assertRevealsNothing(self, response):
        self.assertNotIn(
            CANARY, response.data.decode().replace(self.sandbox, "")
        )

    def test_every_route_of_masters_and_agents(self):
        query = "?" + urllib.parse.urlencode(
            {"path": self.sandbox + "/stdout", "offset": 0}
        )
        for node in self.master, self.agent:
            routes = request(node, "/help").data.decode().split()[1:]
            self.assertGreater(len(routes), 15)
            for route in set(routes) - OPEN_ROUTES:
                path = route + (query if "/files/" in route else "")
                with self.subTest(route):
                    self.assertIn(
                        self.ask(node, path, None).status,
                        (401, 405) if "executor" in route else (401,),
                    )
                    # The document has the victims of a preemption.
                    if not route.endswith("openapi.json"):
                        self.assertRevealsNothing(
                            self.ask(node, path, self.other))
        for path in "/state", "/tasks", "/roles", "/slaves", "/frameworks":
            self.assertIn(
                CANARY.encode(), self.ask(self.master, path, self.viewer).data
            )
        self.assertIn(
            b"victim output",
            self.ask(self.agent, "/files/read" + query, self.viewer).data,
        )

    def test_ended_tasks_and_role_metrics_are_only_their_tenants(self):
        self.agora("--tenant", CANARY, "run", "--", "true", token=self.owner)

        def get(node, path, token):
            return json.loads(self.ask(node, path, token).data)

        eventually(
            lambda: get(self.agent, "/state", self.viewer)[
                "completed_frameworks"
            ]
        )
        self.assertRevealsNothing(self.ask(self.agent, "/state", self.other))
        metrics = get(self.master, "/metrics/snapshot", self.other)
        metrics |= get(self.agent, "/metrics/snapshot", self.other)
        self.assertIn("allocator/mesos/roles/other/shares/dominant", metrics)
        self.assertRegex(" ".join(metrics), "master/frameworks/other/")
        self.assertNotRegex(
            " ".join(metrics), f"{CANARY}|messages_|slave/tasks_finished"
        )

    def contents(self):
        """For each call that has any: what would hit the victim."""
        agent = {"agent_id": {"value": self.agent_id}}
        disk = {
            **scalars(disk=1)[0],
            "reservations": [{"type": "DYNAMIC", "role": CANARY}],
        }
        volume = {
            **disk,
            "disk": {
                "persistence": {"id": "v"},
                "volume": {"container_path": "v", "mode": "RW"},
            },
        }
        machines = {"machines": [{"hostname": "127.0.0.1"}]}
        own = {"container_id": {"value": self.container}}
        nested = {"container_id": {"value": "n", "parent": own["container_id"]}}
        launch = {**nested, "command": {"value": "true"}}
        return {
            "SET_LOGGING_LEVEL": {"level": 1, "duration": {"nanoseconds": 1}},
            "LIST_FILES": {"path": self.sandbox},
            "READ_FILE": {"path": self.sandbox + "/stdout", "offset": 0},
            "UPDATE_WEIGHTS": {"weight_infos": [{"role": CANARY, "weight": 2}]},
            "RESERVE_RESOURCES": {**agent, "resources": [disk]},
            "UNRESERVE_RESOURCES": {**agent, "resources": [disk]},
            "CREATE_VOLUMES": {**agent, "volumes": [volume]},
            "DESTROY_VOLUMES": {**agent, "volumes": [volume]},
            "GROW_VOLUME": {**agent, "volume": volume, "addition": disk},
            "SHRINK_VOLUME": {
                **agent,
                "volume": volume,
                "subtract": {"value": 0.5},
            },
            "UPDATE_MAINTENANCE_SCHEDULE": {"schedule": {}},
            "START_MAINTENANCE": machines,
            "STOP_MAINTENANCE": machines,
            "DRAIN_AGENT": agent,
            "DEACTIVATE_AGENT": agent,
            "REACTIVATE_AGENT": agent,
            "MARK_AGENT_GONE": agent,
            "UPDATE_QUOTA": {"quota_configs": [{"role": CANARY}]},
            "SET_QUOTA": {
                "quota_request": {"role": CANARY, "guarantee": scalars(cpus=1)}
            },
            "REMOVE_QUOTA": {"role": CANARY},
            "TEARDOWN": {"framework_id": {"value": self.framework_id}},
            "LAUNCH_NESTED_CONTAINER": launch,
            "LAUNCH_CONTAINER": launch,
            "LAUNCH_NESTED_CONTAINER_SESSION": launch,
            "WAIT_NESTED_CONTAINER": own,
            "WAIT_CONTAINER": own,
            "KILL_NESTED_CONTAINER": nested,
            "KILL_CONTAINER": nested,
            "REMOVE_NESTED_CONTAINER": nested,
            "REMOVE_CONTAINER": nested,
            "ATTACH_CONTAINER_OUTPUT": own,
            "ATTACH_CONTAINER_INPUT": {"type": "CONTAINER_ID", **own},
        }

    def test_every_operator_call(self):
        contents = self.contents()
        for node, name in (self.master, "master"), (self.agent, "agent"):
            for kind in set(call_types(name)) - {"SUBSCRIBE"}:
                with self.subTest(node=name, call=kind):
                    self.try_call(node, kind, contents.get(kind))

    def try_call(self, node, kind, content):
        body = json.dumps({"type": kind, kind.lower(): content})
        self.assertEqual(self.ask(node, "/api/v1", None, body).status, 401)
        response = self.ask(node, "/api/v1", self.other, body)
        if content is None and reads(kind):
            return self.assertRevealsNothing(response)
        # These are not implemented, or not on this node, or not in this form.
        harmless = {
            "LIST_FILES": 404 * (node == self.master),
            "READ_FILE": 404 * (node == self.master),
            "ATTACH_CONTAINER_INPUT": 415,
            "SET_QUOTA": 400,
            "REMOVE_QUOTA": 400,
        }
        self.assertIn(
            response.status, (403, 501, harmless.get(kind)), response.data
        )
        if not reads(kind):
            self.assertEqual(
                self.ask(node, "/api/v1", self.viewer, body).status, 403
            )

    def test_every_route_of_the_service_framework(self):
        routes = listed_routes(self.root)
        self.assertGreater(len(routes), 70)
        self.assertIn(("POST", "/agora/runs/app/kill"), routes)
        tenant = re.search(
            r"https://(\S+?)\"",
            json.dumps(
                [
                    one
                    for one in self.cluster.get("/frameworks")["frameworks"]
                    if one["name"] == CANARY
                ]
            ),
        )[1]
        self.enterContext(self.cluster.serving(tenant))
        for method, path in routes:
            if path in OPEN_ROUTES:
                continue
            with self.subTest(method=method, path=path):
                for_other = 200 if path == "/agora/whoami" else 403
                strangers = [(None, 401), (self.other, for_other)]
                if method != "GET":
                    strangers.append((self.viewer, 403))
                asked, nodes = path, (self.root, tenant)
                if path.startswith("/tenants"):
                    one = "/app" if method == "DELETE" else ""
                    asked, nodes = f"/tenants/victim/v2/apps{one}", (self.root,)
                for token, status in strangers:
                    for node in nodes:
                        self.assertEqual(
                            self.ask(node, asked, token, None, method).status,
                            status,
                        )

    def test_every_route_of_discovery(self):
        address = self.cluster.reserve()
        self.enterContext(self.cluster.serving(address))
        self.cluster.start(
            "discovery",
            "discovery",
            f"--services=https://{self.root}",
            f"--master={self.cluster.master_list}",
            f"--listen={address}",
            f"--work-dir={self.cluster.directory}/discovery",
        )
        self.addCleanup(self.cluster.kill, "discovery")
        eventually(lambda: request(address, "/api/state").status == 200)
        routes = listed_routes(address)
        self.assertGreater(len(routes), 5)
        for method, path in routes:
            if path.startswith("/api/services/"):
                method = "DELETE"
            # A tenant reads its own part of the catalog.
            is_shared = path.startswith(("/catalog/", "/requests/"))
            for_other = 404 if is_shared else 403
            for token, status in (None, 401), (self.other, for_other):
                with self.subTest(path=path, status=status):
                    response = self.ask(address, path, token, None, method)
                    self.assertEqual(response.status, status)

    def test_the_root_relays_for_a_tenant(self):
        self.assertIn(
            b"victim-app",
            self.ask(self.root, "/tenants/victim/v2/apps", self.viewer).data,
        )
        self.assertIn(
            "victim-app",
            self.agora(
                "--tenant",
                CANARY,
                "app",
                "list",
                "--services",
                f"https://{self.root}",
            ),
        )
        record = self.await_audit(
            principal=CANARY, role=CANARY, reporter="scheduler/victim"
        )
        self.assertNotIn("refusal", record)

    def test_a_ticket_is_worth_no_more_than_the_tenant(self):
        ticket = marathon(
            self.root, "GET", "/tenants/other/v2/events"
        ).getheader("Agora-Ticket")
        self.assertIn(
            "admin: operator of other", self.agora("whoami", token=ticket)
        )

    def test_the_tool_shows_a_tenant_its_own_only(self):
        for command in (
            ["tasks", "-a"],
            ["frameworks", "-a"],
            ["roles"],
            ["agents"],
            ["offers"],
            ["reservations"],
            ["volumes"],
            ["status"],
            ["secret", "list"],
            ["top", "--once", "--interval", "100ms"],
        ):
            with self.subTest(command):
                self.assertNotIn(
                    CANARY,
                    self.agora(*command, "--output", "json", token=self.other),
                )
        self.assertEqual(
            {
                record["role"].split("/")[0]
                for record in self.audit(token=self.other)
            },
            {"other"},
        )
        self.assertEqual(
            self.agora("logs", self.task_id, token=self.viewer),
            "victim output\n",
        )
        self.assertEqual(
            self.agora(
                "exec", self.task_id, "--", "echo", "in", token=self.owner
            ),
            "in\n",
        )
        self.await_audit(principal=CANARY, action="exec", target=self.task_id)
        self.assertFails(
            "only as the users of its task policy",
            "exec",
            "-u",
            "root",
            self.task_id,
            "--",
            "id",
            token=self.owner,
        )
        for command in (
            ["exec", self.task_id, "--", "id"],
            ["kill", self.task_id],
            ["state", CANARY],
            ["backup", self.cluster.directory / "backup"],
            ["log", "show"],
            ["token", "list"],
        ):
            self.assertFails(
                "lacks the permission", *command, token=self.viewer
            )

    def test_a_tenant_cannot_take_another_framework(self):
        self.scheduler(self.other, "other").close()
        for info in (
            {"roles": [CANARY]},
            {"roles": ["other", "*"]},
            {},
            {"roles": ["other"], "id": {"value": self.framework_id}},
            {"roles": ["other"], "principal": CANARY},
        ):
            with self.subTest(info), self.assertRaisesRegex(
                AssertionError, "lacks the permission|the token's name"
            ):
                Scheduler(
                    self.master,
                    bearer(self.other),
                    **info,
                    capabilities=[{"type": "MULTI_ROLE"}],
                )
        self.assertFails(
            "lacks the permission",
            "quota",
            "set",
            "other",
            "--limit",
            "cpus:100",
            token=self.other,
        )
        self.agora("weight", "set", "other/batch", "2", token=self.other)

    def test_an_event_stream_has_one_tenant_only(self):
        events = self.enterContext(
            contextlib.closing(
                Stream(
                    self.master,
                    "/api/v1",
                    {"type": "SUBSCRIBE"},
                    bearer(self.other),
                )
            )
        )
        self.agora(
            "run", "--name", "victim-job", "--", "true", token=self.owner
        )
        self.agora("run", "--name", "last", "--", "true", token=self.other)
        seen = []
        while "run last" not in json.dumps(seen):
            seen.append(events.read())
        self.assertNotIn(CANARY, json.dumps(seen))
        self.assertEqual(
            post(
                self.master,
                "/api/v1",
                {"type": "SUBSCRIBE"},
                bearer(self.create_token("--level", "metrics")),
            ).status,
            403,
        )
