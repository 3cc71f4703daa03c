# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The leader decides for the tool, which then needs no route to a scheduler."""
import json
import subprocess

from cluster import BIN, INHERITED, eventually
from node import leave_the_host
from volume_fixture import VolumeTest

TOOL_GROUP = 4242


class LeaderPlansTest(VolumeTest):
    def setUp(self):
        leave_the_host()
        self.start()
        self.deploy("/db", minReadySeconds=0, volumes={"data": "10MiB"},
                    cmd="echo row >>data/rows; exec sleep 600")

    def block(self, address):
        subprocess.run(["nft", "-f", "-"], text=True, check=True, input=f"""
            table inet laptop
            flush table inet laptop
            table inet laptop {{ chain out {{
                type filter hook output priority 0
                meta skgid {TOOL_GROUP} tcp dport {address.split(":")[1]} \
                    reject with tcp reset
            }}; }}""")
        self.addCleanup(subprocess.run, ["nft", "flush table inet laptop"])

    def run_tool(self, *arguments):
        return subprocess.run(
            [BIN / "agora", "--master", self.cluster.master_list, "--timeout",
             "5s", "-o", "json", *arguments], group=TOOL_GROUP, text=True,
            capture_output=True, timeout=100,
            env={**INHERITED, **self.cluster.environment})

    def decide_all(self):
        def answer(*arguments):
            done = self.run_tool(*arguments)
            self.assertTrue(done.stdout, done.stderr)
            return json.loads(done.stdout)

        source = self.node_of("/db")
        self.assertEqual([row["id"] for row in answer("advise")["advice"]],
                         ["/db"])
        self.assertEqual([(app["id"], app["verdict"]) for app in answer(
            "drill", "--lose", self.agent_id(source))["apps"]],
            [("/db", "DOWN")])
        self.assertEqual(answer("rebalance", "--dry-run")["moves"], [])
        refused = self.run_tool("volume", "move", "/db", "--to",
                                self.agent_id(source))
        self.assertEqual(refused.returncode, 1)
        self.assertIn("already", refused.stderr)
        answer("volume", "move", "/db")
        eventually(lambda: [(one / "rows").read_text() for one in self.volumes(
            self.other(source))] == ["row\nrow\n"])

    def test_without_a_route_to_the_scheduler(self):
        self.block(self.services)
        self.assertEqual(self.run_tool("app", "list").returncode, 3)
        self.decide_all()

    def test_the_tool_decides_nothing_without_the_leaders_http_port(self):
        self.block(self.cluster.http["master1"])
        refused = self.run_tool("volume", "move", "/db")
        self.assertEqual(refused.returncode, 3)
        self.assertIn(self.cluster.http["master1"], refused.stderr)
        self.assertEqual(self.volumes(self.other(self.node_of("/db"))), [])

    def test_a_scheduler_may_be_named_by_its_url(self):
        done = self.run_tool("advise", f"--services=http://{self.services}")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(json.loads(done.stdout)["advice"][0]["id"], "/db")
