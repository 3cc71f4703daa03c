# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The built project `work-list`, which is the current directory."""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import threading
import unittest

from cluster import BIN, SECURE_ADDRESSES, eventually, request
from queue_process import get, put, scheduler
from secure import IS_ROOT, SecureTest, bearer


class Generator(unittest.TestCase):
    def test_refuses_bad_names_and_overwrites_nothing(self):
        here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

        def new(name):
            return subprocess.run([BIN / "agora", "framework", "new", name],
                                  cwd=here, capture_output=True).returncode
        for name in ("", "A", "a b", "a/b", ".", "a-", 'a"', "api", "tasks",
                     "a" * 64):
            self.assertEqual(new(name), 2, name)
        self.assertEqual(os.listdir(here), [])
        (here / "used").mkdir()
        for file in ("used/main.cpp", "file"):
            (here / file).write_text("mine")
            self.assertEqual(new(file.split("/")[0]), 1)
            self.assertEqual((here / file).read_text(), "mine")
        self.assertEqual(os.listdir(here / "used"), ["main.cpp"])
        (here / "empty").mkdir()
        self.assertEqual(new("empty"), 0)


class OnSecureCluster(SecureTest):
    shape = {"masters": 3, "agent_flags": ["--attributes", "rack:a"],
             "resources": "cpus:4;mem:4096"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # A confined tenant does not see the host's /tmp.
        cls.shared = pathlib.Path(cls.enterClassContext(
            tempfile.TemporaryDirectory(dir="/opt" if IS_ROOT else None)))
        cls.shared.chmod(0o777)
        cls.program = shutil.copy("build/bin/work-list", cls.shared)
        cls.cluster.start_services("--root", "--tenant-program",
                                   shutil.copy(BIN / "agorad", cls.shared))

    def deploy(self, *flags, **options):
        definition = pathlib.Path("framework.json").read_text().replace(
            "/usr/local/bin", str(self.shared))
        self.agora(*flags, "framework", "deploy", "-", "--wait",
                   stdin=definition, **options)

    def locate(self, name):
        """The API's address, as `agora explain framework` shows it."""
        address = eventually(lambda: re.search(
            r"its API is at https://(\S+)",
            self.tool("explain", "framework", name).stdout))[1]
        SECURE_ADDRESSES[address] = self.cluster
        return address

    def kill_managed_scheduler(self):
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if os.path.samefile(process / "exe", self.program):
                    return os.kill(int(process.name), 9)
            except OSError:
                continue
        self.fail("the scheduler does not run")

    def test_acknowledged_items_run_once_through_kills(self):
        self.deploy()
        self.addCleanup(self.agora, "framework", "remove", "work-list", "--yes")
        acknowledged = []
        stop = threading.Event()

        def submit(client):
            address = None

            def attempt(name):
                nonlocal address
                tried, address = address or self.locate("work-list"), None
                if put(tried, name, command=f"echo $ITEM >>{self.shared}/done",
                       constraints=["rack:IS:a"]) in (200, 201):
                    address = tried
                return address
            while not stop.is_set():
                name = f"{client}-{len(acknowledged)}"
                eventually(lambda: attempt(name))
                acknowledged.append(name)

        leader = self.cluster.leader()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            clients = [pool.submit(submit, name) for name in "abc"]
            try:
                for step in (self.kill_managed_scheduler,
                             lambda: self.cluster.kill(leader),
                             self.kill_managed_scheduler, stop.set):
                    goal = len(acknowledged) + 30
                    eventually(lambda: len(acknowledged) >= goal)
                    step()
            finally:
                stop.set()
        for client in clients:
            client.result()
        self.cluster.start(leader)
        eventually(lambda: get(self.locate("work-list")).get("done")
                   == len(acknowledged))
        self.assertCountEqual((self.shared / "done").read_text().split(),
                              acknowledged)

    def test_tenant_gets_tokens_audit_metrics_and_explanations(self):
        self.agora("tenant", "create", "team", "--limit", "cpus:2;mem:2048")
        self.addCleanup(self.agora, "tenant", "remove", "team", "-r", "--yes")
        owner, viewer, stranger = (
            self.create_token("--name", name, "--level", level, "--role", role)
            for name, level, role in (("owner", "operator", "team"),
                                      ("viewer", "viewer", "team"),
                                      ("stranger", "operator", "other")))
        self.deploy("--tenant", "team", token=owner)
        api = self.locate("team/work-list")
        eventually(lambda: "done" in get(api))
        for token, read, change in ((None, 401, 401), (stranger, 403, 403),
                                    (viewer, 200, 403), (owner, 200, 201)):
            for path in ("/items", "/metrics", "/agora/explain"):
                self.assertEqual(
                    request(api, path, headers=bearer(token)).status, read)
            self.assertEqual(put(api, "a", bearer(token), command="true"),
                             change)
        self.await_audit(action="add_item", principal="owner",
                         role="team/work-list")
        put(api, "b", command="true", constraints=["rack:IS:b"])
        put(api, "c", command="false")
        eventually(lambda: get(api) == {"waiting": 1, "running": 0, "done": 1,
                                        "failed": 1})
        eventually(lambda: "constraint rack:IS:b" in self.agora(
            "explain", "framework", "team/work-list", token=viewer))
        metrics = request(api, "/metrics").data.decode().splitlines()
        for line in ("queue_items 3", "agora_scheduler_tasks_waiting 1",
                     'agora_scheduler_tasks_ended_total{outcome="failed"} 3'):
            self.assertIn(line, metrics)

    def test_standby_forwards_and_takes_over(self):
        token = self.create_token("--name", "pair", "--level", "operator",
                                  "--role", "pair")
        active, standby = (self.enterContext(scheduler(
            self.cluster, self.program, "--name", "pair", "--role", "pair",
            env={"AGORA_TOKEN": token})) for _ in range(2))
        api = standby.address
        self.assertEqual(put(api, "a", command="sleep 600"), 201)
        self.assertIn(b"\nagora_scheduler_active 0",
                      request(api, "/metrics").data)
        active.kill()
        eventually(lambda: get(api).get("running") == 1)
        self.assertEqual(put(api, "a", command="sleep 600"), 200)
        self.assertEqual(put(api, "a", command="other"), 409)
        self.assertEqual(request(api, "/items/a", method="DELETE").status, 204)
        eventually(lambda: b'"killed"} 1' in request(api, "/metrics").data)
        standby.terminate()
        self.assertEqual(standby.wait(), 0)

    def test_malformed_requests_get_400_and_store_nothing(self):
        api = self.enterContext(
            scheduler(self.cluster, self.program, "--name", "strict")).address
        wrong = [{"cpus": -1}, {"cpus": "1"}, {"mem": 1e300}, {"cpu": 1},
                 {"command": "a\0"}, {"constraints": "a"},
                 *({"constraints": [one]} for one in (
                     1, "a", "a:NEAR:b", "a:LIKE:(", "a:MAX_PER:x", ":UNIQUE"))]
        for body in ("", "{", "[]", "{}", "[" * 9000, b"\xff",
                     *(json.dumps({"command": "true", **one})
                       for one in wrong)):
            self.assertEqual(
                request(api, "/items/a", body, method="PUT").status, 400, body)
        for name in ("a%20b", "%ff", "%zz", "a" * 129):
            self.assertEqual(put(api, name, command="true"), 400, name)
        self.assertEqual(sum(get(api).values()), 0)
