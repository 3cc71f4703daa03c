# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A tenant's jobs use the keys that describe an app's task."""

import json
import os
import pathlib

from cluster import eventually
from images import write_layout
from node import leave_the_host
from two_tenants import TwoTenantsTest

FILES = pathlib.Path("/run/files")


class JobTasksTest(TwoTenantsTest):
    tenants = {"etl": ()}

    @classmethod
    def setUpClass(cls):
        leave_the_host()
        cls.addClassCleanup(os.umask, os.umask(0o022))
        cls.image = write_layout(FILES / "image")
        (FILES / "input").write_text("fetched\n")
        super().setUpClass()
        cls.cluster.add_agent("agent2", "--attributes", "rack:far")
        cls.agora("policy", "set", "etl", "--users", "nobody",
                  "--host-paths", f"{FILES}:ro")

    def call(self, method, path, body=None):
        def attempt():
            answer = self.api("etl", method, f"/agora/{path}", body)
            return answer.status != 503 and answer
        answer = eventually(attempt)
        self.assertLess(answer.status, 300, answer.data)
        return json.loads(answer.data)

    def run_job(self, name, state, given=(), **keys):
        """Returns a run that has ended in `state`."""
        self.call("PUT", "jobs", {"id": name, "cpus": 0.5, "mem": 64, **keys})
        run = self.call("POST", "runs",
                        {"job": name, "parameters": dict(given)})
        path = f"runs/{run['id']}"
        eventually(lambda: "endedAt" in self.call("GET", path))
        run = self.call("GET", path)
        self.assertEqual(run["state"], state, run)
        return run

    def test_image_secret_artifact_and_parameter(self):
        self.as_tenant("etl", "secret", "set", "word", stdin="sesame\n")
        day = "$(echo no) `echo no` 'a'; \"b\" ü"
        [attempt] = self.run_job(
            "/Daily_load", "SUCCEEDED", {"DAY": day},
            cmd="cat /etc/os-release $MESOS_SANDBOX/input /etc/word; "
                'echo "$WORD$DAY"; echo $AGORA_JOB_TENANT $AGORA_JOB_ID',
            parameters={"DAY": "today"},
            fetch=[{"uri": f"{FILES}/input"}],
            secrets={"s": {"source": "word"}},
            env={"WORD": {"secret": "s"}},
            container={
                "docker": {"image": self.image},
                "volumes": [{"containerPath": "/etc/word", "secret": "s"}]},
        )["attempts"]
        self.assertEqual(
            self.as_tenant("etl", "logs", attempt["taskId"]).splitlines(),
            ["NAME=TestOS", "fetched", "sesame", "sesame", day,
             "etl /Daily_load"])

    def test_constraints_choose_the_agent(self):
        far = self.cluster.get("/state", "agent2")["id"]
        for operator in "LIKE", "UNLIKE":
            attempts = self.run_job(
                f"/{operator}", "SUCCEEDED", cmd='test "$PORT0" -gt 0',
                array=3, portDefinitions=[{}],
                constraints=[["rack", operator, "far"]])["attempts"]
            self.assertEqual([one["agentId"] == far for one in attempts],
                             [operator == "LIKE"] * 3)

    def test_a_timeout_fails_the_run(self):
        run = self.run_job("/slow", "FAILED", cmd="sleep 600", timeout="100ms")
        self.assertIn("exceeded its timeout", run["reason"])
