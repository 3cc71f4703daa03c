# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""How a client gets from an address to a master, and whom it trusts there."""
import contextlib
import os
import socket
import socketserver
import subprocess
import threading
from unittest import mock

import agora
from cluster import eventually
from python_fixture import ClusterTest

NAME = "agora.test"
HAPROXY = """
defaults
  mode http
  timeout client 1m
  timeout server 1m
  timeout connect 1m
listen front
  {binds}
  http-request deny unless {{ hdr(host) -m beg {name}: }}
  # A master on loopback answers to no other name.
  http-request set-header Host localhost
  server master {master} ssl verify none
"""


@contextlib.contextmanager
def serving(handle, address=("127.0.0.1", 0)):
    """Calls `handle` with each connection, and yields HOST:PORT."""
    with socketserver.ThreadingTCPServer(
            address, lambda client, *_: handle(client)) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        try:
            yield "%s:%d" % server.server_address
        finally:
            server.shutdown()


def compute(client):
    with agora.Executor(1, cpus=0.1, mem=128, client=client) as pool:
        return pool.submit(abs, -1).result(100)


class SessionPortTest(ClusterTest):
    shape = {"secure": False}

    def test_the_session_port_leads_to_the_master_and_the_agents(self):
        with mock.patch.object(socket, "create_connection",
                               wraps=socket.create_connection) as dial:
            client = agora.Client(self.cluster.address["master1"])
            self.assertEqual(compute(client), 1)
        self.assertEqual(
            {"%s:%d" % call.args[0] for call in dial.call_args_list},
            {self.cluster.address["master1"], self.cluster.http["master1"],
             self.cluster.http["agent1"]})

    def test_curl_is_led_to_the_http_port(self):
        self.assertIn(b'"answered_by"', subprocess.check_output([
            "curl", "-sSL", "--noproxy", "*",
            self.cluster.address["master1"] + "/agora/v1/masters"]))

    def test_the_http_port_relays_without_security(self):
        self.assertEqual(compute(agora.Client(self.cluster.http["master1"])), 1)
        self.assertGreater(self.cluster.metric("master/relays_opened"), 0)

    def test_another_http_server_is_named(self):
        with self.assertRaisesRegex(agora.Error, "no master that can relay"):
            agora.Client(self.cluster.http["agent1"]).apps()


class NameTest(ClusterTest):
    """HAProxy has a port for each certificate, and `ca` has signed them all."""

    shape = {"tenant": "alpha", "resources": "cpus:4;mem:4096;disk:1024"}
    certificates = {"public": (NAME, "web/CN=web"),
                    "name": (NAME, "agora-server/CN=Agora cluster"),
                    "app": (NAME, "agora-app/CN=Agora app"),
                    "agent": (NAME, "agora-agent/CN=agent"),
                    "master": ("other.test", "agora-master/CN=master"),
                    "other": ("other.test", "agora-server/CN=Agora cluster")}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.ca = cls.certify("ca", "/CN=ca")
        cls.ports, binds = {}, []
        for kind, (name, unit) in cls.certificates.items():
            address = cls.cluster.reserve()
            cls.ports[kind] = int(address.split(":")[1])
            binds.append(f"bind {address} ssl crt " + str(cls.certify(
                cls.ports[kind], f"/OU={unit}", "-CA", cls.ca,
                "-CAkey", f"{cls.ca}.key", "-addext",
                f"subjectAltName=DNS:{name}")))
        config = cls.cluster.directory / "haproxy.cfg"
        config.write_text(HAPROXY.format(binds="\n  ".join(binds), name=NAME,
                                         master=cls.cluster.http["master1"]))
        proxy = cls.enterClassContext(subprocess.Popen(
            ["/usr/sbin/haproxy", "-db", "-n", "100", "-f", config]))
        cls.addClassCleanup(proxy.kill)
        for port in cls.ports.values():
            eventually(lambda: not socket.create_connection(
                ("127.0.0.1", port)).close())

    @classmethod
    def certify(cls, name, subject, *flags):
        path = cls.cluster.directory / f"{name}.pem"
        subprocess.run(
            ["openssl", "req", "-config", "/dev/null", "-x509", "-newkey",
             "ed25519", "-nodes", "-subj", subject, "-out", path, "-keyout",
             f"{path}.key",
             *(flags or ["-addext", "basicConstraints=critical,CA:TRUE"])],
            check=True, capture_output=True)
        return path

    def setUp(self):
        self.hosts = ["127.0.0.1"]
        resolve = socket.getaddrinfo
        self.enterContext(mock.patch.object(
            socket, "getaddrinfo", lambda name, *rest, **options: [
                one for host in (self.hosts if name == NAME else [name])
                for one in resolve(host, *rest, **options)]))
        self.enterContext(mock.patch.dict(os.environ, AGORA_CA_FILE=""))

    def client_of(self, kind, **settings):
        return agora.Client(f"https://{NAME}:{self.ports[kind]}", **settings)

    def test_a_public_name_needs_only_a_token(self):
        with self.assertRaisesRegex(agora.Error, "that this machine trusts"):
            self.client_of("public").apps()
        os.environ["SSL_CERT_FILE"] = str(self.ca)
        self.assertEqual(compute(self.client_of("public")), 1)
        self.client_of("public", ca_file=self.cluster.ca_file).apps()
        for ca_file in None, self.cluster.ca_file:
            with self.assertRaisesRegex(agora.Error, "mismatch"):
                self.client_of("master", ca_file=ca_file).apps()

    def test_the_clusters_ca_vouches_for_masters_and_for_its_name(self):
        for kind in "master", "name":
            self.client_of(kind, ca_file=self.ca).apps()
        for kind in "agent", "app", "other", "public":
            with self.assertRaisesRegex(agora.Error, "no master is trusted"):
                self.client_of(kind, ca_file=self.ca).apps()

    def test_a_dead_address_is_tried_once(self):
        self.hosts.insert(0, "127.0.0.2")
        tries = []
        with serving(tries.append, ("127.0.0.2", self.ports["name"])):
            client = self.client_of("name", ca_file=self.ca)
            for _ in range(3):
                client.apps()
                client._transport.nodes.forget()
        self.assertEqual(len(tries), 1)

    def test_a_secure_cluster_asks_for_a_login(self):
        del os.environ["AGORA_TOKEN"]
        with self.assertRaisesRegex(agora.Refused, "(?i)TLS|https|token"):
            agora.Client(timeout=0).apps()
