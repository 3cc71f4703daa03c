# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora forward`, and the master's route to exec sessions."""

import contextlib
import json
import os
import pty
import select
import socket
import subprocess

from client import JSON
from cluster import BIN, eventually, request
from exec_test import read_until
from node import ContainerTest, leave_the_host
from secure import bearer
from two_tenants import TwoTenantsTest

# It greets with its task's id. The client's first line says what to do then.
SERVER = """
import os, socket, struct, sys, threading
def serve(client):
    with client, client.makefile("rb") as reader:
        client.sendall(os.environ["MESOS_TASK_ID"].encode() + b"\\n")
        order = reader.readline().strip()
        if order == b"reverse":
            client.sendall(reader.read()[::-1])
        if order == b"keep":
            client.shutdown(socket.SHUT_WR)
            kept[:] = reader.read()
        if order == b"tell":
            client.sendall(kept)
        if order == b"reset":
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                              struct.pack("ii", 1, 0))
        while order == b"echo" and (data := reader.read1()):
            client.sendall(data)
kept = bytearray()
server = socket.create_server((sys.argv[1], int(sys.argv[2])))
while True:
    threading.Thread(target=serve, args=server.accept()[:1]).start()
"""


def app(name, address="127.0.0.1 $PORT0", **more):
    return {"id": name, "cpus": 0.1, "mem": 128, "env": {"SERVER": SERVER},
            "cmd": f'exec /usr/bin/python3 -c "$SERVER" {address}', **more}


def read_all(client):
    return b"".join(iter(lambda: client.recv(1 << 20), b""))


class Client:
    def next_port(self, tool):
        line = tool.stdout.readline()
        self.assertTrue(line, self.errors.read_text())
        return int(line.split()[0].split(":")[1])

    def forward(self, *arguments, **variables):
        """Returns the tool, and its first local port once the task answers."""
        self.errors = self.cluster.directory / "forward.log"
        tool = self.enterContext(subprocess.Popen(
            [BIN / "agora", "forward", *arguments], text=True,
            stdout=subprocess.PIPE,
            stderr=self.enterContext(self.errors.open("w")),
            env={**self.cluster.environment, **variables,
                 "AGORA_MASTER": self.cluster.master_list}))
        self.addCleanup(tool.terminate)
        port = self.next_port(tool)
        eventually(lambda: self.greeting(port))
        return tool, port

    def greeting(self, port):
        with socket.create_connection(("127.0.0.1", port), 60) as client:
            return client.recv(200).decode().strip()

    def connect(self, port, order):
        client = self.enterContext(
            socket.create_connection(("127.0.0.1", port), 60))
        self.assertTrue(client.recv(200))
        client.sendall(order + b"\n")
        return client

    def await_connections(self, count):
        line = f"\nagora_agent_forwarded_connections {count}\n".encode()
        eventually(lambda: line in request(self.agent, "/metrics").data)

    def assertCarriesData(self, port):
        data = os.urandom(3 << 20)
        client = self.connect(port, b"reverse")
        client.sendall(data)
        client.shutdown(socket.SHUT_WR)
        self.assertTrue(read_all(client) == data[::-1])


class ForwardTest(Client, ContainerTest):
    has_services = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        file = cls.files / "db.json"
        file.write_text(json.dumps(app("/db", ports=[5432])))
        cls.cluster.agora("app", "deploy", file, "--wait")

    def test_either_side_may_close_its_half_first(self):
        _, port = self.forward("/db")
        self.assertEqual(port, 5432)
        self.assertCarriesData(port)
        with self.connect(port, b"keep") as client:
            self.assertEqual(read_all(client), b"")
            client.sendall(b"late")
        eventually(lambda: read_all(self.connect(port, b"tell")) == b"late")
        self.assertNotEqual(self.forward("/db")[1], port)

    def test_stalled_and_reset_connections_leave_the_others_alone(self):
        tool, port = self.forward("/db", ":5432")
        other = self.connect(port, b"echo")
        with self.connect(port, b"echo") as stalled:
            sent = 0
            while select.select([], [stalled], [], 0.3)[1]:
                sent += stalled.send(bytes(1 << 20))
                self.assertLess(sent, 400 << 20)
            self.assertCarriesData(port)
        with self.assertRaises(ConnectionResetError):
            read_all(self.connect(port, b"reset"))
        self.await_connections(1)
        other.sendall(b"x")
        self.assertEqual(other.recv(1), b"x")
        tool.kill()
        self.await_connections(0)

    def test_another_user_needs_to_be_allowed(self):
        def greeting_of_nobody(*flags):
            _, port = self.forward("/db", ":5432", *flags)
            return subprocess.run(
                ["bash", "-c", f"head -c1 </dev/tcp/127.0.0.1/{port}"],
                user="nobody", capture_output=True, timeout=60).stdout

        self.assertFalse(greeting_of_nobody())
        self.assertIn("--allow-user", self.errors.read_text())
        self.assertTrue(greeting_of_nobody("--allow-user=nobody"))

    def test_connections_are_limited(self):
        # The next test must not meet an agent that is still closing them.
        self.addCleanup(self.await_connections, 0)
        _, other = self.forward("/db", ":5432")
        _, port = self.forward("/db", ":5432")
        self.await_connections(0)
        for one in [port, other] * 64:
            self.connect(one, b"echo")
        self.assertRaises(ConnectionResetError, self.greeting, port)
        self.assertIn("too many connections", self.errors.read_text())
        self.agora("exec", "/db", "--", "true")

    def test_new_connections_find_the_new_instance(self):
        _, port = self.forward("/db", "6000:5432")
        old = self.greeting(6000)
        self.agora("app", "restart", "/db", "--wait")
        eventually(lambda: self.greeting(port) not in (old, ""))

    def test_bad_ports_and_those_of_the_machine_are_refused(self):
        with socket.create_server(("127.0.0.1", 6001)):
            self.assertIn("only at its own ports",
                          self.agora("forward", "/db", ":6001", code=1))
            self.assertIn("cannot listen",
                          self.agora("forward", "/db", "6001:5432", code=1))
        for word in "http", "0", "1:", "1:2:3", "65536":
            self.assertIn("is not [LOCAL:]PORT",
                          self.agora("forward", "/db", word, code=2))

    def test_bridge_reaches_the_tasks_localhost_and_its_address(self):
        both = app("web", "127.0.0.1 80", port=80,
                   networks=[{"mode": "container/bridge"}])
        both["cmd"] += " & " + app("", "${IP%% *} 81")["cmd"]
        both["cmd"] = "IP=$(hostname -I); " + both["cmd"]
        self.deploy("apps", both)
        tool, _ = self.forward("/web", ":80", ":81", ":6001")
        port = self.next_port(tool)
        eventually(lambda: self.greeting(port))
        with socket.create_server(("127.0.0.1", 6001)):
            self.assertRaises(OSError, self.greeting, self.next_port(tool))
        self.assertIn("nothing listens on the task's port 6001",
                      self.errors.read_text())

    def test_only_a_bare_shell_gets_the_terminal_without_flags(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        shell = "exec", "/db", "--", "sh"
        self.assertEqual(self.agora(*shell, stdin="echo ignored\n"), "")
        tool = self.spawn(*shell, "-c", "tty", stdin=theirs, stdout=theirs)
        self.assertEqual(tool.wait(), 1)
        tool = self.spawn(*shell, stdin=theirs, stdout=theirs)
        read_until(ours, "# ")
        os.write(ours, b"tty && exit 7\n")
        self.assertEqual(tool.wait(), 7)

    def test_other_origins_are_refused(self):
        agent = self.cluster.get("/slaves")["slaves"][0]["id"]
        for headers, status in (({}, 200), ({"Origin": "null"}, 403),
                                ({"Content-Type": "text/plain"}, 415)):
            answer = request(
                self.cluster.http["master1"], f"/agora/exec/{agent}",
                '{"type": "GET_TASKS"}', {**JSON, **headers})
            self.assertEqual(answer.status, status)


class RightsTest(Client, TwoTenantsTest):
    @classmethod
    def setUpClass(cls):
        leave_the_host()
        super().setUpClass()

    def test_only_the_tenants_operators_get_in_and_are_audited(self):
        self.deploy("alpha", app("/db"))
        owner = self.create_token("--tenant", "alpha", "--name", "ann")
        viewer = self.create_token("--tenant", "alpha", "--level", "viewer")
        _, port = self.forward("/db", AGORA_TOKEN=owner)
        self.assertCarriesData(port)
        task, = (one for one in self.cluster.get("/tasks")["tasks"]
                 if one["id"] == self.greeting(port))
        number = task["discovery"]["ports"]["ports"][0]["number"]
        self.await_audit(principal="ann", action="forward",
                         target=f"{task['id']}:{number}")
        self.assertFails("viewer", "forward", "/db", token=viewer)

        parent = task["statuses"][-1]["container_status"]["container_id"]
        session = json.dumps({
            "type": "LAUNCH_NESTED_CONTAINER_SESSION",
            "launch_nested_container_session": {
                "container_id": {"parent": parent, "value": "shell"},
                "command": {"value": "true"}}})
        for token in viewer, self.tokens["bravo"], owner:
            for node, path in (
                (self.master, f"exec/{task['slave_id']}"),
                (self.agent,
                 f"forward?container={parent['value']}&port={number}"),
            ):
                answer = request(node, f"/agora/{path}", session,
                                 {**JSON, **bearer(token)})
                self.assertEqual(answer.status, 200 if token == owner else 403)
        self.await_audit(principal="ann", action="exec", target=task["id"])
        self.await_audit(action="forward",
                         target=f"{parent['value']}:{number}")

        client = self.connect(port, b"echo")
        self.agora("token", "revoke", owner)
        with contextlib.suppress(ConnectionResetError):
            self.assertEqual(read_all(client), b"")
