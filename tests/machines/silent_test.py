# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Clients move on from a frozen master or scheduler.

The masters keep a silent session for six minutes here, so a client that waits
for its end fails these tests without any measurement of time.
"""
import contextlib
import json
import signal
import socket
import unittest
from concurrent.futures import ThreadPoolExecutor

from client import Scheduler
from cluster import Cluster, eventually, request


class Silence(unittest.TestCase):
    def start(self, *flags, **shape):
        self.cluster = self.enterContext(
            Cluster(master_flags=["--agent-timeout", "10m"], **shape))
        self.active = self.cluster.start_services(*flags)

    @contextlib.contextmanager
    def frozen(self, name):
        process = self.cluster._processes[name]
        process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            process.send_signal(signal.SIGCONT)

    def test_nodes_and_the_tool_leave_a_frozen_leader(self):
        self.start(masters=3, agents=0, secure=True)
        cluster = self.cluster
        leader = cluster.leader()
        follower = next(one for one in cluster.masters if one != leader)
        masters = ",".join(cluster.address[one] for one in sorted(
            cluster.masters, key=lambda one: one != leader))
        join = cluster.agora("token", "create", "--join", "agent").strip()
        with self.frozen(leader):
            cluster.start("late", "agent", "--master", masters, "--join", join,
                          "--http-listen", cluster.reserve(),
                          "--work-dir", cluster.directory / "late")
            # The scheduler has each token checked by a master.
            eventually(lambda: request(self.active, "/v2/apps").status == 200)
            eventually(lambda: "attached" in cluster.agora(
                "--master", masters, "agents", check=False))
            self.assertIn("services", cluster.agora(
                "--master", cluster.address[follower], "frameworks"))

    def test_a_standby_and_the_tool_leave_a_frozen_scheduler(self):
        self.start(agents=0, secure=False)
        cluster = self.cluster
        standby = cluster.reserve()
        cluster.start("standby", "services", "--master", cluster.master_list,
                      "--listen", standby)
        eventually(lambda: request(standby, "/v2/apps").status == 200)

        def deployments(flags):
            return json.loads(cluster.agora(
                *flags, "--timeout=25s", "--output=json",
                "deployments"))["deployments"]
        ways = [[], [f"--services=http://{standby}"],
                [f"--services=http://{self.active},http://{standby}"]]
        with self.frozen("services"), ThreadPoolExecutor() as pool:
            self.assertEqual(list(pool.map(deployments, ways)), [[], [], []])

    def test_a_plaintext_root_leaves_a_frozen_tenant(self):
        self.start("--root", agents=0, secure=False)
        cluster = self.cluster
        cluster.agora("tenant", "create", "t", "--no-wait", "--force")
        [tenant] = eventually(lambda: [
            one["info"]["id"] for one in json.loads(cluster.agora(
                "frameworks", "--output=json"))["frameworks"]
            if "lineage" in one])
        # As for a frozen process, the kernel accepts and nobody answers.
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.enterContext(contextlib.closing(Scheduler(
            cluster.http["master1"], id=tenant, roles=["t"],
            capabilities=[{"type": "MULTI_ROLE"}],
            webui_url=f"http://127.0.0.1:{silent.getsockname()[1]}")))
        eventually(lambda: b"may or may not" in request(
            self.active, "/tenants/t/v2/apps/a", method="DELETE").data)
        silent.setblocking(False)
        methods = []
        with contextlib.suppress(BlockingIOError):
            while True:
                with silent.accept()[0] as connection:
                    methods += connection.recv(100).split()[:1]
        self.assertEqual(methods.count(b"DELETE"), 1)
        self.assertIn(b"OPTIONS", methods)
