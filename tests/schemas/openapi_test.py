# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The OpenAPI document, against the route tables and real answers."""
import json
import re
import unittest
import urllib.parse

import jsonschema

from cluster import Cluster, eventually, request
from documents import ROOT, closed_openapi, document, operations, rewritten

# The APIs of Chronos and Metronome, and the relay that `servers` describes.
# Only the service scheduler may call job-link.
OTHER_ROUTES = re.compile(
    r"/(v0/|v1/|scheduler/|info$|leader$|tenants/|agora/job-link$"
    r"|agora/operators/[^/]+/)")

TASK = {"cmd": "exec sleep 600", "cpus": 0.1, "mem": 32}
APP = {**TASK, "id": "/shop/web", "portDefinitions": [], "minReadySeconds": 0,
       "healthChecks": [{"protocol": "COMMAND", "command": {"value": "true"},
                         "intervalSeconds": 0.1, "delaySeconds": 0}],
       "constraints": [["hostname", "MAX_PER", "9"]],
       "canary": {"steps": [{"percent": 50}]}}
POD = {"id": "/shop/pod", "containers": [{
    "name": "main", "resources": {"cpus": 0.1, "mem": 32},
    "exec": {"command": {"shell": TASK["cmd"]}}}]}
JOB = {**TASK, "id": "/etl/load", "cmd": "exit 3", "array": {"count": 1},
       "schedule": {"cron": "0 0 29 2 *", "catchUp": "all"}}


def query_names(operation):
    return {one["name"] for one in operation["parameters"]
            if one["in"] == "query"}


class DocumentTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.services = cls.enterClassContext(Cluster(agents=0)).start_services()
        cls.operations = operations(document("openapi"))

    def test_has_exactly_the_routes_of_the_tables(self):
        documented = {
            (method, re.sub("{.*?}", "?", path).replace("?::", "?/::"),
             operation["x-permission"])
            for method, path, operation in self.operations}
        served, optional = set(), set()
        for line in request(self.services, "/help").data.decode().splitlines():
            method, pattern, _, needs = line.split()
            if not OTHER_ROUTES.match(pattern):
                served.add((method, re.sub("[+*]", "?", pattern), needs))
                # OpenAPI cannot say that an id may be empty.
                optional.add((method, pattern.replace("/*", ""), needs))
        self.assertEqual(served - documented, set(), "add to routes.yaml")
        self.assertEqual(documented - served - optional, set(), "not served")

    def test_operations_have_different_names(self):
        names = [one["operationId"] for _, _, one in self.operations]
        self.assertCountEqual(names, set(names))

    def test_routes_of_jobs_have_the_parameters_that_they_take(self):
        for method, path, operation in self.operations:
            if operation["tags"][0] in ("jobs", "runs"):
                answer = request(self.services, path + "?x", method=method)
                listed = json.loads(answer.data)["message"].split(" takes ")[1]
                self.assertEqual(", ".join(sorted(query_names(operation)))
                                 or "none",
                                 ", ".join(sorted(listed.split(", "))), path)

    def test_a_flag_that_is_neither_true_nor_false_is_refused(self):
        for method, path, operation in self.operations:
            for one in operation["parameters"]:
                if one["schema"]["type"] == "boolean":
                    answer = request(self.services, f"{path}?{one['name']}=yes",
                                     '{"objects": []}', method=method)
                    self.assertIn(f"{one['name']} must be true or false",
                                  answer.data.decode(), (method, path))

    def test_has_every_parameter_that_a_handler_of_services_reads(self):
        sources = (ROOT / "actors/frameworks/service/api").rglob("*.cpp")
        read = {name for path in sources for name in re.findall(
            r'\b(?:flag|parameter)\("(\w+)"', path.read_text())}
        documented = set().union(*(query_names(one[2])
                                   for one in self.operations))
        refused = {"backup", "restore"}
        self.assertEqual(read - documented, refused)


class AnswerTest(unittest.TestCase):
    """Only a cluster with an agent shows tasks, canaries and attempts."""

    def setUp(self):
        cluster = self.enterContext(Cluster())
        self.services = cluster.start_services("--root")
        self.openapi = rewritten(closed_openapi(), lambda schema: (
            {**schema, "type": [schema["type"], "null"]}
            if schema.get("nullable") else schema))
        self.routes = {one[2]["operationId"]: one
                       for one in operations(self.openapi)}

    def check(self, value, content):
        jsonschema.Draft4Validator({
            **content["schema"], "components": self.openapi["components"],
        }).validate(value)

    def call(self, name, body=None, query="", status=200, **ids):
        """Sends a request as a generated client does, and checks both ways."""
        method, path, operation = self.routes[name]
        if body is not None:
            self.check(body,
                       operation["requestBody"]["content"]["application/json"])
        target = path.format(**{key: urllib.parse.quote(value, safe="")
                                for key, value in ids.items()})
        answer = request(self.services, f"{target}?{query}",
                         body and json.dumps(body), method=method)
        self.assertEqual(answer.status, status, (name, answer.data))
        response = operation["responses"][str(status)]
        if shared := response.get("$ref", "").rpartition("/")[2]:
            response = self.openapi["components"]["responses"][shared]
        media = answer.getheader("Content-Type").split(";")[0]
        value = (json.loads(answer.data) if media == "application/json"
                 else answer.data.decode())
        self.check(value, response["content"][media])
        return value

    def test_describes_the_answers_about_running_work(self):
        self.call("createApp", APP, "dryRun=true&embed=agora")
        first = self.call("createApp", APP, status=201)
        self.call("createApp", APP, status=409)
        self.call("createApp", {"id": "/B"}, status=422)
        pod = self.call("createPod", POD, status=201)
        eventually(lambda: not self.call("listDeployments"))
        change = self.call("putApp", {"env": {"A": "b"}}, id="/shop/web")
        eventually(lambda: (self.call("getCanary", id="/shop/web")["canary"]
                            or {}).get("state") == "paused")
        self.call("putFramework", {**TASK, "instances": 0}, id="idle")
        self.call("putJobs", [JOB], "dryRun=true")
        self.call("putJobs", [JOB])
        run = self.call("startRun", {"job": JOB["id"]}, status=201)["id"]
        eventually(lambda: "endedAt" in self.call("getRun", run=run))
        backfill = self.call(
            "startBackfill", {"job": JOB["id"], "from": "2024-01-01",
                              "to": "2024-12-31"}, status=201)["id"]
        eventually(
            lambda: "endedAt" in self.call("getBackfill", backfill=backfill))
        eventually(lambda: request(self.services, "/agora/hosts").status == 200)
        group = self.call("getGroup", id="shop")
        image = {"image": "web:1", "instances": 0,
                 "labels": {"compose.project": "blog"}}
        self.call("applySite", {
            "tenant": "", "release": {"project": "blog", "commit": "3f2a9c1"},
            "objects": [{"kind": "app", "id": "/blog/web", "fields": image}]})
        self.call("setVariables", {"A": "b", "C": None}, project="blog")

        subjects = {"Pod": pod, "Group": group, "Framework": {"id": "idle"},
                    "Console": {"id": "blog/web"}}
        embeds = "embed=agora&embed=taskStats&embed=readiness&embed=group.apps"
        for name, (method, _, operation) in self.routes.items():
            if method == "GET" and not name.startswith("stream"):
                subject = next((one for kind, one in subjects.items()
                                if kind in name), first)
                with self.subTest(name):
                    self.call(name, None,
                              embeds * ("embed" in query_names(operation)),
                              id=subject["id"], run=run, jobId=JOB["id"],
                              version=subject.get("version", ""),
                              backfill=backfill, project="blog", release="1",
                              deployment=change["deploymentId"])

        self.call("rollBackCanary", id="/shop/web")
        self.call("getCanary", id="/shop/web")
        self.call("killBackfill", backfill=backfill)
        self.call("retryRun", run=run)
        self.call("killAppTasks", id="/shop/web")
        instance = self.call("getPodStatus", id=pod["id"])["instances"][0]
        self.call("killPodInstance", id=pod["id"], instance=instance["id"])
