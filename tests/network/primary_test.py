# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""An app's name follows its primary, on three machines."""
import json
import logging
import pathlib
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

import fixture
import yaml
from fixture import killed
from peers import app, apply, wait
from production import SERVERS

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLE = ROOT / "docs/examples/redis.yml"
REFUSED = ["ConnectionRefusedError"]


def install_redis(host):
    """From the unpacked package, which tasks may not be able to reach."""
    into = host.disk / "redis"
    into.mkdir()
    for library in SERVERS.glob("usr/lib/*/liblzf.so.1"):
        shutil.copy(library, into)
    for name in "redis-server", "redis-cli":
        shutil.copy(SERVERS / "usr/bin" / name, into)
        script = host.disk / "sbin" / name
        script.write_text("#!/bin/sh\nLD_LIBRARY_PATH=/srv/redis "
                          f'exec /srv/redis/{name} "$@"\n')
        script.chmod(0o755)


class PrimaryTest(fixture.TwoMachinesTest):
    # Sentinel's connections would hold each replica for the whole drain.
    init_flags = ("--services-setting=drain-timeout=1s",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.site.join(cls.site.add_host(), "worker")

    def primaries(self, path, tenant=""):
        tasks = self.site.get(f"/v2/apps{path}", tenant)["app"]["tasks"]
        return [task["host"] for task in tasks if task["primary"]]

    def diagnosis(self):
        report = json.loads(self.site.tool("doctor", "--output=json").stdout)
        return " ".join(one["problem"] for one in report["findings"]
                        if one["check"] in ("primary", "network"))

    def other_primary(self):
        """A slow restart can move it to the master's and client's machine."""
        hosts = self.primaries("/cache/redis")
        if hosts == [self.one.address]:
            self.site.tool("exec", "/cache/sentinel", "--", "redis-cli", "-p",
                           "26379", "sentinel", "failover", "main")
        elif len(hosts) == 1:
            return hosts[0]

    def test_a_tenants_name_leads_to_the_only_claimant(self):
        self.site.agora("tenant", "create", "a")
        web, = self.deploy(app("a:/web", self.one))
        first, second, third = self.deploy(app(
            "a:/db", instances=3, numbered=True, allow=["/web"],
            constraints=[["hostname", "UNIQUE"]], env={"GATED": "1"},
            primary={"port": 8080, "intervalSeconds": 0.2}), wait=False)
        web.await_answer("replicas.db", third)
        self.assertEqual(web.ask("db"), REFUSED)
        wait("the doctor misses a primary",
             lambda: "no instance passes" in self.diagnosis())

        second.become_ready()
        web.await_answer("db", second)
        self.assertEqual(self.primaries("/db", "a"), [second.host])
        self.assertEqual({web.ask("db")[1] for _ in range(20)},
                         {second.address})
        self.assertEqual({web.ask("replicas.db")[1] for _ in range(40)},
                         {first.address, third.address})
        self.assertEqual(self.diagnosis(), "")
        for name in "db", second.address:
            self.assertEqual(web.ask_held(name)[1], second.address)
        with killed(self.one, "master"):
            self.assert_reaches(web, "db", second)

        first.become_ready()
        wait("two claims block the name", lambda: web.ask("db") == REFUSED)
        wait("the doctor sees both",
             lambda: "2 instances claim" in self.diagnosis())
        self.assertEqual(web.ask_held("db")[1], second.address)

        # Its kernel still answers pings, and keeps the connections.
        with self.two.frozen():
            web.await_answer("db", first)
            self.assertEqual(self.primaries("/db", "a"), [first.host])
            wait("the connection is closed", lambda: "ESTAB" not in web.shell(
                f"ss -tn dst {web.resolve('db')} dport = 8080"))
        self.assertEqual(web.ask_held("db"), ["ConnectionAbortedError"])
        self.assertEqual(web.ask_held(second.address)[1], second.address)
        wait("its claim counts again", lambda: web.ask("db") == REFUSED)

    def test_redis_takes_writes_after_its_primary_loses_power(self):
        for host in self.site.hosts:
            install_redis(host)
        # The first machine has the only master, so it must not get number 0.
        sentinel, server = yaml.safe_load(EXAMPLE.read_text())
        elsewhere = [["hostname", "UNLIKE", self.one.address]]
        apply(self.site, sentinel,
              {**server, "instances": 2,
               "constraints": server["constraints"] + elsewhere})
        client, = self.deploy(app("/cache/client", self.one))
        self.site.agora("apply", EXAMPLE, "--wait", "--wait-timeout=2m")

        def redis(words, host="redis"):
            return client.shell(
                f"timeout 2 redis-cli -h {host} {words} 2>&1").strip()

        wait("a write succeeds", lambda: redis("set a 1") == "OK")
        wait("it is replicated",
             lambda: redis("get a", "replicas.redis") == "1")
        self.assertIn("READONLY", redis("set a 2", "replicas.redis"))
        host = wait("the primary is on another machine", self.other_primary)
        with ThreadPoolExecutor() as pool:
            blocked = pool.submit(
                client.shell, "redis-cli -h redis blpop nothing 0 2>&1")
            wait("a client waits",
                 lambda: "blocked_clients:1" in redis("info clients"))
            lost, = (one for one in self.site.hosts if one.address == host)
            with lost.powered_off():
                began = time.monotonic()
                wait("writes resume", lambda: redis("set b 2") == "OK")
                logging.info("writes paused for %.1f s",
                             time.monotonic() - began)
                self.assertEqual(redis("get a"), "1")
                self.assertIn("Error", blocked.result(60))
        wait("the old primary is a replica",
             lambda: redis("info replication").count("state=online") == 2)
        self.assertNotIn(self.primaries("/cache/redis"), ([], [host]))
