# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What the doctor shows to whom on a secure cluster."""

import fcntl
import json
import os
import subprocess

from cluster import BIN, INHERITED, eventually, request
from secure import bearer
from two_tenants import TwoTenantsTest


class SecureDoctorTest(TwoTenantsTest):
    def bundle(self, name, *flags, token=None):
        file = self.cluster.directory / name
        self.tool("doctor", "--bundle", file, *flags, token=token)
        return file.read_text()

    def test_a_tenant_sees_only_its_own(self):
        for name in self.tenants:
            self.deploy(
                name,
                {
                    "id": f"/{name}-app",
                    "cmd": "false",
                    "cpus": 0.1,
                    "mem": 32,
                    "backoffSeconds": 0.01,
                    "backoffFactor": 3,
                },
                wait=False,
            )
        for name in self.tenants:
            remedy = f"`agora logs /{name}-app --previous --tenant {name}`"
            eventually(lambda: remedy in self.tool("doctor").stdout)
        token = self.tokens["alpha"]
        for text in (
            self.bundle("own", token=token),
            self.bundle("chosen", "--tenant=alpha"),
        ):
            self.assertIn("app /alpha-app of tenant alpha", text)
            self.assertNotIn("bravo", text)
            self.assertNotIn("reports", json.loads(text))
        answer = request(self.master, "/agora/doctor", headers=bearer(token))
        self.assertEqual(
            [one["severity"] for one in json.loads(answer.data)["findings"]],
            ["NOTE"],
        )

    def test_a_tenant_sees_only_the_actors_of_its_own_framework(self):
        def nodes(*address, token=None):
            # It exits with 1 if another test has left a dead agent.
            shown = self.tool("runtime", *address, "-o", "json", token=token)
            return {node["node"] for node in json.loads(shown.stdout)["nodes"]
                    if "problem" not in node}

        token = self.tokens["alpha"]
        self.assertEqual(
            nodes("127.0.0.1"),
            {"master", "agent", "services", "alpha", "bravo"},
        )
        self.assertEqual(nodes(token=token), {"alpha"})
        self.assertEqual(nodes("127.0.0.1", token=token), {"alpha"})
        self.assertFails("no node", "runtime", "bravo", token=token)
        [bravo] = self.plan("node-runtimes?address=bravo")["nodes"]
        for node in self.master, self.agent, self.root, bravo["address"]:
            self.assertFails(
                "refuses", "runtime", f"https://{node}", token=token
            )

    def test_a_tenant_sees_the_stuck_actor_of_a_framework_without_http(self):
        def stuck(*address, token=None):
            shown = self.tool("runtime", *address, "-o", "json", token=token)
            return {(node["node"], actor["name"])
                    for node in json.loads(shown.stdout)["nodes"]
                    for actor in node.get("actors", ()) if "stuck_ns" in actor}

        # `agora run` is a scheduler actor, which announces its task there.
        unread, stderr = os.pipe()
        self.addCleanup(os.close, unread)
        self.addCleanup(os.close, stderr)
        os.write(stderr, bytes(fcntl.fcntl(stderr, fcntl.F_GETPIPE_SZ)))
        alpha, bravo = self.tokens["alpha"], self.tokens["bravo"]
        with subprocess.Popen(
            [BIN / "agora", "--tenant=alpha", "run", "--name=x", "--", "true"],
            stderr=stderr,
            env={**self.cluster.environment, **INHERITED, "AGORA_TOKEN": alpha,
                 "AGORA_MASTER": self.cluster.master_list},
        ) as scheduler:
            try:
                eventually(lambda: stuck(token=alpha) == {("run x", "run")})
                self.assertEqual(stuck("run x"), {("run x", "run")})
                self.assertRegex(self.agora("runtime", "run x", token=alpha),
                                 r"(?m)^run x +run .* stuck for \d")
                self.assertEqual(stuck(token=bravo), set())
                self.assertFails("no node", "runtime", "run x", token=bravo)
            finally:
                scheduler.kill()
        eventually(lambda: not stuck(token=alpha))

    def test_logs_are_not_for_viewers_and_have_no_tokens(self):
        text = self.bundle("viewed", token=self.create_token("--level=viewer"))
        self.assertEqual(json.loads(text)["logs"], [])
        self.assertIn("free_bytes", text)
        text = self.bundle("whole")
        self.assertIn("master up", text)
        join = self.cluster.log("master1").split("--join ")[1].split()[0]
        for token in (join, self.cluster.token, *self.tokens.values()):
            self.assertNotIn(token[-16:], text)

    def test_a_certificate_expires(self):
        self.assertNotIn("[certificate]", self.tool("doctor").stdout)
        site = self.cluster.directory / "site.pem"
        command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=site.test"
        site.write_bytes(
            subprocess.run(
                [
                    *command.split(),
                    "-days",
                    "5",
                    "-keyout",
                    "-",
                    "-addext",
                    "subjectAltName=DNS:site.test",
                ],
                check=True,
                capture_output=True,
            ).stdout
        )
        self.cluster.add_agent("agent2", f"--http-cert={site}")
        self.addCleanup(self.cluster.kill, "agent2")
        eventually(
            lambda: "HTTP certificate expires in 5 days"
            in self.tool("doctor").stdout
        )
