# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agorad discovery --dns-listen`, asked by dnspython."""
import random
import socket
import time

import dns.flags
import dns.message
import dns.query
import dns.rcode
from cluster import eventually
from fixture import ServicesTest

HOST = "127.0.0.1"


class Dns(ServicesTest):
    def setUp(self):
        self.start()
        address = self.cluster.reserve()
        self.port = int(address.split(":")[1])
        self.cluster.start(
            "discovery", "discovery", "--services", f"http://{self.services}",
            "--dns-listen", address, "--dns-ttl", "1s",
            "--work-dir", str(self.cluster.directory / "discovery"))
        self.await_zone()

    def await_zone(self):
        eventually(lambda: self.code("none.mesos") == "NXDOMAIN")

    def ask(self, name, kind="A", send=dns.query.tcp, **more):
        return send(dns.message.make_query(name, kind, **more), HOST,
                    port=self.port, timeout=30)

    def code(self, name, kind="A"):
        return dns.rcode.to_text(self.ask(name, kind).rcode())

    def records(self, name, kind="A", **more):
        return [record for records in self.ask(name, kind, **more).answer
                for record in records]

    def ports(self, name):
        return sorted(record.port for record in self.records(name, "SRV"))

    def test_the_names_of_mesos_dns(self):
        self.deploy("/shop/web", instances=2, portDefinitions=[
            {"name": "http"}, {"name": "stats", "protocol": "udp"}])
        http, stats = map(sorted, zip(*(
            task["ports"] for task in self.tasks("/shop/web"))))
        for task in ("web.shop", "web-shop", "WEB-Shop"):
            for framework in ("services.mesos", "services.slave.mesos"):
                found, = self.records(f"{task}.{framework}", send=dns.query.udp)
                self.assertEqual(found.address, HOST)
                self.assertEqual(self.ports(f"_{task}._tcp.{framework}"), http)
                self.assertEqual(
                    self.ports(f"_stats._{task}._udp.{framework}"), stats)
        response = self.ask("_web-shop._tcp.services.mesos", "SRV")
        self.assertEqual(response.answer[0].ttl, 1)
        self.assertEqual(len(response.additional), 2)
        for record in response.answer[0]:
            self.assertEqual(self.records(record.target)[0].address, HOST)
        for name, kind, code in [("web.shop.services.mesos", "AAAA", "NOERROR"),
                                 (response.question[0].name, "A", "NOERROR"),
                                 ("shop.services.mesos", "A", "NOERROR"),
                                 ("hop.services.mesos", "A", "NXDOMAIN"),
                                 ("web.example", "A", "REFUSED"),
                                 ("notmesos", "A", "REFUSED"),
                                 ("mesos", "AXFR", "REFUSED")]:
            self.assertEqual((self.code(name, kind), self.records(name, kind)),
                             (code, []), name)
        self.cluster.agora("app", "destroy", "/shop/web", "--wait")
        eventually(lambda: self.code("web-shop.services.mesos") == "NXDOMAIN")

    def test_an_instance_outlives_the_last_answer_that_named_it(self):
        # Meanwhile, the answers of any earlier process expire.
        self.deploy("/web", minReadySeconds=1.5, portDefinitions=[{}])
        asked_at = time.monotonic()
        self.assertTrue(self.records("web.services.mesos"))
        self.cluster.agora("app", "destroy", "/web", "--wait")
        self.assertGreaterEqual(time.monotonic() - asked_at, 1)

    def test_a_server_outlives_its_last_answer(self):
        self.deploy("/web", portDefinitions=[{}])
        asked_at = time.monotonic()
        self.assertTrue(self.records("web.services.mesos"))
        self.cluster.stop("discovery")
        self.assertGreaterEqual(time.monotonic() - asked_at, 1)

    def test_the_zone_names_its_server_and_follows_the_edns_rules(self):
        for send in dns.query.udp, dns.query.tcp:
            server, = self.records("mesos", "NS", send=send)
            self.assertEqual(self.records("mesos", "SOA")[0].mname,
                             server.target)
            self.assertEqual(self.records(server.target, send=send)[0].address,
                             HOST)
            query = dns.message.make_query("mesos", "NS")
            # make_query() of dnspython 2.3 resets the version to 0.
            query.use_edns(1)
            newer = send(query, HOST, port=self.port, timeout=30)
            self.assertEqual((newer.rcode(), newer.edns, newer.answer),
                             (dns.rcode.BADVERS, 0, []))
        self.assertEqual(self.ask("mesos", want_dnssec=True).ednsflags,
                         dns.flags.DO)
        query = dns.message.make_query("mesos", "NS", use_edns=0)
        wire = query.to_wire()
        two_options = wire[:11] + b"\2" + wire[12:] + wire[-11:]
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(30)
            for bad in two_options, wire[:15]:
                client.sendto(bad, (HOST, self.port))
                response = dns.message.from_wire(client.recv(512))
                self.assertEqual((response.id, response.rcode()),
                                 (query.id, dns.rcode.FORMERR))

    def test_only_numbered_instances_have_a_name_before_they_are_ready(self):
        self.deploy("/db", wait=False, numbered=True, instances=2,
                    healthChecks=[{"protocol": "TCP"}])
        eventually(lambda: self.records("1.db.services.mesos"))
        self.assertEqual(self.records("db.services.mesos"), [])
        self.assertEqual(self.code("2.db.services.mesos"), "NXDOMAIN")

    def test_a_large_answer_is_truncated_over_udp_and_outlives_restarts(self):
        self.deploy("/web", portDefinitions=[{}] * 100)
        name = "_web._tcp.services.mesos"
        ports = sorted(self.tasks("/web")[0]["ports"])
        self.assertEqual(self.ports(name), ports)
        for more, limit in (({}, 512), ({"payload": 4096}, 1232)):
            with socket.socket(type=socket.SOCK_DGRAM) as client:
                client.settimeout(30)
                client.sendto(dns.message.make_query(
                    name, "SRV", **more).to_wire(), (HOST, self.port))
                wire = client.recv(65535)
            self.assertTrue(limit / 2 < len(wire) <= limit, len(wire))
            self.assertTrue(dns.message.from_wire(wire).flags & dns.flags.TC)
        self.cluster.kill("services")
        self.cluster.kill("discovery")
        self.cluster.start("discovery")
        self.await_zone()
        self.assertEqual(self.ports(name), ports)

    def test_garbage_and_idle_connections_keep_no_client_out(self):
        self.deploy("/web")
        query = dns.message.make_query("web.services.mesos", "A").to_wire()
        chance = random.Random(1)
        for _ in range(200):
            idle = self.enterContext(
                socket.create_connection((HOST, self.port)))
            idle.send(chance.randbytes(chance.randrange(3)))
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            for _ in range(2000):
                damaged = bytearray(query[:chance.randrange(8, 50)])
                damaged[chance.randrange(len(damaged))] = chance.randrange(256)
                client.sendto(damaged, (HOST, self.port))
        self.assertEqual(self.records("web.services.mesos")[0].address, HOST)
