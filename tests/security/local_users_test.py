# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Whom a cluster without security serves, of the users of its own machine."""

import json
import os
import pwd
import shutil
import signal
import socket
import subprocess
import unittest
from unittest import mock

from cluster import BIN, Cluster, eventually, request
from secure import IS_ROOT

REFUSAL = "serves only root and the user who started it"


def run_as(user, *command):
    return subprocess.run(
        command, user=user, cwd="/", env={"PATH": os.defpath}, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=100).stdout


@unittest.skipUnless(IS_ROOT, "it acts as other users")
class LocalUsersTest(unittest.TestCase):
    """`daemon` has started it through sudo, and has allowed `bin`."""

    @classmethod
    def setUpClass(cls):
        flags = ["--allow-user=bin"]
        sudo = {"SUDO_UID": str(pwd.getpwnam("daemon").pw_uid)}
        with mock.patch.dict(os.environ, sudo):
            cls.cluster = cls.enterClassContext(
                Cluster(secure=False, master_flags=flags, agent_flags=flags))
            cls.services = cls.cluster.start_services("--root", *flags)
        # Others may not be able to enter the build directory.
        cls.cluster.directory.chmod(0o755)
        cls.tool = [shutil.copy(BIN / "agora", cls.cluster.directory),
                    f"--master={cls.cluster.master_list}"]

    def test_another_user_runs_nothing(self):
        self.assertIn(REFUSAL, run_as(
            "nobody", *self.tool, "run", "--user=root", "--", "id", "-u"))
        self.assertIn(REFUSAL, run_as("nobody", *self.tool, "app", "list"))

    def test_plain_curl_works_for_the_chosen_users_only(self):
        for address in self.services, *self.cluster.http.values():
            for user in "root", "daemon", "bin", "nobody":
                status = run_as(user, "curl", "-so/dev/null", "-w%{http_code}",
                                f"{address}/help")
                self.assertEqual(status, "403" if user == "nobody" else "200")

    def test_a_task_of_another_user_is_served(self):
        script = (f"curl -s {self.services}/ping; id -un; "
                  f"{' '.join(self.tool)} agents")
        printed = run_as("daemon", *self.tool, "run", "--user=nobody", "--",
                         "sh", "-c", script)
        self.assertRegex(printed, "(?s)pongnobody.*attached")

    def test_a_tenant_serves_the_same_users(self):
        self.cluster.agora("tenant", "create", "team")
        for user, expected in ("daemon", "pong"), ("nobody", REFUSAL):
            eventually(lambda: expected in run_as(user, "curl", "-s", *(
                framework.get("webui_url", "") + "/ping"
                for framework in self.cluster.get("/frameworks")["frameworks"]
                if framework["name"] == "team")))

    def test_a_closed_connection_does_not_pass_for_roots(self):
        app = json.dumps({"id": "/sent", "cmd": "true", "instances": 0})
        host, port = self.services.split(":")
        scheduler = self.cluster.process("services")
        # The request is accepted only after its sender has gone.
        scheduler.send_signal(signal.SIGSTOP)
        try:
            os.seteuid(pwd.getpwnam("nobody").pw_uid)
            with socket.create_connection((host, port)) as client:
                client.sendall(
                    f"POST /v2/apps HTTP/1.1\r\nHost: {host}\r\n"
                    f"Content-Length: {len(app)}\r\n\r\n{app}".encode())
        finally:
            os.seteuid(0)
            scheduler.send_signal(signal.SIGCONT)
        eventually(lambda: request(self.services, "/v2/apps", app.replace(
            "sent", "later")).status == 201)
        self.assertEqual(request(self.services, "/v2/apps/sent").status, 404)
