# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of security: one secure cluster for each class."""

import contextlib
import getpass
import json
import os
import pathlib
import subprocess
import unittest

from actor_port import (AGENT, EXECUTOR, REPLICA, SCHEDULER, TOOL,  # noqa: F401
                        dial, open_session)
from client import JSON, Scheduler
from cluster import BIN, INHERITED, Cluster, LeaderAddress, eventually, request

ROOT = pathlib.Path(__file__).resolve().parents[2]
IS_ROOT = os.geteuid() == 0
TASK_USER = "nobody" if IS_ROOT else getpass.getuser()


def bearer(token):
    return {"Authorization": token and f"Bearer {token}"}


class SecureTest(unittest.TestCase):
    shape = {}
    master_flags = ()
    master = LeaderAddress()

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(
            Cluster(
                secure=True,
                **cls.shape,
                master_flags=["--default-user", TASK_USER, *cls.master_flags],
            )
        )
        cls.agent = cls.cluster.http["agent1"]

    @classmethod
    def tool(cls, *arguments, token=None, stdin="", env=None):
        """Runs the admin tool, as the administrator unless told otherwise."""
        cls.cluster.prepare_for(arguments)
        return subprocess.run(
            [BIN / "agora", *map(str, arguments)],
            input=stdin,
            text=True,
            capture_output=True,
            timeout=100,
            env=env
            or {
                **cls.cluster.environment,
                **INHERITED,
                "AGORA_MASTER": cls.cluster.master_list,
                **({"AGORA_TOKEN": token} if token else {}),
            },
        )

    @classmethod
    def agora(cls, *arguments, **options):
        done = cls.tool(*arguments, **options)
        assert done.returncode == 0, (arguments, done.stdout, done.stderr)
        return done.stdout

    @classmethod
    def create_token(cls, *flags):
        return cls.agora("token", "create", *flags).strip()

    def assertFails(self, text, *arguments, **options):
        done = self.tool(*arguments, **options)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(text, done.stderr)

    def assertRefused(self, response, status, text):
        self.assertEqual(response.status, status, response.data)
        self.assertIn(text, response.data.decode())

    def scheduler(self, token, role, **info):
        made = Scheduler(
            self.master,
            bearer(token),
            roles=[role],
            **info,
            capabilities=[{"type": "MULTI_ROLE"}],
        )
        self.enterContext(contextlib.closing(made))
        self.addCleanup(self.tool, "teardown", made.id["value"])
        return made

    def stored_files(self):
        """Yields paths and contents, while the nodes remove some files."""
        for directory, _, names in os.walk(self.cluster.directory):
            for path in map(pathlib.Path(directory).joinpath, names):
                with contextlib.suppress(FileNotFoundError):
                    if path.is_file():
                        yield path, path.read_bytes()

    def audit(self, *flags, **options):
        answer = json.loads(
            self.agora(
                "audit", "--limit", "0", "--output", "json", *flags, **options
            )
        )
        return [record["audit"] for record in answer.get("records", [])]

    def await_audit(self, **fields):
        return eventually(
            lambda: [
                record
                for record in self.audit()
                if fields.items() <= record.items()
            ]
        )[0]


def marathon(address, method, path, body=None, token=None):
    return request(
        address,
        path,
        body and json.dumps(body),
        {**JSON, **(bearer(token) if token else {})},
        method,
    )
