# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Messages about common mistakes name the cause, or a way out."""
import json
import os
import subprocess

from cluster import BIN, Cluster, eventually
from fixture import SLEEP, ServicesTest


class AdviceTest(ServicesTest):
    def messages(self, *arguments, status=0):
        done = subprocess.run(
            [BIN / "agora", *arguments], text=True, capture_output=True,
            timeout=120, env={**self.cluster.environment,
                              "AGORA_MASTER": self.cluster.master_list})
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr

    def submit(self, app, *flags, status=0, **fields):
        file = self.cluster.directory / "app.json"
        file.write_text(json.dumps({
            "id": app, "cmd": SLEEP, "mem": 32, "minReadySeconds": 0,
            **fields}))
        return self.messages("app", "deploy", file, *flags, status=status)

    def test_a_pending_health_check_is_named(self):
        self.start()
        self.submit("/web", health="/nope")
        eventually(lambda: "not yet passing" in self.explain("/web"))
        self.assertIn("(HTTP /nope on the port with index 0, whose failures "
                      "are reported after gracePeriodSeconds: 300)",
                      self.explain("/web"))

    def test_refusals_name_a_way_out(self):
        self.start(agents=0)
        self.submit("/shop/web", "--wait", instances=0)
        with self.subTest("readiness"):
            self.assertRegex(
                self.submit("/warm", status=1, image="web", port=80,
                            readinessChecks=[{"path": "/warm"}]),
                r"ports \(.default.\), not .http-api.")
        with self.subTest("volume"):
            self.submit("/db", "--wait", instances=0, volumes={"data": 1})
            self.assertIn("must keep that role", self.submit(
                "/db", status=1, role="other", volumes={"data": 1}))
        with self.subTest("group"):
            self.assertIn("--group",
                          self.messages("app", "destroy", "/shop", status=4))
            self.assertIn("does not exist",
                          self.messages("app", "destroy", "/none", status=4))
        for verb, *more in ("destroy",), ("resize", "1GiB"):
            self.assertIn(f"volume {verb} AGENT shop_data", self.messages(
                "volume", verb, "/shop/data", *more, status=2))

    def test_an_empty_cluster_has_no_reservations_of_apps(self):
        self.cluster = self.enterContext(
            Cluster(resources="cpus:2;mem:4096;disk:4096"))
        self.cluster.start_services("--root")
        self.cluster.agora("tenant", "create", "team")
        team = "--tenant", "team"
        for _ in range(2):
            self.assertNotIn("never fits", self.submit(
                "/db", *team, "--wait", volumes={"data": 1}))
        self.assertNotIn("never fits", self.submit("/web", *team))
        eventually(lambda: "have no room for cpus:1"
                   in self.cluster.agora("explain", "app", "/web", *team))
        self.assertIn("never fits", self.submit("/big", *team, cpus=2))

    def test_never_fits_omits_the_features_that_agents_have(self):
        if os.geteuid() != 0:
            self.skipTest("only agents of root have namespaces")
        self.start()
        self.assertIn("needs: the network frontend\n",
                      self.submit("/web", network="frontend"))
        eventually(lambda: "never fits" in self.explain("/web"))
        self.assertNotIn("the feature", self.explain("/web"))
