# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A secure cluster with the projects /shop and /victim, and a tenant.

The tenant `team` has groups of the same names. The task policy allows much, so
that only the rules of projects refuse a definition.
"""

import json
import pathlib
import ssl
import struct

from client import JSON
from cluster import connect, eventually
from images import write_layout
from node import leave_the_host
from registries import MockRegistry
from secure import TOOL, bearer, dial, marathon
from two_tenants import TwoTenantsTest

SHARED = pathlib.Path("/run/shared")
TASK = {"cpus": 0.01, "mem": 32}


def varint(value):
    return bytes([value & 127 | 128]) + varint(value >> 7) if value > 127 \
        else bytes([value])


def field(number, *parts):
    """One Protobuf field of bytes, texts or a message."""
    data = b"".join(one.encode() if isinstance(one, str) else one
                    for one in parts)
    return varint(number << 3 | 2) + varint(len(data)) + data


def ask_in_session(address, ca_file, token, request):
    """Sends the bytes of a ToolRequest, and returns those of the response."""
    context = ssl.create_default_context(cafile=ca_file)
    with context.wrap_socket(dial(address), server_hostname="localhost") \
            as link, link.makefile("rb") as source:

        def exchange(kind, content):
            if content:
                link.sendall(struct.pack(">IBQ", len(content) + 9, kind, 1)
                             + content)
            length, _, _ = struct.unpack(">IBQ", source.read(13))
            return source.read(length - 9)

        link.sendall(b"agora\0\0\1")
        opening = bytes([8, 1, 16, TOOL]) + field(6, token)
        link.sendall(struct.pack(">IBQ", len(opening) + 9, 1, 1) + opening)
        source.read(8)
        session = 0
        for place, byte in enumerate(exchange(0, b"")[1:]):
            session |= (byte & 127) << 7 * place
            if byte < 128:
                break
        head = struct.pack(">5Q?", session, 1, 0, 0, 0, False)
        answer = exchange(4, head + field(1, b"\x08\x01", request))
        # A frame without a body is an acknowledgement.
        while len(answer) <= len(head):
            answer = exchange(0, b"")
        return answer[len(head):]


class ProjectsBase(TwoTenantsTest):
    shape = {
        **TwoTenantsTest.shape,
        "agent_flags": [f"--allowed-host-paths={SHARED}"],
    }
    tenants = {"team": ()}

    @classmethod
    def setUpClass(cls):
        leave_the_host()
        SHARED.mkdir()
        SHARED.chmod(0o777)
        super().setUpClass()
        layout = write_layout(cls.cluster.directory / "image")
        cls.registry = cls.enterClassContext(MockRegistry(layout))
        cls.image = f"{cls.registry.address}/busybox"
        for role in "*", "services":
            cls.agora("policy", "set", role, "--users", "root,nobody",
                      "--host-paths", SHARED, "--privileged")
        cls.shop = cls.create_token("--project", "shop", "--name", "ci")
        cls.victim = cls.create_token("--project", "victim")
        cls.viewer = cls.create_token("--project", "shop", "--level", "viewer")
        cls.of_team = cls.create_token("--tenant", "team", "--project", "shop")

    def setUp(self):
        self.links = {}
        self.addCleanup(lambda: [one.close() for one in self.links.values()])

    @classmethod
    def app(cls, name, command="echo started", **keys):
        return {"id": name, "cmd": f"{command}; exec sleep 900", **TASK,
                "image": cls.image, "minReadySeconds": 0,
                "taskKillGracePeriodSeconds": 0, **keys}

    @classmethod
    def job(cls, name, command="true", **keys):
        return {"id": name, "cmd": command, "image": cls.image, **TASK, **keys}

    @classmethod
    def put(cls, token, definition, *command):
        command = command or ("app", "deploy", "-", "--wait")
        return cls.agora(*command, token=token, stdin=json.dumps(definition))

    @classmethod
    def listed(cls, *command, token=None):
        return json.loads(cls.agora(*command, "--output", "json", token=token))

    @classmethod
    def task_of(cls, name, tenant=""):
        """The running task of an app, as the administrator sees it."""
        path = f"/tenants/{tenant}" if tenant else ""
        return eventually(lambda: json.loads(marathon(
            cls.root, "GET", f"{path}/v2/apps{name}/tasks").data)["tasks"])[0]

    def http(self, address, method, path, token, body=None):
        """The status and the body. It does not wait for a stream's end."""
        link, headers = connect(address, {**JSON, **bearer(token)})
        # A handshake for each of thousands of requests would be slow.
        link = self.links.setdefault(address, link)
        link.request(method, path, None if body is None else json.dumps(body),
                     headers)
        response = link.getresponse()
        is_endless = response.chunked and (
            "event-stream" in response.getheader("Content-Type", "")
            or body == {"type": "SUBSCRIBE"})
        data = b"" if is_endless else response.read()
        if is_endless:
            self.links.pop(address).close()
        return response.status, data.decode(errors="replace")

    def row(self, token, request, node="master1"):
        return ask_in_session(self.cluster.address[node], self.cluster.ca_file,
                              token, request).decode(errors="replace")
