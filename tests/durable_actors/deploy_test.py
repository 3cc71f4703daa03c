# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora actors` on a cluster without security, as that of `agorad local`."""
import json
import os
import subprocess
import unittest

from agora.actors import Service
from bank_judge import Callers, check_sum, release
from cluster import BIN, Cluster, eventually

PROGRAM = BIN / "probe-actors"


class DeployTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(
            Cluster(resources="cpus:8;mem:16384;disk:65536", secure=False))
        self.cluster.start_services("--root")

    def actors(self, *words, status=0):
        done = subprocess.run(
            [BIN / "agora", "actors", *words], text=True, capture_output=True,
            cwd=self.cluster.directory, timeout=400, env={
                **os.environ, "AGORA_MASTER": self.cluster.master_list,
                "XDG_STATE_HOME": str(self.cluster.directory)})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout if status == 0 else done.stdout + done.stderr

    def service(self, name):
        service = Service(self.actors("url", name), timeout=240)
        self.addCleanup(service.close)
        return service

    def doctor(self):
        return self.cluster.agora("doctor", check=False)

    def release(self, mark):
        return release(PROGRAM, mark, self.cluster.directory / f"bank-{mark}")

    def test_bank_from_deployment_to_restore(self):
        self.assertIn("no durable actors", self.actors("list"))
        self.assertIn("no program",
                      self.actors("deploy", "/bank", "/bin/sh", status=2))
        self.actors("deploy", "/bank", PROGRAM, "--wait", "--members=3",
                    "--shards=2")
        self.assertEqual(
            self.actors("call", "/bank", "account/42", "Deposit",
                        '{"amount": 9}'), '{"balance":9}\n')
        self.assertIn(
            "not enough money",
            self.actors("call", "/bank", "account/42", "Transfer",
                        '{"to": "7", "amount": 10}', status=1))
        self.assertEqual(
            json.loads(self.actors("show", "/bank", "account/42"))["state"],
            {"balance": 9})
        self.actors("call", "/none", "account/42", "GetBalance", status=4)
        callers = Callers(self.service("/bank"), threads=2)
        self.addCleanup(callers.stop)
        self.assertIn(
            "the state of account was Account",
            self.actors("deploy", "/bank", self.release("x"), "--wait",
                        status=1))
        eventually(lambda: "/bank/check" in self.doctor())
        self.actors("deploy", "/bank", PROGRAM, "--wait")
        eventually(lambda: "/bank/check" not in self.doctor())
        self.assertIn(
            "taken back",
            self.actors("deploy", "/bank", self.release("c"), "--wait",
                        status=1))
        self.actors("deploy", "/bank", self.release("2"), "--wait")
        self.actors("call", "/bank", "counter/new", "Double")
        self.actors("backup", "/bank", "bank.backup")
        self.actors("backup", "/bank", "bank.backup", status=1)
        self.cluster.kill("master1")
        callers.await_answers()
        self.cluster.start("master1")
        callers.check()
        self.cluster.await_ready()
        self.check_dead_letter_is_seen()
        self.assertIn(
            "has data",
            self.actors("deploy", "/bank", PROGRAM, "--restore=bank.backup",
                        status=1))
        self.check_restore_in_place()

    def check_restore_in_place(self):
        restore = ("deploy", "/bank", PROGRAM, "--restore=bank.backup")
        self.actors("destroy", "/bank")
        self.assertIn("needs --shards 2",
                      self.actors(*restore, "--shards=1", status=2))
        self.assertIn(
            "no backup",
            self.actors(*restore[:-1], "--restore=/bin/sh", status=2))
        self.actors(*restore)
        check_sum(self.service("/bank"))
        shards = json.loads(self.actors("show", "/bank", "-ojson"))["shards"]
        self.assertEqual([len(shard["members"]) for shard in shards], [1, 1])

    def check_dead_letter_is_seen(self):
        def says(*words):
            return self.cluster.agora(*words, check=False)

        eventually(lambda: "ready" in says("actors", "show", "/bank"))
        self.actors("call", "/bank", "counter/a", "Forward",
                    '{"to": "b", "fail": {}}')
        eventually(lambda: "agora actors letters /bank" in self.doctor())
        self.assertRegex(says("explain", "app", "/bank/shard-0"),
                         r"Member \d leads")
        self.assertRegex(
            says("framework", "call", "agora-actors", "GET", "/metrics"),
            r'agora_actors_dead_letters\{service="/bank",shard="."\} 1')
        self.assertIn("it is refused", self.actors("letters", "/bank",
                                                   "--drop"))
