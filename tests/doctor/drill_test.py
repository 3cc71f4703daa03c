# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Drills in a secure cluster with two zones and two tenants."""

import json
import socket

from cluster import eventually, request
from two_tenants import TwoTenantsTest


class DrillTest(TwoTenantsTest):
    master_flags = ("--domain=home/a",)
    shape = {**TwoTenantsTest.shape, "agent_flags": ["--domain=home/a"]}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The tenants' schedulers must be in the first zone.
        for name in cls.tenants:
            eventually(
                lambda: not cls.tool("--tenant", name, "app", "list").returncode
            )
        cls.cluster.add_agent("agent2", "--domain=home/b")

    def start(self, tenant, name, constraint, **keys):
        app = {"id": name, "cmd": "exec sleep 600", "cpus": 0.5, "mem": 32}
        app |= {"portDefinitions": [], "minReadySeconds": 0, **keys}
        self.deploy(tenant, {**app, "constraints": [constraint]})

    def drill(self, *flags, token=None):
        done = self.tool(
            "drill", "--lose=zone=b", "--output=json", *flags, token=token
        )
        report = json.loads(done.stdout)
        verdicts = {one["id"]: one["verdict"] for one in report["apps"]}
        return done.returncode, verdicts, str(report)

    def post_drill(self, pages):
        return request(
            self.cluster.http["master1"], "/agora/drill", json.dumps(pages)
        )

    def zones_in_ui(self):
        get = self.cluster.get
        pages = [
            {
                "framework": one["id"],
                "page": get(f"/agora/services/{one['id']}/agora/workload"),
            }
            for one in get("/agora/frameworks")["frameworks"]
            if one["serves_apps"]
        ]
        return self.post_drill(pages).data.decode()

    def test_a_zone_is_lost(self):
        self.start("alpha", "/web", ["@zone", "GROUP_BY", "2"], instances=2)
        self.start("bravo", "/pinned", ["@zone", "IS", "b"], preemptible=True)
        self.assertEqual(
            self.drill()[:2], (1, {"/pinned": "DOWN", "/web": "SHORT"})
        )
        self.assertRegex(
            self.tool("doctor").stdout,
            "zone b: if it fails, instances of /pinned of bravo, /web of alpha",
        )
        self.assertIn("/pinned of bravo, /web of alpha", self.zones_in_ui())
        _, verdicts, text = self.drill(token=self.tokens["alpha"])
        self.assertEqual(verdicts, {"/web": "SHORT"})
        self.assertIn("1 lost task of frameworks outside this tenant", text)
        self.assertNotIn("bravo", text)
        self.agora("drill", "--quota=alpha", "--limit=cpus:8")
        self.assertIn(
            "above the limit of 0.5",
            self.tool("drill", "--quota=alpha", "--limit=cpus:0.5").stdout,
        )
        self.check_drills_by_http()

    def check_drills_by_http(self):
        def verdicts(token=None, **more):
            report = self.plan("drill", {"lose": ["zone=b"], **more}, token)
            self.assertFalse(report["passes"])
            self.assertEqual(report["problems"], [])
            return {one["id"]: one["verdict"] for one in report["apps"]}

        alpha = self.tokens["alpha"]
        self.assertEqual(verdicts(), {"/pinned": "DOWN", "/web": "SHORT"})
        self.assertEqual(verdicts(tenant="bravo"), {"/pinned": "DOWN"})
        self.assertEqual(verdicts(alpha), {"/web": "SHORT"})
        self.plan("drill", {"lose": ["zone=b"], "tenant": "bravo"}, alpha, 404)
        host = self.cluster.get("/state", "agent1")["hostname"]
        lost = self.plan("drill", {"lose": [host]})
        self.assertEqual(len(lost["lost_agents"]), 2)
        self.assertIn("the masters lose their quorum", str(lost["problems"]))
        by_name = self.plan("drill", {"lose": [socket.gethostname()]})
        self.assertEqual(by_name["lost_agents"], lost["lost_agents"])
        quota = {"role": "alpha", "limits": {"cpus": 8}}
        self.assertTrue(self.plan("drill", {"quota": quota})["passes"])
        zones = str(self.plan("zone-drill"))
        self.assertIn("/pinned of bravo, /web of alpha", zones)
        zones = str(self.plan("zone-drill", token=alpha))
        self.assertIn("instances of /web may fit nowhere", zones)
        self.assertNotIn("bravo", zones)

    def test_bad_input_is_refused(self):
        for pages in {}, [{"page": {"apps": 1}}]:
            self.assertEqual(self.post_drill(pages).status, 400)
        for body, status, reason in (
            ({}, 400, "give lose"),
            ({"loose": ["zone=a"]}, 400, "loose"),
            ({"lose": ["zone=c"]}, 404, "there are: a, b"),
        ):
            self.assertIn(reason, self.plan("drill", body, status=status))
        for flags, code, reason in (
            ("", 2, "give --lose"),
            ("--lose=rak=a", 4, "there are: @region, @zone, hostname"),
            ("--lose=zone=c", 4, "there are: a, b"),
            ("--lose=nobody", 4, "nobody"),
            ("--quota=alpha", 2, "goes with"),
            ("--quota=alfa --limit=cpus:1", 4, "is no role"),
            ("--quota=alpha --limit=cpu:1", 4, "no agent has the resource"),
            ("--without-agents=1", 2, "needs --replay"),
            ("--replay=1d --lose=zone=a", 2, "or else --replay"),
        ):
            done = self.tool("drill", *flags.split())
            self.assertIn(reason, done.stderr)
            self.assertEqual(done.returncode, code, flags)
