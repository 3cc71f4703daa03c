# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Small subnets and unfit machines, and what the doctor says of them."""
import json
import re

import fixture
from fixture import TUNNEL_PORT, changed, input_rules, killed
from outages import restart
from peers import app, apply, find, leases, running, wait


class ProblemsTest(fixture.TwoMachinesTest):
    init_flags = ("--no-network",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.site.agora("network", "enable", "--agent-prefix=29")
        # The other three are the subnet's, the gateway's and the broadcast.
        cls.addresses = 5

    def setUp(self):
        super().setUp()
        self.destroy(*(one["id"] for one
                       in self.site.read("app", "list")["apps"]))
        wait("all is well", lambda: not (
            self.findings() or leases(self.one) or leases(self.two)))

    def await_finding(self, pattern):
        wait(f"the doctor says {pattern}",
             lambda: re.search(pattern, self.findings()))

    def test_reused_address_of_a_server_admits_no_old_client(self):
        db, kept, web = self.deploy(
            app("/db", self.one, allow=["/web"]), app("/kept", self.one),
            app("/web", self.two))
        web.await_answer("db", db)
        web.await_answer("kept", kept)
        flow = dict(kind="udp", source=("", 4000), timeout=1)
        hosts = web.resolve("db"), db.address
        for host in hosts:
            web.ask(host, **flow)
        # The client's machine keeps the rules that lead to the old server.
        with killed(self.two, "agent"):
            self.destroy("/db")
            heir, = (one for one in self.deploy(app(
                "/heir", self.one, allow=[], instances=self.addresses - 1))
                if one.address == db.address)
            for host in hosts:
                web.ask(host, **flow)
            self.assert_denied(web, *hosts)
            self.assert_reaches(web, kept.address, kept)
            self.assertEqual(heir.received(), [])

    def test_reused_address_of_a_client_has_no_old_rights(self):
        db, web = self.deploy(app("/db", self.one, allow=["/web"]),
                              app("/web", self.two))
        flow = dict(kind="udp", source=("", 4000))
        web.await_answer(db.address, db, **flow)
        with killed(self.one, "agent"):
            self.destroy("/web")
            heir, = (one for one in self.deploy(
                app("/heir", self.two, instances=self.addresses))
                if one.address == web.address)
            heir.ask(db.address, timeout=1, text="heir", **flow)
            self.assert_denied(heir, db.address)
            self.assertNotIn("heir", db.received())

    def test_doctor_names_an_exhausted_subnet(self):
        apply(self.site, app("/many", self.two, instances=self.addresses + 1),
              wait=False)
        find("/many", self.addresses)
        self.await_finding(r"10\.0\.0\.2.*addresses")

    def test_doctor_names_an_overlap(self):
        route = "10.217.0.0/16 dev eth0"
        with changed(self.two, f"ip route add {route}",
                     f"ip route delete {route}"):
            self.await_finding(r"10\.0\.0\.2.*10\.217\.0\.0/16")

    def test_doctor_names_a_blocked_port(self):
        with input_rules(self.two, f"udp dport {TUNNEL_PORT} drop"):
            self.await_finding(str(TUNNEL_PORT))

    def test_doctor_names_a_smaller_mtu(self):
        with input_rules(self.two, "ip protocol udp ip length > 1300 drop"):
            self.await_finding("MTU")

    def test_doctor_names_a_small_table_of_neighbours(self):
        """The real setting is of the whole kernel, so a file stands in."""
        def report():
            return self.site.tool("doctor").stdout
        self.deploy(app("/db", self.two))
        self.assertNotIn("gc_thresh3", report())
        place = "/proc/sys/net/ipv4/neigh"
        with changed(self.two, f"""mount -t tmpfs tmpfs {place}
                     mkdir {place}/default
                     echo 3 >{place}/default/gc_thresh3""", f"umount {place}"):
            wait("it is named", lambda: "gc_thresh3=8192" in report())

    def submit(self, definition, *words):
        """Returns all that the command prints."""
        file = self.site.directory / "submitted.json"
        file.write_text(json.dumps([definition]))
        done = self.site.tool(*words, file)
        return done.stdout + done.stderr

    def test_allow_that_matches_nothing_gets_a_warning(self):
        closed = app("/a/db", allow=["wbe", "db", "/a", "/", "*", "other:/x"])
        for words in (["apply"], ["app", "deploy"]):
            text = self.submit(closed, *words, "--dry-run")
            self.assertIn("allows /a/wbe", text)
            self.assertEqual(text.count(" allows "), 1, text)

    def test_mistyped_network_is_named(self):
        self.addCleanup(self.destroy, "/typo")
        reason = "no agent can run it; .* lacks network:clutser"
        typo = app("/typo", network="clutser")
        self.submit(typo, "app", "deploy")
        wait("the network is named", lambda: re.search(
            f"Room: {reason}", self.site.agora("explain", "app", "/typo")))
        self.assertRegex(self.submit(typo, "app", "deploy", "--force", "--wait",
                                     "--wait-timeout=3s"), reason)

    def test_agent_without_nft_starts_no_task(self):
        with changed(self.two, "mount --bind /dev/null /usr/sbin/nft",
                     "umount /usr/sbin/nft"):
            # Its tasks' assigned ports would be open to strangers.
            self.two.stop("agent")
            output = self.two.shell("""
                timeout 20 agorad agent --config /etc/agora/agent.conf || :
                cat /var/log/agora/agent/agorad.log""")
            self.assertRegex(output, "cannot start.*install nftables, or set")
            self.two.start("agent", **{"task-ports": "open"})
            self.await_finding("nft")
            apply(self.site, app("/db", self.two), wait=False)
            wait("explain names the feature", lambda: "network:cluster"
                 in self.site.agora("explain", "app", "/db"))
            self.assertEqual(running("/db"), [])
        self.two.shell("sed -i /^task-ports.=/d /etc/agora/agent.conf")
        restart(self.two, ["agent"])
        find("/db")
