# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Automatic HTTPS with lego, pebble, HAProxy and nginx.

With WRITE_FIXTURE=ARCHIVE, running Fixture.write makes one for fixture_test.
"""
import concurrent.futures
import contextlib
import http.client
import json
import os
import ssl
import subprocess
import threading

from balancers_test import SERVER
from cluster import eventually, request
from pebble import Pebble, self_signed
from secure import ROOT, dial
from two_tenants import TwoTenantsTest

CHALLENGE = "/.well-known/acme-challenge/"


class Site(TwoTenantsTest):
    tenants = {}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.token_file = cls.cluster.directory / "balancer.token"
        cls.token_file.write_text(cls.create_token("--level", "balancer"))
        cls.own_ca = cls.cluster.ca_file.read_text()

    def start_balancer(self, name, *flags):
        """Returns its addresses for HTTP, HTTPS and its API."""
        cluster = self.cluster
        plain, tls, api = (cluster.reserve() for _ in range(3))
        cluster.start(
            name, "discovery", f"--services=https://{self.root}", "--haproxy",
            f"--master={cluster.master_list}", f"--listen={api}",
            f"--token-file={self.token_file}", f"--http-listen={plain}",
            f"--https-listen={tls}", f"--work-dir={cluster.directory / name}",
            *flags)
        self.addCleanup(cluster.stop, name)
        self.enterContext(cluster.serving(api))
        # It listens before it has a certificate.
        eventually(lambda: dial(tls)).close()
        return plain, tls, api

    def serve(self, app, hosts, tenant=None, **labels):
        definition = {
            "id": app, "cpus": 0.1, "mem": 48, "requirePorts": True,
            "args": ["/usr/bin/python3", "-c", SERVER, app], "ports": [0],
            "labels": {f"HAPROXY_0_{key}": value for key, value
                       in {"VHOST": hosts, **labels}.items()}}
        self.agora("app", "deploy", "-", token=self.tokens.get(tenant),
                   stdin=json.dumps(definition))

    def fetch(self, address, host, ca):
        """The certificate's serial number, if the app has answered."""
        tls = ssl.create_default_context(cadata=ca)
        with contextlib.closing(http.client.HTTPConnection(address)) as client:
            client.sock = tls.wrap_socket(dial(address), server_hostname=host)
            serial = client.sock.getpeercert()["serialNumber"]
            client.request("GET", "/", None, {"Host": host})
            with client.getresponse() as response:
                return response.status == 200 and serial

    def await_https(self, *where):
        return eventually(lambda: self.fetch(*where))

    @contextlib.contextmanager
    def without_failures(self, *where):
        """Sends requests meanwhile, and yields the serials that they see."""
        done, serials = threading.Event(), set()

        def load():
            while not done.is_set():
                serials.add(self.fetch(*where))

        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(load)
            try:
                yield serials
            finally:
                done.set()
                running.result()
        self.assertNotIn(False, serials)

    def listed(self, **options):
        text = self.agora("certificate", "list", "--output=json", **options)
        self.assertNotIn("PRIVATE KEY", text)
        return {one["host"]: one
                for one in json.loads(text).get("certificates", ())}

    def await_problem(self, host, text):
        eventually(
            lambda: text in self.listed().get(host, {}).get("problem", ""))

    def configure(self, *flags):
        self.agora("certificate", "configure", *flags)


class FailoverTest(Site):
    shape = {**Site.shape, "masters": 3}

    def test_both_balancers_serve_through_a_failover_and_without_masters(self):
        cluster = self.cluster
        # The CA reaches only a balancer that does not route the app.
        other, _, _ = self.start_balancer("other", "--group=other")
        _, first, _ = self.start_balancer("first")
        plain, second, _ = self.start_balancer("second")
        ca = Pebble(self, other)
        self.configure("--private", "*")
        self.serve("/web", "Web.Example.", REDIRECT_TO_HTTPS="true")
        self.await_https(first, "web.example", self.own_ca)
        with self.without_failures(first, "web.example",
                                   self.own_ca + ca.root) as serials:
            self.configure(*ca.flags)
            eventually(lambda: ca.count("orders"))
            cluster.kill(cluster.leader())
            serial = self.await_https(second, "web.example", ca.root)
            eventually(lambda: serial in serials)
        self.assertEqual(ca.count("orders"), 1)
        for token, status in ("a-B_1", 200), ("<b>", 301):
            self.assertEqual(request(plain, CHALLENGE + token, None,
                                     {"Host": "web.example"}).status, status)

        cluster.kill(leader := cluster.leader())
        self.addCleanup(cluster.start, leader)
        cluster.stop("first")
        files = cluster.directory / "first/https/haproxy/certificates"
        (files / "torn.pem").write_text("-----BEGIN")
        cluster.start("first")
        self.assertEqual(self.await_https(first, "web.example", ca.root),
                         serial)


class TenantTest(Site):
    def test_a_tenant_gets_granted_hosts_and_learns_why_not_others(self):
        cluster = self.cluster
        self.agora("tenant", "create", "shop")
        token = self.tokens["shop"] = self.create_token("--tenant", "shop")
        (files := cluster.directory / "files").mkdir()
        (files / "own.pem").write_text(self_signed("DNS:*.own.example"))
        nginx = cluster.reserve()
        plain, tls, api = self.start_balancer(
            "balancer", f"--certificates={files}", "--nginx",
            f"--nginx-listen={nginx}",
            f"--nginx-program={ROOT}/build/servers/usr/sbin/nginx")
        ca = Pebble(self, nginx)
        self.configure(*ca.flags, "--private=*.internal")
        self.serve("/own", "a.own.example,*.apps.internal,192.0.2.1",
                   REDIRECT_TO_HTTPS="false")
        self.serve("/web", "shop.example,localhost,*.shop.example", "shop")
        eventually(lambda: "policy does not grant" in self.agora(
            "explain", "app", "/web", token=token))
        self.assertIn("policy does not grant",
                      self.tool("doctor", token=token).stdout)
        self.assertEqual(ca.count("orders"), 0)

        self.agora("policy", "set", "shop", "--hosts",
                   "shop.example,localhost,*.shop.example")
        self.await_https(tls, "shop.example", ca.root)
        self.await_https(tls, "a.apps.internal", self.own_ca)
        self.await_problem("localhost", "names a master or an agent")
        self.await_problem("*.shop.example", "needs --dns-hook")
        self.await_problem("192.0.2.1", "not a DNS name")
        # Only a host that can get a certificate is redirected by default.
        for host, status in ("shop.example", 301), ("a.shop.example", 200):
            eventually(lambda: request(plain, "/", None,
                                       {"Host": host}).status == status)
        eventually(lambda: b"discovery_certificate_problems 3"
                   in request(api, "/metrics").data)
        self.assertEqual(set(self.listed(token=token)),
                         {"shop.example", "localhost", "*.shop.example"})
        self.assertFails("lacks the permission", "certificate", "retry",
                         token=token)
        # An app with a certificate of its own also gets its own challenges.
        self.assertNotIn("a.own.example", self.listed())
        self.assertEqual(request(plain, CHALLENGE + "t", None,
                                 {"Host": "a.own.example"}).data, b"/own")

        self.configure(*ca.flags, ca.dns_flags[1], "--dns-hook=/bin/false",
                       "--private=*.internal")
        self.await_problem("*.shop.example", "exit status 1")
        self.configure(*ca.flags, *ca.dns_flags, "--private=*.internal")
        self.await_https(tls, "a.shop.example", ca.root)
        self.assertEqual(ca.count("accounts"), 1)
        self.assertNotIn("shop.example", self.agora("secret", "list"))
        self.assertEqual(
            [one["action"] for one in self.audit()
             if "refusal" not in one].count("https"), 3)


class PrivateTest(Site):
    def test_agora_takes_no_app_for_one_of_its_servers(self):
        self.configure("--private=*")
        _, tls, _ = self.start_balancer("balancer")
        # libcurl resolves such names to loopback by itself.
        self.serve("/web", "web.localhost")
        self.await_https(tls, "web.localhost", self.own_ca)
        self.cluster.start(
            "client", "discovery", f"--work-dir={self.cluster.directory}/c",
            f"--services=https://web.localhost:{tls.split(':')[1]}")
        eventually(lambda: "an app's certificate" in self.cluster.log("client"))

    def test_bad_settings_are_refused(self):
        acme = ["--acme-email=a@example.com",
                f"--acme-directory=https://{self.cluster.reserve()}/dir"]
        for text, *flags in (
                ("needs --acme-email or --private",),
                ("--private takes", "--private=a..b"),
                ("need --acme-email", "--private=*", "--dns-hook=/hook"),
                ("must be an address", acme[1], "--acme-email=../a@b"),
                ("https URL", acme[0], "--acme-directory=https://"),
                ("no certificate", *acme, f"--acme-ca-file={__file__}"),
                ("absolute path", *acme, "--dns-hook=hook")):
            self.assertFails(text, "certificate", "configure", *flags)


class Fixture(Site):
    def write(self):
        plain, tls, _ = self.start_balancer("balancer")
        ca = Pebble(self, plain, lifetime=50 * 365 * 86400)
        self.configure(*ca.flags, "--private=*.internal")
        self.serve("/web", "web.example,web.internal,not_valid.example")
        self.await_https(tls, "web.example", ca.root)
        self.await_problem("not_valid.example", "acme: error")
        self.cluster.kill("master1")
        subprocess.run(
            ["tar", "-cJSf", os.environ["WRITE_FIXTURE"], "--numeric-owner",
             "--exclude=port", "--exclude=LOG*", "-C", self.cluster.directory,
             "master1", "balancer/https", "balancer/catalog"], check=True)
        self.cluster.start("master1")
