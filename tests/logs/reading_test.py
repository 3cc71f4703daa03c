# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora logs` and its route, on one agent."""

import json
import pathlib
import shutil
import tarfile
import unittest

from client import JSON
from cluster import Cluster, eventually, request
from log_fixture import LogTools, texts

FIXTURE = pathlib.Path(__file__).parents[1] / "compatibility/logs"
# Writes a line to a stream, and waits until the shim has stored it.
SAY = (
    "say() { echo $2 >/dev/$1; until grep -q $2 $1; do sleep 0.01; done; }; "
)


class ReadingTest(LogTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        flags = ["--output-file-size", "256KiB", "--output-files", "5"]
        cls.cluster = cls.enterClassContext(Cluster(agent_flags=flags))
        cls.cluster.start_services()

    def test_streams_are_merged_and_filtered(self):
        script = "say stdout one; say stderr two; say stdout three"
        self.start_app("/plain", SAY + script)
        self.await_lines("/plain", 3)
        second = self.objects("/plain")[1]
        self.assertEqual(second["stream"], "stderr")
        for flags, wanted in {
            "": "one two three",
            "-n 2": "two three",
            "-n 0": "",
            "--grep o -n 1": "two",
            "--stdout": "one three",
            "--stderr": "two",
            "--since 1h": "one two three",
            "--until 1h": "",
        }.items():
            found = self.lines("/plain", *flags.split())
            self.assertEqual(found, wanted.split(), flags)
        self.assertRegex(
            self.call("logs", second["name"], "-t", "--stderr"),
            r"^plain\.\w{6} 2[-\d]+T[:.\d]+\+00:00 stderr \| two\n$",
        )
        for old in ["logs", second["task_id"]], ["app", "logs", "plain"]:
            self.assertEqual(self.call(*old), "one\nthree\n")
            self.assertEqual(self.call(*old, "--stderr"), "two\n")
            self.assertEqual(texts(self.call(*old, "-n2")), ["two", "three"])
        self.assertEqual(self.call("logs", "/plain", "--file=stderr"), "two\n")
        self.call("logs", "/plain", "--previous", code=4)

        [sandbox] = self.sandboxes("plain")
        task = {"framework_id": sandbox.parts[-3], "task_id": sandbox.parts[-2]}
        body = {"since": second["time"], "until": second["time"]}
        body["tasks"] = [task, {**task, "task_id": ".."}]
        answer = request(
            self.cluster.http["master1"],
            f"/agora/agent/{sandbox.parts[-4]}/agora/logs",
            json.dumps(body),
            JSON,
        )
        found, unknown = json.loads(answer.data)["tasks"]
        self.assertEqual([line["text"] for line in found["lines"]], ["two"])
        self.assertIn("no sandbox", unknown["error"])
        metrics = self.cluster.get("/metrics/snapshot", "agent1")
        self.assertGreater(metrics["logs/served_lines"], 0)

    def test_a_group_is_in_time_order_and_its_apps_differ(self):
        for region in "eu", "us":
            self.start_app(f"/shop/{region}/web", "seq 20000")
            eventually(lambda: self.lines(f"/shop/{region}", "--grep=20000"))
        wanted = [str(number + 1) for number in range(20000)]
        self.assertTrue(self.lines("/shop") == wanted * 2)
        self.assertRegex(
            self.call("logs", "/shop", "-n1"),
            r"^eu/web\.\w+ \| 20000\nus/web\.\w+ \| 20000\n$",
        )

    def test_bad_output_costs_notices(self):
        self.start_app(
            "/bad",
            r"printf 'a\rb | c\033[2K\n\033[31mred\033[0m\tx\r\n\0\377\n';"
            r"printf '%017000d\n%0700000d\nend\n' 0 0",
        )
        self.await_lines("/bad", 6)
        self.assertEqual(
            self.lines("/bad", "-t"),
            [r"a\rb | c\x1b[2K", "red\tx", "\\x00\ufffd"]
            + ["0" * 17000, "0" * 65536, "end"],
        )
        self.assertRegex(self.notices, "^.* cut\n.*binary.*\n$|^.*bin.*\n.*cut")
        self.assertIn("[31mred", self.call("logs", "/bad", "--color=always"))

    def test_rotation_removes_times_and_is_reported(self):
        self.start_app("/flood", "seq -f %0999.0f 3000")
        eventually(lambda: self.lines("/flood", "--grep=3000$"))
        self.assertIn("bytes were rotated away", self.notices)
        found = list(map(int, self.lines("/flood", "-n", "700")))
        self.assertEqual((found, self.notices), (list(range(2301, 3001)), ""))
        [sandbox] = self.sandboxes("flood")
        eventually(lambda: len(list(sandbox.glob(".*.times"))) <= 5)
        self.assertEqual(list(sandbox.glob(".stderr*")), [])
        task = {"framework_id": sandbox.parts[-3], "task_id": sandbox.parts[-2]}
        answer = request(self.cluster.http["agent1"], "/agora/logs",
                         json.dumps({"tasks": [task]}), JSON)
        [page] = json.loads(answer.data)["tasks"]
        first_kept = int(page["lines"][0]["text"])
        self.assertEqual(page["lost_bytes"], (first_kept - 1) * 1000)

    def test_a_crash_is_shown_after_the_restart(self):
        self.start_app(
            "/crash",
            "echo up; until [ -e go ]; do sleep 0.05; done; printf oops; exit",
            backoffSeconds=0.01,
        )
        (self.sandboxes("crash")[0] / "go").touch()
        eventually(lambda: self.lines("/crash") == ["up", "oops", "up"])
        self.assertEqual(self.lines("/crash", "-p"), ["up", "oops"])
        self.call("app", "restart", "/crash")
        self.await_deployments()
        self.await_lines("/crash", 4, "--since=1h")
        self.assertEqual(self.lines("/crash"), ["up"])

    def test_a_job_has_its_latest_run_and_following_a_run_ends(self):
        job = {"id": "/etl/load", "cmd": "echo done", "cpus": 0.1, "mem": 32}
        self.call("job", "deploy", "-", stdin=json.dumps(job))
        self.call("job", "run", "/etl/load", "--wait")
        self.call("job", "run", "/etl/load")
        follower = self.follow("job", "logs", "/etl/load", "-t")
        self.assertEqual((follower.wait(60), follower.lines()), (0, ["done"]))
        self.assertEqual(self.lines("/etl"), ["done"])
        self.assertEqual(self.lines("load", "--since=1h"), ["done"] * 2)
        for sandbox in self.sandboxes("etl"):
            shutil.rmtree(sandbox)
        self.assertEqual(self.lines("/etl", code=1), [])

    def test_stored_times_open(self):
        self.start_app("/stored", "true")
        with tarfile.open(FIXTURE / "times-1.tar.xz") as archive:
            archive.extractall(self.sandboxes("stored")[0])
        self.assertEqual(
            [(x["time"], x["text"][-5:]) for x in self.objects("/stored")],
            [
                (1798741552.162304, "first"),
                (1798741552.283472, "error"),
                (1798741552.387571, "third"),
                (1798741552.4882, "final"),
            ],
        )

    def test_bad_input_is_refused(self):
        for flags in "--grep (", "--since x", "-n -1", "-fp", "-t --file x":
            self.call("logs", "/plain", *flags.split(), code=2)
        for name in "/nothing", "nothing":
            self.call("logs", name, code=4)
        task = {"framework_id": "f", "task_id": "t"}
        for keys in (
            {"tasks": []},
            {"tasks": [task] * 257},
            {"tasks": [7]},
            {"tasks": [{**task, "cursor": "x"}]},
            {"wait": 11},
            {"tail": "3"},
            {"grep": "("},
            {"stream": "both"},
            {"follow": True},
        ):
            body = json.dumps({"tasks": [task], **keys})
            answer = request(self.cluster.http["agent1"], "/agora/logs", body)
            self.assertEqual(answer.status, 400, keys)
