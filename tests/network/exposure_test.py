# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a stranger reaches or reads of machines with public addresses.

The machines have no firewalls. The tests build on each other, in the order of
their names.
"""
import contextlib
import http.client
import itertools
import json
import logging
import re
import socket
import ssl
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

import exposed
import peers
from exposed import await_equal, both, echo, plain_app, spread
from fixture import IdleSite, input_rules, killed
from links import captured
from network import public_addresses
from outside import DATAGRAM, PATIENCE, answering, answers
from production import PublicProduction

OPERATOR, _ = public_addresses(100)
# Each request has it in its query, and each answer repeats PAGE.
MARK, PAGE = b"mark-of-a-visitor", exposed.LARGE_PAGE_WORDS
# One app for each way in which a balancer reaches an instance.
SITES = ("bridge", "cluster", "host")
# In the range of clouds' metadata services, but that of none.
LINK_LOCAL = "169.254.77.7"


class PublicSite(IdleSite, PublicProduction):
    pass


def setting(host, name):
    return re.findall(rf"(?m)^{name} *= *(.*)$",
                      (host.settings / "agent.conf").read_text())


def configure(host, name, value):
    """Also removes the settings whose names begin with `name`."""
    host.stop("agent")
    host.shell(f"sed -i '/^{name}/d' /etc/agora/agent.conf")
    host.start("agent", **{name: value})


def serves(address, port):
    """Whether "80/tcp" gives a page, "53/tcp" a record, or UDP a reply."""
    number, kind = port.split("/")
    if kind == "udp":
        return answers(address, port)
    with contextlib.suppress(OSError), \
            socket.create_connection((address, number), PATIENCE) as link:
        link.sendall(len(DATAGRAM).to_bytes(2) + DATAGRAM if number == "53"
                     else b"GET / HTTP/1.0\r\n\r\n")
        return bool(link.recv(1))
    return False


class ExposureTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.site = PublicSite(servers=1)
        cls.one, cls.two = cls.site.hosts[0], cls.site.add_host()
        cls.site.init()
        exposed.publish_images(cls.site)
        cls.site.insist("app", "list")
        cls.ports = {}
        cls.deploy(cls.one)

    @classmethod
    def deploy(cls, *hosts):
        keys = spread(len(hosts))
        peers.apply(cls.site, plain_app("plain", **keys), echo("echo", **keys),
                    exposed.bridged_echo("bridged", **keys))
        for host in hosts:
            cls.ports[host] = {
                *exposed.echo_ports("echo", host),
                *both(exposed.host_port(cls.site, "bridged", host)),
                f"{exposed.host_port(cls.site, 'plain', host)}/tcp"}

    def setUp(self):
        logging.info("%s", self.id())

    def tearDown(self):
        self.assertEqual(self.one.crashes() + self.two.crashes(), [])

    def reached(self, host, client=None, address=None):
        """The ports that answer a machine, the outside, or the operator."""
        if client:
            with client.entered():
                return self.reached(host, None, address)
        return {port for _, port
                in answering([address or host.public], self.ports[host])}

    def await_reached(self, host, client=None, address=None):
        await_equal(self, lambda: self.reached(host, client, address),
                    self.ports[host])

    def assert_closed_to_the_public(self, host):
        self.assertEqual(self.site.outside.answering(host, self.ports[host]),
                         set())

    def is_advised(self):
        return any("task-ports = cluster" in one["text"]
                   for one in exposed.findings(self.site))

    def test_1_without_a_setting_only_the_cluster_is_admitted(self):
        self.await_reached(self.one, self.one)
        self.assert_closed_to_the_public(self.one)
        for client in self.two, None:
            self.assertEqual(self.reached(self.one, client), set())
        self.assertEqual(setting(self.one, "task-ports"), [])
        self.assertFalse(self.is_advised())

    def test_1_a_neighbour_cannot_route_to_a_container(self):
        address, = re.findall(r"inet (172\.27\.[\d.]+)", self.site.agora(
            "exec", "/plain", "--", "ip", "address"))
        route = f"{address} via {self.one.public}"
        self.two.shell(f"ip route add {route}")
        self.addCleanup(self.two.shell, f"ip route delete {route}")
        for client, count in (self.one, 1), (self.two, 0):
            with client.entered():
                self.assertEqual(len(answering([address], ["8080/tcp"])), count)

    def test_1_containers_reach_link_local_servers_only_on_request(self):
        def reaches_stand_in():
            return [self.site.tool(
                "exec", app, "--", "timeout", "5", "wget", "-qO-",
                f"http://{LINK_LOCAL}/").returncode == 0
                for app in ("/plain", "/member")]

        # The outside's own web server stands in for a metadata service.
        address = [*self.site.outside.enter, "ip", "address"]
        subprocess.check_call([*address, "add", LINK_LOCAL, "dev", "lo"])
        self.addCleanup(subprocess.check_call,
                        [*address, "delete", f"{LINK_LOCAL}/32", "dev", "lo"])
        peers.apply(self.site, plain_app("member", network="cluster"))
        self.addCleanup(self.site.insist, "app", "destroy", "/member", "--wait")
        self.assertEqual(reaches_stand_in(), [False, False])
        self.addCleanup(configure, self.one, "allow-metadata", "false")
        configure(self.one, "allow-metadata", "true")
        await_equal(self, reaches_stand_in, [True, True])

    def test_1_probe_of_all_ports_finds_no_other_way_to_tasks(self):
        self.site.outside.probe(self.one, ["80/tcp", "443/tcp"], optional=[
            # The nodes listen on the advertised address.
            *(f"{port}/tcp" for port in (5050, 5051, 7050, 7051, 8080, 8090))])

    def test_1_then_only_publish_opens_a_port_of_compose(self):
        host = self.one
        with host.entered():
            # Another program has this port, which must stay open.
            self.enterContext(socket.create_server((host.public, 2222)))
        (self.site.directory / "compose.yaml").write_text(json.dumps({
            "name": "shop", "services": {"front": {
                "image": f"{exposed.REGISTRY}/web",
                "ports": ["5432:8080", "25:8080", "22:8080", "3478:51820/udp",
                          "4000:51820/udp"],
                "x-agora": {"publish": ["4000:8080", "4001:51820/udp"]}}}}))
        self.addCleanup(self.site.agora, "down", "--force")
        self.addCleanup(self.site.insist, "app", "destroy", "/taken", "--wait")
        peers.apply(self.site, plain_app(
            "taken", labels={"HAPROXY_0_PORT": "2222"}), wait=False)
        self.site.agora("up", "--wait")
        public = {"4000/tcp", "4001/udp", "2222/tcp"}
        ports = {"5432/tcp", "25/tcp", "22/tcp", "3478/udp", "4000/udp",
                 *public}

        def reached(client):
            with client.entered():
                return {port for _, port in answering([host.public], ports)}
        await_equal(self, lambda: reached(host), ports)
        await_equal(self, lambda: reached(self.site.outside), public)
        self.check_discovery_without_rules(
            {"5432/tcp", "3478/udp", *both(53)}, {"4000/tcp", "4001/udp"})

    def check_discovery_without_rules(self, private, public):
        def served(client):
            ports = sorted(private | public)
            with client.entered(), ThreadPoolExecutor(len(ports)) as pool:
                return set(itertools.compress(ports, pool.map(
                    lambda port: serves(self.one.public, port), ports)))

        # As after a reboot, discovery starts with no agent and no rules.
        with killed(self.one, "agent"):
            self.one.stop("discovery", "INT")
            self.one.shell("nft flush ruleset")
            self.one.start("discovery")
            await_equal(self, lambda: served(self.one), private | public)
            self.assertEqual(served(self.site.outside), public)

    def test_2_a_machine_that_joins_is_admitted_and_protected(self):
        self.site.join(self.two, "worker")
        self.await_reached(self.one, self.two)
        self.deploy(self.one, self.two)
        self.await_reached(self.two, self.one)
        self.assert_closed_to_the_public(self.two)
        self.assertEqual(self.reached(self.two), set())
        self.assertEqual(setting(self.two, "task-ports"), [])
        with self.two.entered():
            await_equal(self, lambda: answering([self.one.public], both(53)),
                        {(self.one.public, port) for port in both(53)})

    def fetch(self, name):
        link = http.client.HTTPConnection(self.one.public, timeout=3)
        try:
            with self.site.outside.entered():
                link.request("GET", f"/large?{MARK.decode()}",
                             headers={"Host": f"{name}.example"})
            return link.getresponse().read()
        except (OSError, http.client.HTTPException):
            return b""
        finally:
            link.close()

    def readable_words(self):
        """Of MARK and PAGE, on the worker's link while each site is visited."""
        found = {}
        for name in SITES:
            with captured(self.two, "eth1") as frames:
                peers.wait(f"{name} answers",
                           lambda: self.fetch(name).endswith(PAGE))
            self.assertGreater(len(frames), exposed.LARGE_PAGE_BYTES)
            found[name] = [word for word in (MARK, PAGE) if word in frames]
        return found

    def assert_encrypted(self):
        self.assertEqual(self.readable_words(), dict.fromkeys(SITES, []))

    def deploy_sites(self):
        keys = {"constraints": [["hostname", "IS", self.two.address]],
                "http": {"httpsOnly": False}}
        peers.apply(
            self.site, plain_app("bridge", **keys),
            plain_app("cluster", network="cluster", **keys),
            {"id": "/host", "image": f"{exposed.REGISTRY}/plain",
             "network": "host", "domains": ["host.example"], **keys,
             "cmd": "exec httpd -f -p $HOST:$PORT0 -h /www"})

    def has_wireguard(self):
        return any("agora-wg" in host.shell("ip link")
                   for host in self.site.hosts)

    def test_2_and_no_page_can_be_read_on_the_link(self):
        self.deploy_sites()
        self.assert_encrypted()
        for fault in ("ip rule delete table 7053",
                      "ip link delete $(wg show interfaces)"):
            self.one.shell(fault)
            self.assert_encrypted()

    def test_2_and_no_request_of_a_masquerading_network(self):
        directory = self.two.settings / "cni"
        directory.mkdir()
        (directory / "own.conf").write_text(json.dumps({
            "cniVersion": "1.0.0", "name": "own", "type": "bridge",
            "bridge": "own0", "isDefaultGateway": True, "ipMasq": True,
            "ipam": {"type": "host-local", "subnet": "10.80.1.0/24"}}))
        configure(self.two, "cni-config-dir", "/etc/agora/cni")
        with self.one.entered():
            server = self.enterContext(
                socket.create_server((self.one.public, 0)))
        server.settimeout(60)
        url = "http://%s:%d/" % server.getsockname() + MARK.decode()
        self.addCleanup(self.site.insist, "app", "destroy", "/caller",
                        "--force", "--wait")
        with captured(self.two, "eth1") as frames:
            peers.apply(self.site, {
                "id": "/caller", "image": f"{exposed.REGISTRY}/plain",
                "network": "own", "cmd": f"wget {url}; sleep 600"}, wait=False)
            link = self.enterContext(server.accept()[0])
            self.assertIn(MARK, link.recv(1000))
        self.assertFalse(MARK in frames)

    def test_2_and_older_network_switches_once_all_peers_answer(self):
        self.site.insist("app", "destroy", "/cluster", "--wait")
        self.site.insist("network", "disable")
        await_equal(self, self.has_wireguard, False)
        with input_rules(self.two, "udp dport 7053 drop"):
            # As release 0.24 has stored them, these settings make no choice.
            self.site.agora("network", "enable")
            self.deploy_sites()
            self.assertEqual(self.readable_words(),
                             dict.fromkeys(SITES, [MARK, PAGE]))
            warning, = exposed.findings(self.site, "network")
            self.assertIn("open UDP port 7053", warning["remedy"])
        await_equal(self, self.readable_words, dict.fromkeys(SITES, []))
        await_equal(self, lambda: exposed.findings(self.site, "network"), [])

    def test_2_and_the_operator_can_choose_clear_text(self):
        self.site.agora("network", "enable", "--no-encrypt")
        await_equal(self, self.has_wireguard, False)
        self.assertEqual(self.readable_words(),
                         dict.fromkeys(SITES, [MARK, PAGE]))
        self.assertEqual(exposed.findings(self.site, "network"), [])
        self.assertNotIn("7053", self.two.shell("ip rule"))
        self.site.agora("network", "enable", "--encrypt")
        for name in SITES:
            self.site.insist("app", "destroy", f"/{name}", "--wait")

    def check_tcp_without_rules(self):
        port, _ = exposed.echo_ports("echo", self.two)
        with self.two.entered():
            self.assertTrue(answers(self.two.public, port))
        self.assertEqual(self.site.outside.answering(self.two, [
            port for port in self.ports[self.two] if port.endswith("tcp")]),
            set())

    def test_3_a_restart_without_masters_admits_the_same_machines(self):
        with killed(self.one, "master"):
            with killed(self.two, "agent"):
                self.assert_closed_to_the_public(self.two)
                # So the rules that follow are those of the new process.
                self.two.shell("nft flush ruleset")
                self.check_tcp_without_rules()
            self.await_reached(self.two, self.one)
            self.assert_closed_to_the_public(self.two)
        self.site.insist("app", "list")

    def test_4_listed_ranges_are_admitted(self):
        configure(self.two, "task-ports-from", f"{OPERATOR}/30")
        self.await_reached(self.two)
        self.await_reached(self.two, self.one)
        self.assert_closed_to_the_public(self.two)
        self.assertEqual(self.reached(self.one), set())

    def test_5_advertised_opens_that_address_and_the_doctor_objects(self):
        configure(self.two, "task-ports", "advertised")
        self.await_reached(self.two, self.site.outside)
        for address in self.two.public6, self.two.private:
            self.assertEqual(self.reached(self.two, address=address), set())
        await_equal(self, self.is_advised, True)

    def test_6_open_lets_all_addresses_answer(self):
        configure(self.two, "task-ports", "open")
        for address in self.two.public, self.two.private:
            self.await_reached(self.two, address=address)
        # The bridge has no IPv6.
        self.assertEqual(
            self.reached(self.two, self.site.outside, self.two.public6),
            set(exposed.echo_ports("echo", self.two)))

    def test_7_a_machine_that_has_left_is_no_longer_admitted(self):
        self.await_reached(self.one, self.two)
        self.two.shell("agorad leave --force --deadline=1s")
        self.assertNotIn("7053", self.two.shell("ip rule"))
        await_equal(self, lambda: self.reached(self.one, self.two), set())
        self.await_reached(self.one, self.one)

    def test_8_the_operator_reaches_a_tenant_from_outside_the_cluster(self):
        self.site.agora("tenant", "create", "team")
        self.site.insist("app", "list", tenant="team")

    def test_8_then_a_tenant_gets_no_certificate_for_a_server(self):
        host = self.one
        (host.disk / "team.token").write_text(
            self.site.agora("token", "create", "--tenant", "team"))
        # Its connection comes from the server, as one through the relay does.
        host.start_daemon(
            "AGORA_CA_FILE=/etc/agora/ca.pem AGORA_TOKEN_FILE=/srv/team.token "
            f"exec agorad discovery --master {host.public}:7050 "
            f"--listen {host.public}:0 --work-dir /srv/team/discovery",
            "test -s /srv/team/discovery/port")
        port = int((host.disk / "team/discovery/port").read_text())
        context = ssl.create_default_context(cafile=host.settings / "ca.pem")
        with host.entered():
            link = self.enterContext(
                socket.create_connection((host.public, port), 60))
        with self.assertRaisesRegex(ssl.SSLError, "IP address mismatch"):
            context.wrap_socket(link, server_hostname=host.public)
