# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A tenant's real use becomes a size, and a real memory kill undoes it."""

import json
import unittest

from cluster import eventually
from secure import IS_ROOT
from two_tenants import TwoTenantsTest

# It needs 60 MiB at its start, and 200 MiB once its sandbox has a file `grow`.
PROGRAM = """
import os, time
len(b"x" * (60 << 20))
while not os.path.exists("grow"):
    time.sleep(0.05)
held = b"x" * (200 << 20)
time.sleep(600)
"""
WEB = {"id": "/shop/web", "cpus": 0.5, "mem": 512, "minReadySeconds": 0,
       "portDefinitions": [], "args": ["/usr/bin/python3", "-c", PROGRAM]}


@unittest.skipUnless(IS_ROOT, "memory limits need root")
class AdviseTest(TwoTenantsTest):
    shape = {"resources": "cpus:4;mem:4096;disk:1024",
             "agent_flags": ["--use-interval", "100ms"]}
    tenants = {"alpha": ()}

    def alpha(self, *arguments):
        return self.as_tenant("alpha", *arguments)

    def attempt(self, *arguments):
        return self.tool("--tenant", "alpha", *arguments,
                         token=self.tokens["alpha"])

    def advice(self):
        row, = json.loads(self.alpha(
            "advise", "/shop", "--min-days=1", "--output=json"))["advice"]
        return row

    def check_advice_by_http(self):
        own = self.tokens["alpha"]
        for body, token in ({}, own), ({"tenant": "alpha"}, None):
            row, = self.plan("advice", {**body, "min_days": 1}, token)["advice"]
            self.assertEqual((row["id"], row["reserved"]["mem"]),
                             ("/shop/web", 512))
            self.assertTrue(60 < row["advised"]["mem"] < 200, row)
        self.assertNotIn("shop", str(self.plan("advice", {})))
        self.plan("advice", {"id": "/sho"}, own, 404)
        for body in {"min_days": 0}, {"since": "30d"}, {"days": 1}:
            self.plan("advice", body, own, 400)

    def test_a_size_is_advised_applied_and_undone(self):
        self.deploy("alpha", WEB)
        eventually(lambda: (row := self.advice())["enoughData"]
                   and row["peakMem"] >= 60)
        for words, reason in {
            "/shop/web --apply": "too little data",
            "/shop --apply": "one app",
            "/sho": "names no app",
            "--since=30d": "the history begins",
        }.items():
            refused = self.attempt("advise", *words.split())
            self.assertNotEqual(refused.returncode, 0, words)
            self.assertIn(reason, refused.stderr)
        self.assertEqual(self.advice()["reserved"]["mem"], 512)
        self.assertIn("its version is under a day old", self.advice()["notes"])
        self.check_advice_by_http()

        self.alpha("advise", "/shop/web", "--min-days=1", "--apply", "--wait")
        self.assertTrue(60 < self.advice()["reserved"]["mem"] < 200)

        def is_undone():
            # The kill may end this command too.
            self.attempt("exec", "/shop/web", "--", "touch", "grow")
            return "size_undone" in self.alpha("history", "--app=/shop/web")

        eventually(is_undone)
        eventually(lambda: self.advice()["memoryKills"])
        row = self.advice()
        self.assertEqual(row["reserved"]["mem"], 512)
        self.assertEqual(row["advised"]["mem"], 512)

    def test_the_kill_of_an_init_step_undoes_a_size(self):
        self.deploy("alpha", {**WEB, "id": "/setup", "init": [
            {"args": ["/usr/bin/python3", "-c", "b'x' * (150 << 20)"]}]})
        answer = self.api("alpha", "PUT", "/agora/size/setup", {"mem": 100})
        self.assertEqual(answer.status, 200, answer.data)
        eventually(lambda: "went back to 512 MiB"
                   in self.alpha("explain", "app", "/setup"))
