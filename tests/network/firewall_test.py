# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Three servers behind ufw, firewalld and Docker's rules, judged from outside.

Docker's rules filter no input, so only Agora protects the third server.
"""
import concurrent.futures
import contextlib
import http.client
import itertools
import logging
import re
import subprocess
import time
import unittest

import exposed
import peers
import rule_listings
from exposed import await_equal, both, echo, plain_app, spread
from fixture import IdleSite, changed
from host import REGISTRY
from outside import answering, answers, used_ports

BALANCER = ["80/tcp", "443/tcp"]
PLAIN_HTTP = {"http": {"httpsOnly": False}}
SITES = ("plain", "clustered")
EXAMPLE = f"""
id: /web
image: {REGISTRY}/web
port: 8080
domains: [web.example]
http:
  redirectFrom: [www.web.example]
  timeout: 10m
  compress: true
  paths: {{/admin: {{allow: [203.0.113.0/24], users: {{secret: admins}}}}}}
publish: ["51820/udp"]
"""


def visit(balancer, name):
    """The words of exposed.VISIT, or none."""
    link = http.client.HTTPConnection(balancer.public, timeout=3)
    with contextlib.suppress(OSError, http.client.HTTPException), \
            contextlib.closing(link):
        link.request("GET", "/cgi-bin/visit",
                     headers={"Host": f"{name}.example"})
        if (answer := link.getresponse()).status == 200:
            return answer.read().decode().split()
    return []


class FirewallTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        site = cls.site = IdleSite(servers=3)
        cls.hosts, cls.outside = site.hosts, site.outside
        cls.ufw, cls.firewalld, cls.docker = cls.hosts
        cls.pristine = [rule_listings.foreign(host) for host in cls.hosts]
        cls.outputs = [site.init()] + [
            host.shell(site.setup_command(host, "join", "--server",
                                          site.tokens["server"]))
            for host in cls.hosts[1:]]
        logging.info("%s", "\n".join(cls.outputs[1:]))
        exposed.publish_images(site)
        site.insist("app", "list")
        peers.apply(
            site, plain_app("plain", **spread(3), **PLAIN_HTTP),
            plain_app("clustered", network="cluster", **spread(3),
                      **PLAIN_HTTP),
            peers.app("/mesh", **spread(3)), echo("echo", **spread(3)),
            exposed.bridged_echo("bridged", **spread(3)), wait=False)
        cls.mesh = peers.find("/mesh", 3)
        # For each site and machine, a word that a restart would change.
        cls.starts = {}

    def setUp(self):
        logging.info("%s", self.id())

    def tearDown(self):
        self.assertEqual([one for host in self.hosts for one in host.crashes()],
                         [])

    def deploy(self, *apps):
        for app in apps:
            self.addCleanup(self.site.insist, "app", "destroy", app["id"],
                            "--force", "--wait", tenant=app.get("tenant", ""))
        peers.apply(self.site, *apps)

    def await_sites(self):
        """Each balancer reaches each instance, which calls OUTSIDE by name."""
        publics = {host.address: host.public for host in self.hosts}
        missing = set(itertools.product(self.hosts, SITES, publics))
        restarted = set()

        def browse(pair):
            balancer, name = pair
            for _ in publics:
                words = visit(balancer, name)
                if words and words[-1] == publics[words[0]]:
                    missing.discard((balancer, name, words[0]))
                    key = name, words[0]
                    if self.starts.setdefault(key, words[1]) != words[1]:
                        restarted.add(key)

        def still_missing():
            pairs = {one[:2] for one in missing}
            with self.outside.entered(), \
                    concurrent.futures.ThreadPoolExecutor(len(pairs)) as pool:
                list(pool.map(browse, pairs))
            return sorted(f"{name} on {address} through {balancer.public}"
                          for balancer, name, address in missing)
        await_equal(self, still_missing, [])
        self.assertEqual(restarted, set())

    def await_traffic(self):
        self.await_sites()
        for client, server in itertools.product(self.mesh, self.mesh):
            for kind in "tcp", "udp":
                client.await_answer(server.address, server, kind=kind)
        for client in self.mesh:
            peers.wait(f"{client.host} reaches an app by name",
                       lambda: client.ask("mesh", timeout=1)[0] == "/mesh")

    def assigned_ports(self, host):
        return [*exposed.echo_ports("echo", host),
                *both(exposed.host_port(self.site, "bridged", host)),
                f"{exposed.host_port(self.site, 'plain', host)}/tcp"]

    def assert_private(self, host, ports):
        """They answer on the advertised address, and on no public one."""
        # production.md has the firewalls admit no UDP to tasks.
        admitted = {(host.address, port) for port in ports
                    if host is self.docker or port.endswith("tcp")}
        await_equal(self, lambda: admitted - answering([host.address], ports),
                    set())
        self.assertEqual(self.outside.answering(host, ports), set())

    def foreign_rules(self):
        return [rule_listings.foreign(host) for host in self.hosts]

    def assert_recovers(self, fault):
        """Call it right after the fault. Others' rules must stay."""
        start, rules = time.monotonic(), self.foreign_rules()
        self.await_traffic()
        print(f"\n  all was seen to work {time.monotonic() - start:.1f} s "
              f"after {fault}", end=" ", flush=True)
        ports = self.assigned_ports(self.docker)
        await_equal(self, lambda: self.outside.answering(self.docker, ports),
                    set())
        self.assertEqual(self.foreign_rules(), rules)

    def reload_firewalls(self):
        for host in self.hosts:
            host.firewall.reload()

    def test_apps_work_behind_each_firewall_and_its_rules_stay(self):
        self.await_traffic()
        self.assertEqual(self.foreign_rules(), self.pristine)
        for name in SITES:
            self.site.agora("app", "wait", name)

    def test_init_and_join_print_the_commands_of_the_active_firewall(self):
        self.assertEqual(
            [[word for word in ("ufw allow", "firewall-cmd") if word in output]
             for output in self.outputs], [["ufw allow"], ["firewall-cmd"], []])
        self.assertIn("\n  ufw allow from ADDRESS\n", self.outputs[0])

    def test_traffic_returns_after_a_reload(self):
        self.await_traffic()
        self.reload_firewalls()
        self.assert_recovers("a reload")
        self.assertEqual(self.foreign_rules(), self.pristine)

    def test_traffic_returns_after_a_flush_of_iptables(self):
        self.await_traffic()
        self.addCleanup(self.reload_firewalls)
        for host in self.hosts:
            # ufw's policy would drop all input once that chain is empty.
            chain = "FORWARD" if host is self.ufw else ""
            host.shell(f"iptables -F {chain}; iptables -t nat -F")
        self.assert_recovers("iptables -F")

    def test_traffic_returns_after_a_flush_of_the_ruleset(self):
        self.await_traffic()
        try:
            for host in self.hosts:
                host.shell("nft flush ruleset")
            self.assert_recovers("nft flush ruleset")
        finally:
            self.reload_firewalls()
        self.assert_recovers("the firewalls' return")

    def test_traffic_passes_a_last_forward_rule_that_rejects(self):
        self.await_traffic()
        for host in self.hosts:
            self.enterContext(changed(host, "iptables -A FORWARD -j REJECT",
                                      "iptables -D FORWARD -j REJECT"))
        self.assert_recovers("a rule that rejects")

    def test_traffic_passes_a_forward_chain_of_nftables_that_drops(self):
        self.await_traffic()
        for host in self.hosts:
            self.enterContext(changed(host, """nft 'table inet by_hand {
                chain routed { type filter hook forward priority 0
                               policy drop; }; }'""",
                                      "nft delete table inet by_hand"))
        self.assert_recovers("a chain that drops")

    def test_assigned_ports_answer_only_on_the_advertised_address(self):
        for host in self.hosts:
            with self.subTest(host.address):
                self.assert_private(host, self.assigned_ports(host))

    def test_assigned_ports_of_tenants_and_jobs_are_private_too(self):
        keys = {"constraints": [["hostname", "IS", self.docker.address]],
                "portDefinitions": [{"port": 0, "protocol": "udp,tcp"}]}
        self.site.agora("tenant", "create", "shop")
        self.site.insist("app", "list", tenant="shop")
        self.deploy(echo("tenants", tenant="shop", **keys))
        peers.apply(self.site, echo("job", kind="job", **keys), wait=False)
        self.site.agora("job", "run", "/job")
        self.addCleanup(self.site.agora, "job", "stop", "/job")
        self.assert_private(self.docker, [
            port for name in ("tenants", "job")
            for port in exposed.echo_ports(name, self.docker)])

    def test_named_ports_answer_where_the_firewall_admits_them(self):
        used = set().union(*map(used_ports, self.hosts))
        required, mapped, *_ = (number for number in range(31500, 32000)
                                if f"{number}/tcp" not in used)
        self.deploy(
            echo("required", requirePorts=True, **spread(3), portDefinitions=[
                {"port": required, "protocol": "udp,tcp"}]),
            exposed.bridged_echo("mapped", mapped, **spread(3)))
        ports = both(required) + both(mapped)
        self.assertEqual(self.outside.answering(self.ufw, ports), set())
        self.enterContext(changed(
            self.docker, *(f"iptables {verb} DOCKER-USER -o agora0 -j ACCEPT"
                           for verb in ("-I", "-D"))))
        expected = set()
        for host in self.hosts:
            self.addCleanup(host.firewall.close, *ports)
            host.firewall.open(*ports)
            # The bridge has no IPv6.
            expected |= {*itertools.product([host.public], ports),
                         *itertools.product([host.public6], both(required))}
        await_equal(self, lambda: expected.difference(*(
            self.outside.answering(host, ports) for host in self.hosts)), set())

    def test_probe_of_all_ports_reaches_only_the_balancers(self):
        for host in self.hosts:
            with self.subTest(host.address):
                assigned = self.assigned_ports(host)
                tried = self.outside.probe(host, BALANCER)
                self.assertLessEqual(set(assigned), tried)

    def test_doctor_lists_what_the_public_reaches(self):
        def listed():
            found = exposed.findings(self.site)
            return [sorted({port for one in found if one["severity"] == "NOTE"
                            and re.search(rf"\b{host.public}\b", one["text"])
                            for port in re.findall(r"\d+/tcp", one["problem"])})
                    for host in self.hosts]
        await_equal(self, listed, [sorted(BALANCER)] * 3)
        self.assertEqual(self.warnings(), [])

    def warnings(self):
        return [one for one in exposed.findings(self.site)
                if one["severity"] != "NOTE"]

    def curl(self, address, url, *flags):
        """The status, and the body or the target of a redirect."""
        with self.outside.entered():
            body, _, last = subprocess.run(
                ["curl", "-s", "--max-time", "5", "--cacert", "ca.pem",
                 "--connect-to", f"::{address}:", "--write-out",
                 "\n%{http_code} %{redirect_url}", *flags, url], env={},
                capture_output=True, text=True).stdout.rpartition("\n")
        status, _, target = last.partition(" ")
        return int(status), target or (body if status == "200" else "")

    def test_example_runs_on_the_bridge_and_doctor_names_its_closed_port(self):
        self.ufw.shell("""printf 'ann:%s' "$(openssl passwd -6 sesame)" |
                          agora secret set admins""")
        (self.site.directory / "web.yml").write_text(EXAMPLE)
        self.addCleanup(self.site.insist, "app", "destroy", "/web", "--force",
                        "--wait")
        self.site.agora("app", "deploy", "web.yml", "--wait")
        url, ann = "https://web.example/", ("--user", "ann:sesame")
        for host in self.hosts:
            await_equal(self, lambda: [
                self.curl(host.public, url),
                self.curl(host.public, "http://web.example/"),
                self.curl(host.public, "https://www.web.example/"),
                self.curl(host.public, url + "admin/"),
                self.curl(host.public, url + "admin/", *ann),
                self.curl(f"[{host.public6}]", url + "admin/", *ann)
            ], [(200, "home"), (301, url), (301, url), (401, ""),
                (200, "admin"), (403, "")])
        self.assertIn("GET web.example/admin/ 200", self.site.agora(
            "logs", "/web", "--requests", "--since", "10m"))

        port = "51820/udp"
        commands = [f"ufw allow {port}",
                    f"firewall-cmd --permanent --add-port={port}"]
        await_equal(self, lambda: sorted(
            [one["severity"], *(command for command in commands
                                if command in one["remedy"])]
            for one in self.warnings()),
            sorted(["WARNING", command] for command in commands))
        with self.outside.entered():
            self.assertFalse(answers(self.ufw.public, port))
        for host in self.hosts:
            self.addCleanup(host.firewall.close, port)
            host.firewall.open(port)
            self.outside.probe(host, [*BALANCER, port])
        await_equal(self, self.warnings, [])

    def test_when_machines_leave_only_the_rules_of_others_stay(self):
        # This test runs last. Tasks still run, and have nowhere to go.
        for host, pristine in zip(self.hosts[::-1], self.pristine[::-1]):
            with self.subTest(host.address):
                self.assertTrue(rule_listings.of_agora(host))
                host.shell("agorad leave --force --deadline=1s"
                           + " --offline" * (host is self.ufw))
                self.assertEqual(rule_listings.of_agora(host), [])
                self.assertEqual(rule_listings.foreign(host), pristine)
