# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What users read in the history of a secure cluster with tenants."""
import csv
import datetime
import io
import json

import two_tenants
from cluster import eventually, request
from secure import bearer

SMALL = {"cpus": 0.25, "mem": 32}
SLEEPER = {"cmd": "exec sleep 600", **SMALL}
REFUSED_FILE = {"fetch": [{"uri": "file:///nowhere/hunter2"}]}


class StoryTest(two_tenants.TwoTenantsTest):
    shape = {"resources": "cpus:16;mem:4096;disk:1024"}

    def rows(self, *arguments, **options):
        text = self.agora(*arguments, "--output=json", "--zone=UTC", **options)
        return json.loads(text)["rows"]

    def await_action(self, action, *flags, **options):
        return eventually(lambda: [
            row for row in self.rows("history", *flags, **options)
            if row["action"] == action])[0]

    def test_an_app_tells_who_changed_it_and_quotes_no_secret(self):
        ann = self.create_token("--name", "ann", "--level", "operator")
        app = {"id": "/shop", **SLEEPER, "env": {"KEY": "hunter2"},
               "canary": {"steps": [{"percent": 50}]}}
        self.agora("app", "deploy", "-", "--wait", token=ann,
                   stdin=json.dumps(app))
        self.agora("app", "scale", "/shop", 2, "--wait", token=ann)
        self.agora("app", "deploy", "-", token=ann,
                   stdin=json.dumps({**app, **REFUSED_FILE, "instances": 2}))
        failure = self.await_action("deployment_failed", "--app", "shop")
        self.assertRegex(failure["message"], "^rolled back.*instance failed$")
        rows = self.rows("history", "--app", "/shop")[::-1]
        self.assertEqual(
            [(row["principal"], row["message"][:17]) for row in rows
             if row["action"] == "deployment_started"],
            [("ann", "create, scale to "), ("ann", "scale from 1 to 2"),
             ("ann", "roll out version "), ("", "roll out version ")])
        self.assertLessEqual({"canary", "running", "launch_refused"},
                             {row["action"] for row in rows})
        self.assertIn("hunter2", self.agora("explain", "app", "/shop"))
        self.assertNotIn("hunter2", str(self.rows("history", "--limit", 9999)))

    def test_a_job_tells_who_ran_it(self):
        bob = self.create_token("--name", "bob", "--tenant", "alpha")
        self.agora("job", "deploy", "-", token=bob,
                   stdin=json.dumps({"id": "/etl", "cmd": "exit 3", **SMALL}))
        self.agora("job", "run", "/etl", token=bob)
        end = self.await_action("run_failed", "--job", "/etl", token=bob)
        self.assertEqual(end["details"]["exit_code"], "3")
        who = {row["action"]: row["principal"]
               for row in self.rows("history", "--job", "/etl", token=bob)}
        self.assertEqual([who[action] for action in (
            "job_deployed", "run_waiting", "run_running", "failed")],
            ["bob", "bob", "", ""])

    def test_tenants_see_only_their_own(self):
        for tenant in self.tenants:
            self.deploy(tenant, {"id": "/web", **SLEEPER})
        now = self.await_action("deployment_succeeded", "--tenant", "bravo")
        token = self.tokens["alpha"]
        for command in ["history"], ["usage"], ["tasks", "--at", now["time"]]:
            self.assertIn("bravo", str(self.rows(*command)))
            for rows in (self.rows(*command, token=token),
                         self.rows("--tenant", "alpha", *command)):
                self.assertIn("alpha", str(rows))
                self.assertNotIn("bravo", str(rows))
        page = request(self.master, "/agora/history?app=/web",
                       headers=bearer(token))
        self.assertEqual({row["role"] for row in json.loads(page.data)["rows"]},
                         {"alpha"})

    def test_the_past_and_the_usage_agree_with_the_events(self):
        own = "--role", "lab"
        self.agora("run", *own, "--name=-A1", "--cpus", 8, "--", "true")
        end = self.await_action("finished", *own)
        listed = self.agora("tasks", "--at", end["launched"], "--csv",
                            "--framework", end["framework_id"])
        [task] = csv.DictReader(io.StringIO(listed))
        self.assertEqual((task["name"], task["cpus"]), ("'-A1", "8"))
        self.assertNotIn(end["task_id"],
                         self.agora("tasks", "--at", end["time"]))
        self.assertIn(end["agent_id"],
                      self.agora("agents", "--at", end["time"]))
        read = datetime.datetime.fromisoformat
        took = read(end["time"]) - read(end["launched"])
        [usage] = self.rows("usage", *own, "--since", "30d")
        self.assertAlmostEqual(usage["cpu_hours"] * 3600 / 8,
                               took.total_seconds(), delta=0.002)

    def test_pages_join_to_the_whole(self):
        until = self.rows("history")[0]["time"]
        whole = self.rows("history", "--until", until, "--limit", 9999)
        path = f"/agora/history?limit=3&until={until}"
        pages = [self.cluster.get(path)]
        while after := pages[-1]["next"]:
            pages.append(self.cluster.get(f"{path}&after={after}"))
        self.assertGreater(len(pages), 1)
        self.assertEqual([row for page in pages for row in page["rows"]], whole)

    def test_bad_questions_get_a_reason(self):
        self.assertFails("before the history begins", "tasks", "--at", "9d")
        self.assertFails("in the future", "agents", "--at", "2200-01-01")
        self.assertFails("ambiguous", "history", "--since", "2026-10-25 02:30",
                         "--zone", "Europe/Berlin")
        self.assertFails("a time is required", "tasks", "--csv")
        for query in "sinse=1h", "after=x", "by=app", "app=a&app=b", "format=x":
            answer = request(self.master, f"/agora/history?{query}")
            self.assertEqual(answer.status, 400, (query, answer.data))
