# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Filters of `agora history` and `agora usage`, and answers of many pages."""
import csv
import io
import json

from sanitizers import needs_full_speed
from tool_fixture import SLEEPER, ToolTest


class HistoryFilters(ToolTest):
    def setUp(self):
        self.start()
        self.cluster.start_services()

    def rows(self, *arguments):
        return json.loads(self.agora(*arguments, "--output=json"))["rows"]

    def test_a_group_stands_for_its_members(self):
        apps = ["/shop/web", "/shop/db/main", "/shopping"]
        self.agora("apply", "-", "--wait", stdin=json.dumps(
            [{"id": app, **SLEEPER, "minReadySeconds": 0} for app in apps]
            + [{"kind": "job", "id": "/etl/load", "cmd": "true"}]))
        for command in ["history"], ["usage", "--by=app"]:
            for group in "/shop", "shop/":
                self.assertEqual(
                    {row["app"] for row in self.rows(*command, "--app", group)},
                    set(apps[:2]))
        self.assertEqual(
            {row["job"] for row in self.rows("history", "--job=/etl")},
            {"/etl/load"})
        first = json.loads(self.agora(
            "history", "--app=/shop", "--limit=1", "--output=json"))
        self.assertEqual(
            self.rows("history", "--app=/shop", "--after", first["next"]),
            self.rows("history", "--app=/shop")[1:])

    def test_an_unknown_id_is_an_error(self):
        for name in "app", "job", "framework", "role", "task", "agent":
            self.assertFails(f"the history knows no {name}", "history",
                             f"--{name}=typo", status=4)
        self.assertFails("no app '/typo'", "usage", "--app=typo", status=4)
        self.assertFails("no agent", "tasks", "--at=now", "--agent=typo",
                         status=4)

    def test_a_known_id_may_have_no_rows(self):
        self.agora("apply", "-", stdin=json.dumps([
            {"id": "/shop/idle", **SLEEPER, "instances": 0},
            {"kind": "role", "id": "lab/a", "weight": 2}]))
        for flag in "--app=/shop/idle", "--app=/shop", "--role=lab":
            self.assertIn("Nothing matches", self.agora("usage", flag))
        self.assertEqual(self.rows("history", "--agent=S0", "--kind=task"), [])

    @needs_full_speed
    def test_the_pages_of_each_format_join(self):
        names = [f"/j{i:04}" for i in range(5_100)]
        self.agora("apply", "-", stdin=json.dumps(
            [{"kind": "job", "id": name, "cmd": "true"} for name in names]))
        query = "history", "--job=/", "--limit=9999"
        newest_first = [row["job"] for row in self.rows(*query)]
        self.assertEqual(sorted(newest_first), names)
        listed = csv.DictReader(io.StringIO(self.agora(*query, "--csv")))
        self.assertEqual([row["job"] for row in listed], newest_first)
        self.assertEqual([word for word in self.agora(*query).split()
                          if word.startswith("/j")], newest_first[::-1])
