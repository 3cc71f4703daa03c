# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Who reaches tasks' ports on machines that advertise public addresses.

The machines have no firewalls. The tests build on each other, in the order of
their names.
"""
import json
import logging
import re
import unittest

import exposed
import peers
from exposed import await_equal, both, echo, plain_app, spread
from fixture import IdleSite, killed
from network import public_addresses
from outside import answering

OPERATOR, _ = public_addresses(100)


class PublicSite(IdleSite):
    firewalls = ()

    def add_host(self):
        host = super().add_host()
        host.private, host.address = host.address, host.public
        return host


def setting(host, name):
    return re.findall(rf"(?m)^{name} *= *(.*)$",
                      (host.settings / "agent.conf").read_text())


def configure(host, name, value):
    """Also removes the settings whose names begin with `name`."""
    host.stop("agent")
    host.shell(f"sed -i '/^{name}/d' /etc/agora/agent.conf")
    host.start("agent", **{name: value})


class ExposureTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.site = PublicSite(servers=1)
        cls.one, cls.two = cls.site.hosts[0], cls.site.add_host()
        cls.output = cls.site.init()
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

    def test_1_init_admits_only_the_cluster_and_says_so(self):
        self.await_reached(self.one, self.one)
        self.assert_closed_to_the_public(self.one)
        for client in self.two, None:
            self.assertEqual(self.reached(self.one, client), set())
        self.assertEqual(setting(self.one, "task-ports"), ["cluster"])
        self.assertIn("task-ports", self.output)
        self.assertFalse(self.is_advised())

    def test_1_probe_of_all_ports_finds_no_other_way_to_tasks(self):
        self.site.outside.probe(self.one, ["80/tcp", "443/tcp"], optional=[
            # The nodes listen on the advertised address.
            *(f"{port}/tcp" for port in (5050, 5051, 7050, 7051, 8080, 8090)),
            *both(53)])

    def test_1_then_published_ports_of_compose_keep_answering(self):
        (self.site.directory / "compose.yaml").write_text(json.dumps({
            "name": "shop", "services": {"front": {
                "image": plain_app("front")["image"],
                "ports": ["5432:8080", "27017:8080"]}}}))
        self.addCleanup(self.site.agora, "down", "--force")
        self.site.agora("up", "--wait")
        ports = ["5432/tcp", "27017/tcp"]
        # Its rules follow the balancer's list within a second.
        self.assertIn("10000", listed := (
            self.one.data / "discovery/assigned-ports").read_text().split(","))
        self.assertFalse({"5432", "27017"} & set(listed))
        await_equal(self, lambda: self.site.outside.answering(self.one, ports),
                    {(self.one.public, port) for port in ports})

    def test_2_a_machine_that_joins_is_admitted_and_protected(self):
        self.site.join(self.two, "worker")
        self.await_reached(self.one, self.two)
        self.deploy(self.one, self.two)
        self.await_reached(self.two, self.one)
        self.assert_closed_to_the_public(self.two)
        self.assertEqual(self.reached(self.two), set())
        self.assertEqual(setting(self.two, "task-ports"), ["cluster"])

    def test_3_a_restart_without_masters_admits_the_same_machines(self):
        with killed(self.one, "master"):
            with killed(self.two, "agent"):
                self.assert_closed_to_the_public(self.two)
                # So the rules that follow are those of the new process.
                self.two.shell("nft flush ruleset")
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
        await_equal(self, lambda: self.reached(self.one, self.two), set())
        self.await_reached(self.one, self.one)
