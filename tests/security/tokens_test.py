# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Tokens: their forms, expiry, revocation, floods, and the audit log."""

import base64
import contextlib
import http.client
import json
import os
import ssl
import subprocess

from client import Stream
from cluster import BIN, Cluster, connect, eventually, request
from secure import (
    AGENT,
    REPLICA,
    SCHEDULER,
    TASK_USER,
    TOOL,
    SecureTest,
    bearer,
    dial,
    open_session,
)


def basic(name, token):
    return {
        "Authorization": "Basic "
        + base64.b64encode(f"{name}:{token}".encode()).decode()
    }


class TokensTest(SecureTest):
    shape = {"masters": 3}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.services = cls.cluster.start_services()

    @property
    def port(self):
        return self.cluster.address[self.cluster.leader()]

    def everywhere(self, headers):
        """The responses of the leader, an agent and the service framework."""
        return [
            request(node, path, None, headers)
            for node, path in (
                (self.master, "/state"),
                (self.agent, "/state"),
                (self.services, "/v2/apps"),
            )
        ]

    def test_bearer_and_basic(self):
        token = self.create_token("--level", "viewer", "--name", "ann")
        for headers in (
            bearer(token),
            basic("ann", token),
            {"Authorization": f"token={token}"},
        ):
            self.assertEqual(
                [one.status for one in self.everywhere(headers)], [200] * 3
            )
        for response in self.everywhere(basic("bob", token)):
            self.assertRefused(response, 401, "not the token's name")
            self.assertIn("Basic", response.getheader("WWW-Authenticate"))

    def test_a_task_runs_as_the_default_user(self):
        token = self.create_token("--tenant", "plain")
        self.assertEqual(
            self.agora("run", "--", "id", "-un", token=token), TASK_USER + "\n"
        )

    def test_expired_and_foreign_tokens_are_refused_with_the_reason(self):
        expired = self.create_token("--level", "viewer", "--ttl", "1ms")
        with Cluster(agents=0, secure=True) as foreign:
            self.assertFails(
                "is not trusted",
                "status",
                env={**foreign.environment, "AGORA_MASTER": self.port},
            )
            for token, reason in (
                (expired, "has expired"),
                (foreign.token, "of another cluster"),
            ):
                for response in self.everywhere(bearer(token)):
                    self.assertRefused(response, 401, reason)
                self.assertFails(reason, "status", token=token)
        self.assertFails("needs TLS", "status", env={"AGORA_MASTER": self.port})
        self.assertFails(
            "only sent over TLS", "status", env={"AGORA_TOKEN": expired}
        )

    def test_revocation_ends_open_streams(self):
        token = self.create_token("--level", "operator", "--name", "leaver")
        stream = self.enterContext(
            contextlib.closing(
                Stream(
                    self.master, "/api/v1", {"type": "SUBSCRIBE"}, bearer(token)
                )
            )
        )
        connection, headers = connect(self.services, bearer(token))
        self.enterContext(contextlib.closing(connection))
        connection.request("GET", "/v2/events", None, headers)
        events = connection.getresponse()
        self.assertEqual(events.status, 200)
        run = self.enterContext(
            subprocess.Popen(
                [
                    BIN / "agora",
                    "run",
                    "--",
                    "sh",
                    "-c",
                    "echo up; exec sleep 600",
                ],
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                env={
                    **self.cluster.environment,
                    "AGORA_TOKEN": token,
                    "AGORA_MASTER": self.cluster.master_list,
                },
            )
        )
        self.addCleanup(run.kill)
        self.assertEqual(run.stdout.readline(), b"up\n")

        self.agora("token", "revoke", token)
        for response in self.everywhere(bearer(token)):
            self.assertRefused(response, 401, "was revoked")
        for response in stream.response, events:
            with self.assertRaises((http.client.IncompleteRead, OSError)):
                response.read()
        eventually(lambda: "run " not in self.agora("frameworks"))
        self.assertNotIn("leaver", self.agora("token", "list"))

    def test_a_kill_names_its_requester(self):
        token = self.create_token("--level", "operator", "--name", "on-call")
        app = {"id": "doomed", "cmd": "exec sleep 600", "cpus": 0.1, "mem": 32}
        request(self.services, "/v2/apps", json.dumps(app))
        self.addCleanup(self.agora, "app", "destroy", "/doomed", "--force")

        def tasks(query):
            response = request(self.master, "/agora/tasks?" + query)
            return json.loads(response.data)["tasks"]

        task = eventually(lambda: tasks("search=doomed"))[0]["id"]
        self.agora("kill", task, token=token)
        [row] = eventually(lambda: tasks(f"task_id={task}&state=ended"))
        self.assertEqual(
            (row["kill_cause"], row["kill_requester"]), ("operator", "on-call")
        )
        self.assertIn("killed by on-call: ", row["message"])
        self.assertRegex(
            self.agora("task", task), r"cause:? +operator\nrequester:? +on-call"
        )
        self.assertIn(
            b'agora_master_kills_total{cause="operator"} 1\n',
            request(self.master, "/metrics").data,
        )

    def test_expiry_ends_an_open_stream(self):
        token = self.create_token("--level", "viewer", "--ttl", "5s")
        stream = Stream(
            self.master, "/api/v1", {"type": "SUBSCRIBE"}, bearer(token)
        )
        self.addCleanup(stream.close)
        with self.assertRaises((http.client.IncompleteRead, ssl.SSLError)):
            stream.response.read()

    def test_the_last_administrator_stays(self):
        self.assertFails(
            "the last administrator", "token", "revoke", self.cluster.token
        )

    def test_a_token_cannot_claim_to_be_a_node(self):
        for kind in AGENT, REPLICA:
            self.assertIn(
                "lacks the permission",
                open_session(
                    self.port,
                    kind,
                    self.cluster.ca_file,
                    token=self.cluster.token,
                ),
            )
        self.assertIsNone(
            open_session(
                self.port,
                SCHEDULER,
                self.cluster.ca_file,
                token=self.cluster.token,
            )
        )
        # OpenSession.principal, with the level ADMIN.
        self.assertIn(
            "needs a token",
            open_session(
                self.port, TOOL, self.cluster.ca_file, more=bytes([58, 2, 8, 1])
            ),
        )

    def test_a_token_overrides_the_token_file_variable(self):
        file = self.cluster.directory / "admin-copy"
        file.touch(0o600)
        file.write_text(self.cluster.token)
        env = {
            "AGORA_MASTER": self.cluster.master_list,
            "AGORA_CA_FILE": self.cluster.ca_file,
            "AGORA_TOKEN_FILE": file,
        }
        self.assertIn("admin", self.agora("whoami", env=env))
        env["AGORA_TOKEN"] = self.create_token("--role", "narrow")
        self.assertIn("operator of narrow", self.agora("whoami", env=env))

    def test_login_serves_later_commands(self):
        home = {"HOME": str(self.cluster.directory / "home")}
        token = self.create_token("--tenant", "search")
        self.agora(
            "--master",
            self.cluster.master_list,
            "--ca-file",
            self.cluster.ca_file,
            "login",
            stdin=token + "\r\n",
            env=home,
        )
        self.assertIn("operator of search", self.agora("whoami", env=home))
        saved = self.cluster.directory / "home/.config/agora/login"
        self.assertEqual(saved.stat().st_mode & 0o777, 0o600)
        self.agora("logout", env=home)
        self.assertFalse(saved.exists())

    def test_audit_has_changes_and_refusals(self):
        token = self.create_token("--tenant", "audited")
        self.agora("weight", "set", "audited/a", "3", token=token)
        self.assertIn(
            "set_weight",
            [record["action"] for record in self.audit(token=token)],
        )
        self.assertFails("lacks", "weight", "set", "audited", "3", token=token)
        [refusal] = eventually(lambda: self.audit("--refusals", token=token))
        self.assertEqual(
            (refusal["principal"], refusal["address"]), ("audited", "127.0.0.1")
        )
        self.assertNotIn(token, self.agora("audit", "--limit", "0"))

    def test_tokens_are_stored_as_hashes(self):
        secret = self.create_token("--level", "viewer").split("_")[-1]
        for path, stored in self.stored_files():
            self.assertNotIn(secret.encode(), stored, path)
            self.assertNotIn(bytes.fromhex(secret), stored, path)

    def test_only_tls_1_3_is_spoken(self):
        context = ssl.create_default_context(cafile=self.cluster.ca_file)
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        for address in self.port, self.master, self.agent, self.services:
            with dial(address) as plain, self.assertRaises(OSError):
                context.wrap_socket(plain, server_hostname="localhost")
        with dial(self.master) as plain:
            plain.sendall(b"GET /state HTTP/1.1\r\n\r\n")
            self.assertIn(b" 400 ", plain.recv(100))


class FloodTest(SecureTest):
    def test_wrong_tokens_get_their_cause_and_lock_nobody_out(self):
        token = self.create_token("--level", "viewer")
        for node in self.master, self.agent:
            for _ in range(60):
                wrong = bearer("agora_1_" + os.urandom(8).hex())
                self.assertRefused(
                    request(node, "/state", None, wrong), 401, "is wrong"
                )
            self.assertEqual(
                request(node, "/state", None, bearer(token)).status, 200
            )
            for garbage in "Basic !!!", "Bearer " + "x" * 20_000, "Digest a":
                self.assertEqual(
                    request(
                        node, "/state", None, {"Authorization": garbage}
                    ).status,
                    401,
                )
        self.assertIn(
            "more refusals", self.await_audit(action="any")["refusal"]
        )

    def test_unfinished_handshakes_keep_no_agent_out(self):
        port = self.cluster.address["master1"]
        for i in range(300):
            stalled = self.enterContext(dial(port))
            stalled.sendall((b"", b"\x16\x03\x01\x02", os.urandom(64))[i % 3])
        self.cluster.kill("agent1")
        self.cluster.start("agent1")
        self.assertEqual(self.agora("run", "--", "echo", "in"), "in\n")
