# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Names, virtual addresses and policy, probed from within tasks."""
import collections
import itertools
import json
import re
from concurrent.futures import ThreadPoolExecutor

import fixture
import peer
from clients import Instance, fetch
from fixture import BRIEFLY, HEALTH, OUTSIDE, TUNNEL_PORT, input_rules
from host import CLIENT
from network import run
from peers import app, apply, command, find, running, wait

OF_NONE = ["/shop/web", "/shopping"]
OF_A = ["a:/shop/web", "a:/shop/cart", "a:/shopping"]
MEMBERS = [*OF_NONE, *OF_A, "b:/shop/web", "b:/api"]
OUTSIDERS = {"/shop/host": "host", "a:/shop/host": "host",
             "/shop/bridge": "container/bridge",
             "a:/shop/bridge": "container/bridge"}
# Each server's `allow`, and all the clients that reach it.
POLICIES = {
    "/shop/open": (None, OF_NONE),
    "/shop/db": (["/shop/web"], ["/shop/web"]),
    "/shop/group": (["/shop"], ["/shop/web"]),
    "/shop/shared": (["a:/shop"], ["a:/shop/web", "a:/shop/cart"]),
    "/shop/public": (["*"], MEMBERS),
    "/shop/closed": ([], []),
    "a:/shop/open": (None, OF_A),
    "a:/shop/db": (["/shop/web"], ["a:/shop/web"]),
    "a:/shop/group": (["/shop"], ["a:/shop/web", "a:/shop/cart"]),
    "a:/shop/shared": (["b:/api", ":/shopping"], ["b:/api", "/shopping"]),
    "a:/shop/public": (["*"], MEMBERS),
    "a:/shop/closed": ([], [])}
ON_BOTH = {"instances": 2, "constraints": [["hostname", "UNIQUE"]]}


def full_name(name):
    tenant, _, path = name.rpartition(":")
    return ".".join(filter(None, [*reversed(path.split("/")), "apps", tenant,
                                  "agora.internal"]))


class TrafficTest(fixture.TwoMachinesTest):
    """The servers are on the first machine, and each client is on both."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for tenant in "ab":
            cls.site.agora("tenant", "create", tenant)
        # First, so that no unconfined task has prepared the machine for it.
        cls.site.agora("run", "--network=cluster", "--", "true", tenant="a")
        cls.tasks = collections.defaultdict(list)
        for task in cls.deploy(
            *(app(name, cls.one, allow=allow)
              for name, (allow, _) in POLICIES.items()),
            *(app(name, **ON_BOTH) for name in MEMBERS),
            *(app(name, cmd=command(name, ""), network=None, port=None,
                  networks=[{"mode": mode}], **ON_BOTH)
              for name, mode in OUTSIDERS.items())
        ):
            cls.tasks[task.name].append(task)
        cls.virtual = {
            f"{one.get('tenant', '')}:{one['name']}".lstrip(":"): one["address"]
            for one in cls.site.read("network", "show")["services"]}
        for name, (_, allowed) in POLICIES.items():
            for client in cls.tasks_of(allowed[:1]):
                client.await_answer(cls.virtual[name], *cls.tasks[name])
        cls.web = cls.tasks["a:/shop/web"][1]
        cls.db, = cls.tasks["a:/shop/db"]

    @classmethod
    def tasks_of(cls, names):
        return [task for name in names for task in cls.tasks[name]]

    def wrong_answers(self, client):
        cases = []
        for server in self.tasks_of(POLICIES):
            expected = ([server.name, server.address, client.address]
                        if client.name in POLICIES[server.name][1] else None)
            cases += itertools.product(
                [server.name], [expected], ["tcp", "udp"],
                [full_name(server.name), self.virtual[server.name],
                 server.address])
        answers = client.ask_all([
            dict(host=host, kind=kind, timeout=30 if expected else 2)
            for _, expected, kind, host in cases])
        return [f"{client.name} on {client.host} to {name} as {host} by {kind}:"
                f" {answer}"
                for (name, expected, kind, host), answer in zip(cases, answers)
                if (answer if len(answer) > 1 else None) != expected]

    def test_matrix_of_tenants_policies_and_network_modes(self):
        with ThreadPoolExecutor(8) as pool:
            wrong = sum(pool.map(self.wrong_answers,
                                 self.tasks_of([*MEMBERS, *OUTSIDERS])), [])
        self.assertFalse(len(wrong), "\n".join(wrong[:40]))

    def test_denied_connection_is_refused_and_has_no_name(self):
        for client in self.tasks_of(["a:/shop/cart", "b:/api"]):
            self.assertIsNone(client.resolve(full_name(self.db.name)))
            for host in (self.db.address, self.virtual[self.db.name]):
                self.assertEqual(client.ask(host), ["ConnectionRefusedError"])

    def test_changed_policy_holds_for_new_and_open_connections(self):
        cart = self.tasks["a:/shop/cart"][1]
        for allowed, denied in (self.web, cart), (cart, self.web):
            server, = self.deploy(
                app("a:/shop/changing", self.one, allow=[allowed.name[2:]]))
            allowed.await_answer("changing", server)
            self.assert_denied(denied, "changing", server.address)
            self.assertEqual(allowed.ask_held("changing")[0], server.name)
        self.assertEqual(self.web.ask_held("changing", BRIEFLY),
                         ["TimeoutError"])

    def test_task_reaches_itself_by_its_name(self):
        closed, = self.tasks["a:/shop/closed"]
        for kind in ("tcp", "udp"):
            self.assertEqual(closed.ask("closed", kind)[0], closed.name)

    def test_short_names_depend_on_group_and_tenant(self):
        for host in ("db", "DB", "db.", "db.shop"):
            self.assert_reaches(self.web, host, self.db)
            self.assert_reaches(self.tasks["/shop/web"][1], host,
                                *self.tasks["/shop/db"])
        stranger = self.tasks["a:/shopping"][1]
        self.assertIsNone(stranger.resolve("open"))
        self.assert_reaches(stranger, "open.shop", *self.tasks["a:/shop/open"])
        self.assertIsNone(self.tasks["b:/shop/web"][1].resolve("public.shop"))

    def test_an_alias_is_a_name_in_the_group_but_displaces_no_app(self):
        server, = self.deploy(app("a:/shop/aliased", self.one,
                                  allow=["/shop/web"],
                                  aliases=["My_DB", "mail.example", "db"]))
        for host in ("my_db", "mail.example", "my_db.shop"):
            self.web.await_answer(host, server)
        self.assert_reaches(self.web, "db", self.db)
        self.assertIsNone(self.tasks["a:/shopping"][1].resolve("my_db"))
        self.assertIn("/shop/aliased", self.site.agora(
            "explain", "connection", "/shop/web", "my_db:8080", tenant="a"))

    def test_numbered_instances_have_names(self):
        ring = self.deploy(app("a:/shop/ring", numbered=True, allow=[],
                               **ON_BOTH))
        for client, server in itertools.product(ring, ring):
            client.await_answer(f"{server.variables['AGORA_INSTANCE']}.ring",
                                server)
        self.assertIsNone(ring[0].resolve("2.ring"))

    def test_mesos_names_resolve(self):
        for client in self.tasks["/shop/web"]:
            client.await_answer("db.shop.services.mesos",
                                *self.tasks["/shop/db"])
            self.assertEqual(client.resolve("leader.mesos"), self.one.address)

    def test_task_reaches_the_outside_but_not_the_reverse(self):
        peer.Server("outside").listen(8080)
        for kind in ("tcp", "udp"):
            self.assertEqual(self.web.ask(OUTSIDE, kind),
                             ["outside", "-", self.two.address])
        self.assertEqual(self.web.resolve(OUTSIDE), CLIENT)
        self.assertIsNone(self.web.resolve("missing.example"))
        public, = self.tasks["/shop/public"]
        run("ip", "route", "add", public.address, "via", public.host)
        self.assert_denied(peer.Commands(None), public.address)

    def test_jobs_and_commands_are_clients(self):
        apply(self.site, {"kind": "job", "id": "/shop/report", "tenant": "a",
                          "network": "cluster", "cpus": 0.01, "mem": 64,
                          "cmd": "curl -fsSm 20 group:8080 && "
                                 f"! curl -m 20 {self.db.address}:8080"})
        self.site.agora("job", "run", "/shop/report", "--wait", tenant="a")
        self.assertIn("a:/shop/open", self.site.agora(
            "run", "--network=cluster", "--", "curl", "-fsSm20",
            "open.shop:8080", tenant="a"))

    def test_containers_of_a_pod_share_an_address(self):
        ports = {"first": 8080, "second": 8081}
        apply(self.site, {
            "id": "/shop/pod", "tenant": "a", "allow": ["/shop/web"],
            "network": "cluster",
            "containers": [
                {"name": name, "resources": {"cpus": 0.01, "mem": 64},
                 "exec": {"command": {"shell": command(name, port)}}}
                for name, port in ports.items()]}, wait=False)
        for name, port in ports.items():
            container, = find(name)
            self.web.await_answer("pod", container, port=port)
            self.assert_reaches(container, "group",
                                *self.tasks["a:/shop/group"])
        self.assert_denied(self.tasks["a:/shop/cart"][0], container.address)

    def test_vip_labels_give_names_and_addresses_within_the_tenant(self):
        server, = self.deploy(app("a:/legacy", self.one, port=None, container={
            "portMappings": [{
                "containerPort": 8080, "protocol": "udp,tcp",
                "labels": {"VIP_0": "/old:80", "VIP_1": "192.0.2.7:80"}}]}))
        hosts = "old.marathon.l4lb.thisdcos.directory", "192.0.2.7"
        for client, host in itertools.product(self.tasks["a:/shop/web"], hosts):
            client.await_answer(host, server, port=80)
            self.assert_reaches(client, host, server, port=80)
        self.assert_denied(self.tasks["b:/api"][1], *hosts,
                           self.web.resolve(hosts[0]), port=80)

    def test_balancer_and_health_checks_pass_an_empty_allow(self):
        for task in self.deploy(app("/front", allow=[], healthChecks=HEALTH,
                                    domains=["front.example"], **ON_BOTH,
                                    http={"httpsOnly": False})):
            wait(f"the balancer reaches {task.host}", lambda: isinstance(
                answer := fetch(self.one.address, "front"), Instance)
                and answer.host == task.address)

    def test_balancer_serves_only_the_ports_that_ask_for_it(self):
        ports = {"/private": 29001, "/published": 29002}
        for name, labels in zip(ports, ({}, {"HAPROXY_0_ENABLED": "true"})):
            self.deploy(app(name, allow=[], labels=labels, container={
                "portMappings": [{"servicePort": ports[name]}]}))

        def is_served(name):
            return self.web.ask(self.one.address, port=ports[name])[0] == name

        wait("the balancer serves a port", lambda: is_served("/published"))
        self.assertFalse(is_served("/private"))
        self.assertNotIn("Balancer",
                         self.site.agora("explain", "app", "/private"))
        self.assertNotIn("/private", self.site.tool("doctor").stdout)

    def test_mapped_host_port_is_open_to_other_networks(self):
        server, = self.deploy(app(
            "/mapped", self.one, allow=[], port=None, container={
                "portMappings": [{"containerPort": 8080, "hostPort": 0}]}))
        port = int(server.variables["PORT0"])
        for client in self.tasks_of([*OUTSIDERS, "a:/shop/web"]):
            self.assertEqual(client.ask(server.host, port=port)[0], "/mapped",
                             f"{client.name} on {client.host}")

    def test_only_ready_instances_get_connections(self):
        ready, unready = self.deploy(app(
            "a:/shop/slow", env={"GATED": "1"}, healthChecks=HEALTH, **ON_BOTH),
            wait=False)
        ready.become_ready()
        self.web.await_answer("slow", ready)
        for _ in range(20):
            self.assert_reaches(self.web, "slow", ready)
        unready.become_ready()
        self.web.await_answer("slow", unready)

    def test_forged_source_does_not_arrive(self):
        # The second sender may connect, but not under another's address.
        target, = self.tasks["a:/shop/group"]
        for sender, owner in itertools.product(
                self.tasks_of(["b:/api", "a:/shop/cart"]),
                self.tasks["a:/shop/web"]):
            sender.ip("address", "add", owner.address, "dev", "lo")
            for host in (target.address, self.virtual[target.name]):
                # The owner's flow exists, so conntrack knows the datagram.
                flow = dict(kind="udp", source=(owner.address, 4000))
                self.assertEqual(owner.ask(host, **flow)[0], target.name)
                self.assertEqual(sender.ask(host, timeout=0.02, text="forged",
                                            **flow), ["TimeoutError"])
            sender.ip("address", "delete", f"{owner.address}/32", "dev", "lo")
        self.assert_reaches(self.web, "group", target)
        self.assertNotIn("forged", target.received())

    def test_only_agents_send_to_the_tunnel(self):
        # No packet of vxlan is this short. The other port shows that the
        # counters see what is not dropped.
        ports = TUNNEL_PORT, 7099
        for host in self.site.hosts:
            self.enterContext(input_rules(host, ";".join(
                f"udp dport {port} udp length 14 counter" for port in ports)))
        targets = ["127.0.0.1", self.one.address, self.two.address, *(
            re.sub(r"\d+$", "1", task.address) for task in (self.web, self.db))]
        for sender in self.tasks_of(["a:/shop/web", *OUTSIDERS]):
            sender.ask_all([dict(host=host, kind="udp", port=port, timeout=0.02)
                            for host in targets for port in ports])
        peer.Commands(None).ask(self.one.address, "udp", TUNNEL_PORT, BRIEFLY)
        for host in self.site.hosts:
            tunnel, other = map(int, re.findall(
                r"packets (\d+)", host.shell("nft list table ip test")))
            self.assertEqual(tunnel, 0)
            self.assertGreater(other, 0)

    def test_udp_client_with_a_fixed_port_moves_on(self):
        flow = dict(kind="udp", source=("", 4001))
        addresses = set()
        for host in self.site.hosts:
            server, = self.deploy(app("a:/shop/log", host))
            self.web.await_answer("log", server, **flow)
            addresses.add(self.web.resolve("log"))
        self.assertEqual(len(addresses), 1)

    def test_upgrade_waits_for_an_open_connection(self):
        first = app("a:/shop/pool", self.one)
        old, = self.deploy(first)
        self.web.await_answer("pool", old)
        answer = self.web.ask_held("pool")
        self.deploy({**first, "cmd": command("successor")}, wait=False)
        wait("new connections avoid the old instance", lambda: all(
            self.web.ask("pool")[0] == "successor" for _ in range(30)))
        # The stop of an idle app takes as long as this one's otherwise would.
        self.deploy(app("/idle", self.one))
        self.destroy("/idle")
        self.assertEqual(self.web.ask_held("pool"), answer)
        self.web.close_held("pool")
        wait("the old instance has ended", lambda: not running(old.name))

    def test_canary_gets_its_share_of_connections(self):
        stable = app("a:/shop/next", self.one,
                     canary={"steps": [{"percent": 20}], "minRequests": 0})
        self.deploy(stable)
        canary, = self.deploy({**stable, "cmd": command("canary")}, wait=False)
        self.web.await_answer("next", canary)
        address = self.web.resolve("next")
        counts = collections.Counter(self.web.ask(address)[0]
                                     for _ in range(400))
        self.assertEqual(set(counts), {"a:/shop/next", "canary"})
        # This is six standard deviations. An even split would give 200.
        self.assertAlmostEqual(counts["canary"], 80, delta=48)

    def test_bandwidth_installs_a_limit_in_each_direction(self):
        before = self.two.shell("ip -brief link show type ifb")
        limited, = self.deploy(app("/limited", self.two, bandwidth="50Mbit"))
        self.assertEqual(self.two.shell("tc qdisc").count("rate 50Mbit"), 2)
        self.assert_reaches(limited, "open.shop", *self.tasks["/shop/open"])
        self.destroy("/limited")
        wait("its device is gone",
             lambda: self.two.shell("ip -brief link show type ifb") == before)

    def test_large_messages_cross_the_tunnel(self):
        self.assert_reaches(self.web, "db", self.db, text="x" * 20000)

    def test_explain_connection_probes(self):
        def explain(status, *words):
            done = self.site.tool("--output=json", "explain", "connection",
                                  *words, tenant="a")
            self.assertEqual(done.returncode, status, done)
            return json.loads(done.stdout)
        good = explain(0, "/shop/web", "db:8080")
        self.assertEqual(good["address"], self.virtual[self.db.name])
        self.assertEqual([one["address"] for one in good["instances"]],
                         [self.db.address])
        self.assertTrue(good["probed_from"])
        self.assertIn("refused",
                      explain(1, "/shop/web", "db:81")["probe_error"])
        self.assertFalse(explain(1, "/shop/cart", "db:8080").get("is_allowed"))
        self.assertTrue(explain(1, "/shop/web", "bd:8080")["tried"])
