# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of security: one secure cluster for each class."""

import contextlib
import getpass
import json
import os
import pathlib
import socket
import ssl
import struct
import subprocess
import unittest

from client import JSON, Scheduler
from cluster import BIN, INHERITED, Cluster, LeaderAddress, eventually, request

ROOT = pathlib.Path(__file__).resolve().parents[2]
IS_ROOT = os.geteuid() == 0
TASK_USER = "nobody" if IS_ROOT else getpass.getuser()
AGENT, SCHEDULER, EXECUTOR, TOOL, REPLICA = range(1, 6)


def bearer(token):
    return {"Authorization": token and f"Bearer {token}"}


def dial(address):
    host, port = address.split(":")
    return socket.create_connection((host, int(port)), timeout=30)


def open_session(
    address, kind, ca_file=None, node=None, token="", more=b"", keep=None
):
    """Asks an actor port for a session: returns the refusal, or None.

    `node` is a directory with node.pem and node.key. The connection stays open
    as long as the ExitStack `keep`.
    """
    connection = dial(address)
    if ca_file:
        context = ssl.create_default_context(cafile=ca_file)
        if node:
            context.load_cert_chain(node / "node.pem", node / "node.key")
        connection = context.wrap_socket(
            connection, server_hostname="localhost"
        )
    size = bytes([len(token) & 127 | 128, len(token) >> 7])
    content = bytes([8, 1, 16, kind, 50]) + size + token.encode() + more
    with contextlib.ExitStack() as own, connection.makefile("rb") as reader:
        (keep or own).enter_context(connection)
        connection.sendall(
            b"agora\0\0\1"
            + struct.pack(">IBQ", len(content) + 9, 1, 1)
            + content
        )
        length, answer = struct.unpack(">8xIB", reader.read(13))
        text = reader.read(length - 1)[9:]
        return None if answer == 2 else text.decode()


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
