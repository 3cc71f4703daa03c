# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Deploys marked values, and searches all that a viewer can read for them.

The routes come from the product, so a new one is searched as it appears.
"""

import base64
import json
import pathlib
import re
import urllib.parse

from client import JSON, Scheduler, Stream, scalars
from cluster import connect, eventually, request
from project_routes_test import ROWS
from projects import TASK, ProjectsBase, field
from searches import EMBEDS, call_types, marks_in, readable_paths
from secure import bearer, marathon

COMPOSE = """
services:
  web:
    image: IMAGE
    network_mode: none
    init: true
    entrypoint: [env, "A=${MARK}entrypoint"]
    command: [sh, -c, ": ${MARK}command; echo started; exec sleep 900"]
    env_file: .env
    environment: {URL: "postgres://shop:${MARK}environment@db"}
    labels: {backup.password: "${MARK}label"}
    healthcheck: {test: ": ${MARK}check", interval: 1s}
    configs: [conf]
    x-agora: {minReadySeconds: 0}
  report:
    image: IMAGE
    network_mode: none
    command: [sh, -c, ": ${MARK}job"]
    env_file: .env
    x-agora: {schedule: "0 0 1 1 *"}
configs: {conf: {content: "password ${MARK}config"}}
"""


class ViewerTest(ProjectsBase):
    maxDiff = None
    tenants = {}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.operator = cls.create_token("--level", "operator")
        cls.viewers = [cls.create_token("--level", "viewer"), cls.viewer]
        cls.streams = {token: cls.subscribe(token)
                       for token in (cls.operator, cls.viewers[0])}
        cls.deploy_project()
        cls.deploy_foreign_forms()
        cls.deploy_failures()
        cls.launch_executor()
        cls.agent_id = cls.cluster.get("/slaves")["slaves"][0]["id"]
        cls.task = cls.task_of("/shop/web")["id"]
        [(cls.framework, cls.sandbox)] = [
            (framework["id"], executor["directory"])
            for framework in cls.cluster.get("/state", "agent1")["frameworks"]
            for executor in framework["executors"]
            if executor["id"] == cls.task]

    @classmethod
    def subscribe(cls, token):
        streams = []
        for server, path in [(cls.root, "/v2/events?embed=agora"),
                             (cls.root, "/agora/job-events?embed=agora"),
                             (cls.master, "/services/v2/events")]:
            eventually(lambda: request(cls.root, "/agora/jobs").status == 200)
            link, headers = connect(
                server, {"Accept": "text/event-stream", **bearer(token)})
            cls.addClassCleanup(link.close)
            link.request("GET", path, None, headers)
            streams.append(link.getresponse())
        events = Stream(cls.master, "/api/v1", {"type": "SUBSCRIBE"},
                        bearer(token))
        cls.addClassCleanup(events.close)
        return [*streams, events.response]

    @classmethod
    def deploy_project(cls):
        folder = cls.cluster.directory
        (folder / ".env").write_text("MARK=hush-\nPASSWORD=hush-file\n")
        compose = folder / "compose.yaml"
        compose.write_text(COMPOSE.replace("IMAGE", cls.image))
        cls.agora("up", "-f", compose, "-p", "shop", "--wait")
        cls.agora("job", "run", "/shop/report", "--wait")
        for version in "old", "new":
            cls.put(None, cls.app(
                "/shop/idle", instances=0, env={"A": f"hush-{version}"},
                labels={"team": "public-label"}, fetch=[{"uri": (
                    "http://ann:hush-fetch@127.0.0.1:1/a")}],
                files=[{"path": "f", "content": "hush-content"}],
                before=[{"cmd": ": hush-before"}],
                init=[{"cmd": ": hush-init"}]))
        cls.put(None, cls.app("/shop/gone", ": hush-deleted", instances=0))
        cls.agora("app", "destroy", "/shop/gone")
        # Its deployment stays, and so does its place in the queue.
        cls.put(None, cls.app("/shop/huge", ": hush-queued", cpus=99),
                "app", "deploy", "-")
        cls.put(None, cls.job("/shop/step", 'echo "B=$A" >$AGORA_JOB_OUTPUT',
                              parameters={"A": "hush-default"}, outputs=["B"]),
                "job", "deploy", "-")
        cls.agora("job", "run", "/shop/step", "--param", "A=hush-parameter",
                  "--wait")

    @classmethod
    def deploy_foreign_forms(cls):
        for path, body in {
            "/v2/pods": {
                "id": "/shop/pod", "scaling": {"instances": 0},
                "environment": {"A": "hush-pod"}, "containers": [{
                    "name": "c", "resources": TASK,
                    "exec": {"command": {"shell": ": hush-shell"}}}]},
            "/v1/jobs": {"id": "shop.m", "run": {
                "cmd": ": hush-metronome", "env": {"A": "hush-metronome"},
                "disk": 0, **TASK}},
            "/v1/scheduler/iso8601": {
                "name": "nightly", "command": ": hush-chronos",
                "schedule": "R0//PT1H", "environmentVariables": [
                    {"name": "A", "value": "hush-chronos"}]},
            "/v2/eventSubscriptions?callbackUrl=http://127.0.0.1:1/"
            "hush-callback": {},
        }.items():
            answer = marathon(cls.root, "POST", path, body or None)
            assert answer.status < 300, (path, answer.data)

    @classmethod
    def deploy_failures(cls):
        """The reason of a failure must not quote what has failed."""
        closed = cls.cluster.reserve()
        for name, keys in {
            "fetch": {"fetch": [
                {"uri": f"http://ann:hush-login@{closed}/a?key=hush-query"}]},
            "init": {"init": [{"cmd": "false hush-step"}]},
            "before": {"before": [{"cmd": "false hush-release"}]},
            "check": {"healthChecks": [{
                "protocol": "COMMAND", "command": {"value": "false hush-probe"},
                "gracePeriodSeconds": 0, "delaySeconds": 0,
                "maxConsecutiveFailures": 1}]},
        }.items():
            app = cls.app(f"/shop/bad-{name}", backoffSeconds=300, **keys)
            cls.put(None, app, "app", "deploy", "-")
        eventually(lambda: sum(
            "bad-" in task["id"] and task["state"] in (
                "TASK_FAILED", "TASK_KILLED")
            for task in cls.cluster.get("/tasks")["tasks"]) >= 4)

    @classmethod
    def launch_executor(cls):
        scheduler = Scheduler(cls.master, bearer(cls.operator))
        cls.addClassCleanup(scheduler.close)
        scheduler.launch("custom", executor={
            "executor_id": {"value": "custom"},
            "resources": scalars(cpus=0.1, mem=32),
            "data": base64.b64encode(b"hush-data and more").decode(),
            "command": {"value": ": hush-executor; exec sleep 900"}})
        eventually(lambda: b"hush-executor" in request(
            cls.agent, "/api/v1", '{"type": "GET_EXECUTORS"}', JSON).data)

    def assertOnlyOperatorsRead(self, marks, answers):
        """`answers(token)` yields what was asked for, and the text."""
        found = set().union(
            *(marks_in(text) for _, text in answers(self.operator)))
        self.assertLessEqual(set(marks.split()), found)
        for token in self.viewers:
            leaks = {asked: marks_in(text) for asked, text in answers(token)}
            self.assertEqual(
                {asked: marks for asked, marks in leaks.items() if marks}, {})

    def scheduler_paths(self):
        def read(path):
            return json.loads(request(self.root, path).data)

        names = {
            "+": [f"shop/{name}" for name in (
                "web idle huge pod report step bad-fetch bad-init bad-before "
                "bad-check *").split()],
            "*": ["shop", ""],
            "?": ["shop", "shop.m", "nightly", "1",
                  *read("/v2/apps/shop/idle/versions")["versions"],
                  *(deployment["id"] for deployment in read("/v2/deployments")),
                  *(run["id"] for run in read("/agora/runs")["runs"])]}
        table = request(self.root, "/help").data.decode()
        self.assertGreater(table.count("GET "), 70)
        return readable_paths(table, names)

    def test_every_route_of_the_schedulers(self):
        # Most pairs of a route and a name are of different kinds.
        paths = [path for path in self.scheduler_paths() if self.http(
            self.root, "GET", path, self.operator)[0] < 400]

        def answers(token):
            for path in paths:
                for target in path, f"{path}?{EMBEDS}":
                    yield target, self.http(self.root, "GET", target, token)[1]

        self.assertOnlyOperatorsRead(
            "entrypoint command file environment label check config job old "
            "new fetch content before init queued default parameter pod shell "
            "metronome chronos callback", answers)

    def test_every_route_of_masters_and_agents(self):
        known = {"agent_id": self.agent_id, "task_id": self.task,
                 "framework_id": self.framework}
        described = self.cluster.get("/agora/v1/openapi.json")["paths"]
        targets = {(self.master, re.sub(
            "{(.*?)}", lambda found: known.get(found[1], "shop"), pattern))
            for pattern, methods in described.items() if "get" in methods}
        for node in self.master, self.agent:
            routes = request(node, "/help").data.decode().split()[1:]
            targets |= {(node, route) for route in routes}
        targets |= {(self.master, path) for path in (
            "/services/v2/apps", f"/agora/services/{self.framework}/v2/apps",
            f"/agora/agent/{self.agent_id}/containers",
            "/agora/history/tasks?at=now")}
        # These are large, and the same in every cluster.
        targets -= {(self.master, "/ui"),
                    (self.master, "/agora/v1/openapi.json")}
        queries = ["", "?with_info=true&ended=true",
                   "?" + urllib.parse.urlencode(known)]

        def answers(token):
            for node, path in targets:
                for query in queries[:1] if "?" in path else queries:
                    yield path + query, self.http(
                        node, "GET", path + query, token)[1]
            for node, name in (self.master, "master"), (self.agent, "agent"):
                for kind in call_types(name):
                    if kind.startswith("GET_"):
                        yield f"{name} {kind}", self.http(
                            node, "POST", "/api/v1", token, {"type": kind})[1]

        self.assertOnlyOperatorsRead(
            "command file label check config job executor data", answers)

    def test_every_request_of_the_tool(self):
        # Tasks come with their TaskInfo, also those that have ended.
        contents = {"get_tasks": b"\x28\x01\x38\x01"}

        def answers(token):
            for name, number in ROWS.items():
                for node in "master1", "agent1":
                    if name.startswith(("get_", "query_")):
                        yield f"{node} {name}", self.row(
                            token, field(number, contents.get(name, b"")), node)

        self.assertOnlyOperatorsRead("command file config job", answers)

    def test_every_stream(self):
        self.put(None, self.job("/shop/last"), "job", "deploy", "-")
        self.agora("job", "run", "/shop/last", "--wait")
        self.put(None, self.app("/shop/last-app", instances=0))

        def answers(token):
            for number, stream in enumerate(self.streams.get(token, ())):
                text = ""
                while not re.search("shop.last", text):
                    text += (line := stream.readline()).decode()
                    self.assertTrue(line, text)
                yield number, text

        self.assertOnlyOperatorsRead("command file label check", answers)

    def test_a_sandbox_shows_only_the_output(self):
        def read(name, token):
            return self.http(
                self.agent, "GET",
                f"/files/read?offset=0&path={self.sandbox}/{name}", token)

        files = [path.relative_to(self.sandbox)
                 for path in pathlib.Path(self.sandbox).rglob("*")]
        self.assertOnlyOperatorsRead("config", lambda token: (
            (name, read(name, token)[1]) for name in files))
        for token in self.viewers:
            self.assertIn("started", read("stdout", token)[1])

    def test_a_viewer_sees_names_and_cannot_search_for_values(self):
        viewer = self.viewers[0]
        app = self.listed("app", "show", "/shop/idle", token=viewer)["app"]
        self.assertEqual(
            (app["env"], app["labels"], app["files"][0]["path"]),
            ({"A": "(hidden)"}, {"team": "public-label"}, "f"))
        for path in ("/v2/apps?cmd=hush-queued",
                     "/v1/scheduler/jobs/search?any=hush-chronos"):
            for token, finds in (self.operator, True), (viewer, False):
                _, text = self.http(self.root, "GET", path, token)
                self.assertEqual(bool(re.search("huge|nightly", text)), finds)
        for label, token, finds in (
                ("backup.password==hush-label", self.operator, True),
                ("backup.password==hush-label", viewer, False),
                ("team==public-label", viewer, True)):
            _, text = self.http(
                self.root, "GET", f"/v2/apps?label={label}", token)
            self.assertEqual(bool(json.loads(text)["apps"]), finds, label)

    def test_what_a_viewer_has_read_replaces_no_value(self):
        viewer, path = self.viewers[0], "/agora/definitions/shop/idle"
        text = json.loads(self.http(self.root, "GET", path, viewer)[1])["yaml"]
        self.assertIn("public-label", text)
        self.assertFails("with an operator's token", "app", "deploy", "-",
                         stdin=text)
        self.assertIn(b"hush-new", request(self.root, path).data)
        self.assertFails("with an operator's token", "export", "--out",
                         self.cluster.directory / "site", token=viewer)
