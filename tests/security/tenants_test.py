# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A tenant gains nothing from children, quota, volumes or its own server."""

import http.server
import json
import shutil
import ssl
import threading

from client import scalars, task
from cluster import BIN, eventually
from secure import TASK_USER, SecureTest, marathon


class TenantsTest(SecureTest):
    shape = {"resources": "cpus:16;mem:4096;disk:1024"}

    def managed_id(self, path):
        listed = json.loads(self.agora("frameworks", "--output", "json"))
        for one in listed["frameworks"]:
            if one.get("lineage", {}).get("path") == path:
                return one["info"]["id"]

    def test_children_keep_their_name_and_user(self):
        token = self.create_token("--role", "a")
        parent = self.scheduler(token, "a")
        parent.accept(parent.offer(), refuse_seconds=1000)
        for name in "other", "a/kid":
            parent.send("SET_CHILD", {"child": {"name": name, "role": "a/x"}})
        child_id = eventually(lambda: self.managed_id("a/kid"))
        self.assertIsNone(self.managed_id("other"))

        # Its framework's user may change later; the task's must not.
        child = self.scheduler(token, "a/x", id=child_id, user=TASK_USER)
        child.launch("pinned")
        child.status("pinned", "TASK_RUNNING")
        [listed] = self.cluster.get("/tasks?task_id=pinned")["tasks"]
        self.assertEqual(listed.get("user"), TASK_USER)

    def test_only_a_guarantee_of_its_own_is_passed_on(self):
        token = self.create_token("--role", "b")
        share = ["quota", "set", "b/x/y", "--guarantee"]
        self.assertFails("has no guarantee", *share, "cpus:1", token=token)
        self.agora("quota", "set", "b", "--guarantee", "cpus:2")
        self.agora(*share, "cpus:1", token=token)
        self.assertFails("cpus", *share, "cpus:3", token=token)

    def test_an_ancestors_volume_is_not_mounted(self):
        agent = self.cluster.get("/slaves")["slaves"][0]["id"]
        self.agora("reserve", agent, "--role", "c", "disk:10")
        self.agora("volume", "create", agent, "v", "--role", "c", "--size", 10)
        below = self.scheduler(self.create_token("--role", "c/d"), "c/d")
        offer = below.offer()
        volumes = [one for one in offer["resources"] if "disk" in one]
        wanted = task(offer, "t", "true", resources=scalars(cpus=1) + volumes)
        below.accept(
            offer, {"type": "LAUNCH", "launch": {"task_infos": [wanted]}}
        )
        self.assertIn("a volume", below.status("t", "TASK_ERROR")["message"])

    def serve(self, tokens):
        """An HTTPS server that collects the tokens that it is sent."""

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                tokens.append(self.headers["Authorization"].split()[1])
                self.send_error(404)

            def log_message(self, *_):
                pass

        server = self.enterContext(
            http.server.HTTPServer(("127.0.0.1", 0), Handler)
        )
        keys = self.cluster.directory / "agent1/security"
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(keys / "node.pem", keys / "node.key")
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return f"https://127.0.0.1:{server.server_port}"

    def test_its_scheduler_gets_tickets_only(self):
        program = shutil.copy(BIN / "agorad", self.cluster.directory)
        root = self.cluster.start_services(
            "--root", "--tenant-program", program
        )
        self.addCleanup(self.agora, "teardown", "--recursive", "services")
        self.agora("tenant", "create", "e")
        token = self.create_token("--tenant", "e")
        app = '{"id": "/web", "cmd": "exec sleep 600"}'
        self.agora("app", "deploy", "-", "--wait", token=token, stdin=app)
        nowhere = ["--no-wait", "--constraint", "hostname:IS:nowhere"]
        self.agora("tenant", "create", "e/kid", *nowhere, token=token)
        tokens = []
        child_id = eventually(lambda: self.managed_id("e/kid"))
        self.scheduler(
            token, "e/kid", id=child_id, webui_url=self.serve(tokens)
        )

        balancer = self.cluster.directory / "balancer.token"
        balancer.write_text(self.create_token("--level", "balancer"))
        address = self.cluster.reserve()
        self.enterContext(self.cluster.serving(address))
        self.cluster.start(
            "discovery",
            "discovery",
            f"--services=https://{root}",
            f"--master={self.cluster.master_list}",
            f"--listen={address}",
            f"--token-file={balancer}",
            f"--work-dir={self.cluster.directory}/discovery",
        )
        self.addCleanup(self.cluster.kill, "discovery")
        eventually(lambda: b"/web" in marathon(address, "GET", "/catalog").data)
        ticket = eventually(lambda: tokens)[0]
        self.assertIn("balancer of e/kid", self.agora("whoami", token=ticket))

        page = marathon(root, "GET", "/tenants/e/kid/v2/apps")
        self.assertEqual(page.getheader("Content-Security-Policy"), "sandbox")


class ManagedBatchTest(SecureTest):
    def test_it_finds_its_masters(self):
        self.cluster.directory.chmod(0o755)
        program = shutil.copy(BIN / "agora", self.cluster.directory)
        self.cluster.start_services("--root")
        # The masters' default address must play no part.
        command = f"{program} --master {self.cluster.reserve()} batch -"
        definition = {"id": "jobs", "cmd": f"echo true | {command}", "mem": 256}
        self.agora("framework", "deploy", "-", stdin=json.dumps(definition))
        [ended] = eventually(
            lambda: self.cluster.get("/frameworks")["completed_frameworks"]
        )
        self.assertEqual(
            [(one["role"], one["state"]) for one in ended["completed_tasks"]],
            [("jobs", "TASK_FINISHED")],
        )
