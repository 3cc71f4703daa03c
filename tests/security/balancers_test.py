# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Two tenants share HAProxy, nginx and DNS, set up as in the manual.

With WRITE_FIXTURE=ARCHIVE, running Fixture.write makes one for StoredTest.
"""
import contextlib
import http.client
import json
import os
import re
import shutil
import ssl
import subprocess
import tarfile

import dns.message
import dns.query
from client import task
from cluster import eventually, request
from secure import ROOT, bearer, dial, marathon
from two_tenants import TwoTenantsTest

SERVER = """
import http.server, os, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(sys.argv[1].encode())
http.server.ThreadingHTTPServer(
    ("127.0.0.1", int(os.environ["PORT0"])), Handler).serve_forever()
"""


class Balancers(TwoTenantsTest):
    # They are created once their service ports are reserved.
    tenants = {}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cluster = cls.cluster
        cls.api, cls.dns, cls.https, *cls.proxies = (
            cluster.reserve() for _ in range(5))
        cls.work = cluster.directory / "discovery"
        cls.certificates = cluster.directory / "certificates"
        cls.certificates.mkdir()
        cls.make_certificate("alpha.pem", "*.alpha.example")
        cls.port = {}
        for name in "alpha", "bravo":
            cls.port[name] = cluster.reserve().split(":")[1]
            cls.agora("tenant", "create", name, "--service-ports",
                      cls.port[name])
            cls.tokens[name] = cls.create_token("--tenant", name)
        cls.token_file = cluster.directory / "balancer.token"
        cls.token_file.write_text(cls.create_token("--level", "balancer"))

    @classmethod
    def make_certificate(cls, file, host):
        new = cls.cluster.directory / file
        new.write_bytes(subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
             "ec_paramgen_curve:P-256", "-nodes", "-keyout", "-", "-subj",
             "/O=test", "-addext", f"subjectAltName=DNS:{host}"],
            check=True, capture_output=True).stdout)
        new.rename(cls.certificates / file)

    def start_discovery(self, *flags):
        self.cluster.start(
            "discovery", "discovery", f"--services=https://{self.root}",
            f"--token-file={self.token_file}", f"--listen={self.api}",
            "--haproxy", f"--http-listen={self.proxies[0]}",
            f"--https-listen={self.https}",
            f"--certificates={self.certificates}", "--nginx",
            f"--nginx-listen={self.proxies[1]}",
            f"--nginx-program={ROOT}/build/servers/usr/sbin/nginx",
            f"--dns-listen={self.dns}", "--dns-ttl=0s",
            f"--work-dir={self.work}", more=flags)
        self.addCleanup(self.stop_discovery)

    def stop_discovery(self):
        if process := self.cluster._processes.pop("discovery", None):
            process.terminate()
            process.wait(60)

    def serve(self, tenant, app, instances=1, **labels):
        """Each instance answers with the name of its tenant."""
        definition = {
            "id": app, "cpus": 0.1, "mem": 48, "instances": instances,
            "args": ["/usr/bin/python3", "-c", SERVER, tenant],
            "requirePorts": True, "ports": [0],
            "labels": {f"HAPROXY_0_{key}": value
                       for key, value in labels.items()}}
        self.agora("app", "deploy", "-", "--force", token=self.tokens[tenant],
                   stdin=json.dumps(definition))

    def served_by(self, host, path="/"):
        """The answers of both proxies; None stands for 503."""
        answers = (request(one, path, None, {"Host": host})
                   for one in self.proxies)
        return {None if one.status == 503 else one.data.decode()
                for one in answers}

    def await_server(self, tenant, host, path="/"):
        eventually(lambda: self.served_by(host, path) == {tenant})

    def over_tls(self, address, name, host):
        tls = ssl.create_default_context(cafile=self.certificates / "alpha.pem")
        with contextlib.closing(http.client.HTTPConnection(address)) as client:
            client.sock = tls.wrap_socket(dial(address), server_hostname=name)
            client.request("GET", "/api", None, {"Host": host})
            return client.getresponse().read().decode()

    def await_finding(self, tenant, app, text):
        eventually(lambda: text in self.agora(
            "explain", "app", app, token=self.tokens[tenant]))

    def metric(self, name):
        text = request(self.api, "/metrics").data.decode()
        return int(re.search(rf"^agora_discovery_{name} (\d+)", text, re.M)[1])

    def catalog(self, token, path=""):
        return request(self.api, "/catalog" + path, None,
                       token and bearer(token))

    def names_for(self, token):
        listed = json.loads(self.catalog(token).data).get("services", ())
        return {one["name"] for one in listed}

    def resolves(self, name):
        host, port = self.dns.split(":")
        return bool(dns.query.tcp(dns.message.make_query(name, "A"), host,
                                  port=int(port), timeout=30).answer)


class SharingTest(Balancers):
    def setUp(self):
        self.start_discovery()
        self.serve("alpha", "web", VHOST="*.alpha.example", PATH="/api",
                   SSL_CERT="alpha.pem", PORT=self.port["alpha"])
        self.serve("bravo", "web", VHOST="bravo.example,*.net")
        self.await_server("alpha", "login.alpha.example", "/api")
        self.await_server("bravo", "bravo.example")
        # Those routes may be stored ones. The API needs the root's answer.
        eventually(lambda: self.metric("sources_down") == 0)

    def test_a_host_within_anothers_pattern_is_left_out(self):
        self.serve("bravo", "other", 0, VHOST="login.alpha.example")
        self.await_finding("bravo", "other", "leaves it out: host login.alpha."
                           "example overlaps a route of another tenant.")
        self.assertEqual(self.served_by("login.alpha.example", "/api"),
                         {"alpha"})
        self.assertEqual(self.metric("refused_services"), 1)
        # marathon-lb #401: the header decides, whatever SNI says.
        self.assertEqual(
            self.over_tls(self.https, "x.alpha.example", "bravo.example"),
            "bravo")

    def test_each_tenant_gets_only_its_own_traffic(self):
        def read(reader):
            return request(self.root, "/tenants/bravo/agora/traffic/web",
                           None, bearer(self.tokens[reader]))

        eventually(lambda: self.served_by("bravo.example") and json.loads(
            read("bravo").data)["versions"][-1]["requests"])
        self.assertIn(read("alpha").status, (403, 404))

    def test_a_rule_gets_only_hosts_without_an_owner(self):
        rule = {"id": "/web", "acl": "path_beg /other"}
        marathon(self.api, "POST", "/api/services?framework=bravo", rule,
                 self.tokens["bravo"])
        self.await_server("bravo", "free.example", "/other")
        for host in "x.alpha.example", "X.alpha.example.:80":
            self.assertEqual(self.served_by(host, "/other"), {None})

    def test_anothers_certificate_is_left_out(self):
        alpha, bravo = (f"127.0.0.1:{one}" for one in self.port.values())
        self.serve("bravo", "other", 0, SSL_CERT="alpha.pem",
                   PORT=self.port["bravo"])
        self.await_finding("bravo", "other", "leaves it out: certificate alpha")
        self.assertRaises(ConnectionRefusedError, dial, bravo)
        self.assertEqual(self.over_tls(alpha, "x.alpha.example", "x"), "alpha")

        self.make_certificate("sni.pem", "pay.example")
        self.make_certificate("bravo.pem", "bravo.example")
        self.agora("policy", "set", "alpha", "--certificates", "sni.pem")
        self.serve("bravo", "other", 0, SSL_CERT="bravo.pem",
                   PORT=self.port["bravo"])
        eventually(lambda: dial(bravo)).close()
        self.serve("bravo", "other", 0, SSL_CERT="sni.pem",
                   PORT=self.port["bravo"])
        self.await_finding("bravo", "other", "sni.pem is reserved")
        self.serve("bravo", "other", 0, VHOST="pay.example")
        self.await_finding("bravo", "other",
                           "out: host pay.example is in a certificate")

    def test_runtime_reads_a_discovery_process_that_has_no_masters(self):
        self.assertRegex(self.agora("runtime", self.api),
                         r"(?m)^discovery +discovery ")

    def test_each_tenant_reads_its_own_catalog(self):
        alpha = self.tokens["alpha"]
        for token in None, "wrong":
            self.assertEqual(self.catalog(token).status, 401)
        metrics = self.create_token("--level", "metrics")
        self.assertEqual(self.catalog(metrics).status, 403)
        self.assertEqual(self.names_for(alpha), {"alpha/web"})
        self.assertEqual(self.catalog(alpha, "/alpha/web").status, 200)
        self.assertEqual(self.catalog(alpha, "/bravo/web").status, 404)
        self.assertIn("bravo/web", self.names_for(self.cluster.token))
        for name in "bravo", "nobody":
            self.assertEqual(marathon(
                self.api, "GET", f"/api/state?framework={name}",
                token=alpha).status, 403)

    def test_frameworks_announce_nothing_in_anothers_name(self):
        label = {"key": "HAPROXY_0_VHOST", "value": "db.alpha.example"}
        for name in "alpha", "x.alpha", "jobs":
            scheduler = self.scheduler(self.tokens["bravo"], "bravo", name=name)
            offer = scheduler.offer()
            wanted = task(offer, "db", "exec sleep 600", discovery={
                "visibility": "EXTERNAL", "name": "db",
                "ports": {"ports": [{"number": int(self.port["bravo"])}]},
                "labels": {"labels": [label]}})
            scheduler.accept(
                offer, {"type": "LAUNCH", "launch": {"task_infos": [wanted]}},
                refuse_seconds=1000)
            scheduler.status("db", "TASK_RUNNING")
        eventually(lambda: self.resolves("db.jobs.mesos"))
        self.assertFalse(self.resolves("db.alpha.mesos"))
        self.assertFalse(self.resolves("db.x.alpha.mesos"))
        self.assertIn("services/tasks/jobs/db",
                      self.names_for(self.tokens["bravo"]))
        eventually(lambda: "db.alpha.example overlaps"
                   in self.agora("endpoints"))

    def test_a_tenants_framework_is_named_below_its_tenant(self):
        self.stop_discovery()
        self.start_discovery("--dns-tenants=alpha")
        scheduler = self.scheduler(self.tokens["alpha"], "alpha",
                                   name="chronos", hostname="127.0.0.9")
        scheduler.call("SUPPRESS")
        for name in "chronos.alpha", "alpha", "leader":
            eventually(lambda: self.resolves(f"{name}.mesos"))
        for name in "chronos", "bravo":
            self.assertFalse(self.resolves(f"{name}.mesos"))

    def test_grants_hold_through_a_restart_without_masters(self):
        self.await_server("bravo", "x.shop.net")
        self.agora("policy", "set", "alpha", "--hosts", "*.shop.net,shop.net")
        self.await_server(None, "x.shop.net")
        self.stop_discovery()
        for node in "services", "master1":
            self.cluster.kill(node)
        try:
            self.start_discovery(f"--master={self.cluster.master_list}",
                                 "--dns-tenants=alpha")
            self.await_server("bravo", "myshop.net")
            for host in "x.shop.net", "shop.net":
                self.assertEqual(self.served_by(host), {None})
            eventually(lambda: self.resolves("web.alpha.mesos"))
            self.assertFalse(self.resolves("web.bravo.mesos"))
        finally:
            for node in "master1", "services":
                self.cluster.start(node)
        self.cluster.leader()
        self.agora("policy", "remove", "alpha")
        self.await_server("bravo", "x.shop.net")


class StoredTest(Balancers):
    """The stores have no instances, whose ports would be anyone's by now."""

    def unpack(self, name):
        shutil.rmtree(self.work, ignore_errors=True)
        with tarfile.open(ROOT / "tests/compatibility/balancers" / name) as tar:
            tar.extractall(self.work)

    def deploy_overlaps(self, instances):
        for tenant, host in ("alpha", "*"), ("bravo", "login"):
            self.serve(tenant, "web", instances, SSL_CERT="alpha.pem",
                       VHOST=f"{host}.alpha.example")

    def test_an_upgrade_keeps_overlaps_until_a_grant(self):
        self.deploy_overlaps(1)
        self.unpack("overlaps-1.tar.xz")
        self.start_discovery()
        self.await_server("alpha", "x.alpha.example")
        self.await_server("bravo", "login.alpha.example")
        self.await_finding("bravo", "web", "it was in use before")
        self.assertEqual(self.metric("disputed_services"), 2)
        self.agora("policy", "set", "alpha", "--hosts", "*.alpha.example")
        self.await_server("alpha", "login.alpha.example")
        self.assertEqual(self.metric("disputed_services"), 0)

    def test_stored_grants_open(self):
        self.unpack("grants-1.tar.xz")
        self.cluster.kill("services")
        self.addCleanup(self.cluster.start, "services")
        self.start_discovery()
        self.assertEqual(eventually(lambda: self.metric("refused_services")), 2)


class Fixture(Balancers):
    def write(self):
        archive = os.environ["WRITE_FIXTURE"]
        if "grants" in archive:
            self.agora("policy", "set", "charlie", "--hosts", "*.alpha.example")
            eventually(lambda: b"charlie"
                       in request(self.root, "/agora/catalog").data)
        StoredTest.deploy_overlaps(self, 0)
        self.start_discovery()
        eventually(lambda: request(self.api, "/status").status == 200)
        self.stop_discovery()
        subprocess.run(["tar", "-cJSf", archive, "--numeric-owner", "--exclude",
                        "LOG*", "-C", self.work, "catalog"], check=True)
