# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The cluster's name, with HAProxy, curl and pebble.

With WRITE_FIXTURE=ARCHIVE, running Fixture.write makes one for fixture_test.
"""
import contextlib
import http.server
import json
import os
import re
import ssl
import subprocess
import threading

from cluster import SECURE_ADDRESSES, eventually, request
from https_test import Site
from pebble import Pebble, self_signed
from secure import TASK_USER, dial

NAME = "agora.example"
MASTERS_HOST = "master.agora.invalid"


class NamedSite(Site):
    def curl(self, tls, path, *flags, ca=None, host=NAME):
        """The head and the body of the answer; empty without one."""
        return subprocess.run(
            ["curl", "-si", "--noproxy", "*", "--max-time", "60", "--cacert",
             ca or self.cluster.ca_file, "--connect-to", f"::{tls}", "-H",
             f"Authorization: Bearer {self.cluster.token}", *flags,
             f"https://{host}{path}"], capture_output=True, text=True).stdout

    def master_behind(self, tls, **options):
        """The name of the master that answers; None if none does."""
        answer = self.curl(tls, "/flags", **options)
        return next((name for name in self.cluster.masters
                     if f'"{self.cluster.http[name]}"' in answer), None)

    def name_cluster(self, balancer, *flags):
        self.configure("--private=*")
        self.agora("name", "set", NAME)
        self.addCleanup(self.agora, "name", "clear")
        plain, tls, _ = self.start_balancer(balancer, *flags)
        eventually(lambda: self.master_behind(tls))
        return plain, tls


class FailoverTest(NamedSite):
    shape = {**Site.shape, "masters": 3}

    def add_master(self, number):
        cluster, name = self.cluster, f"master{number}"
        cluster.address[name] = cluster.reserve()
        cluster.http[name] = cluster.reserve()
        SECURE_ADDRESSES[cluster.http[name]] = cluster
        cluster._add(name, "master", f"--id={number}",
                     f"--master={cluster.master_list}",
                     f"--default-user={TASK_USER}",
                     "--join", self.create_token("--join", "master"))
        cluster.start(name)
        eventually(lambda: "master up" in cluster.log(name))
        self.agora("masters", "add", f"{number}={cluster.address[name]}")
        cluster.masters.append(name)

    def test_the_name_follows_the_masters_and_outlives_their_leader(self):
        cluster = self.cluster
        plain, tls, _ = self.start_balancer("balancer")
        pebble = Pebble(self, plain)
        (ca := cluster.directory / "pebble.pem").write_text(pebble.root)
        self.configure(*pebble.flags)
        self.agora("name", "set", NAME)
        eventually(lambda: self.master_behind(tls, ca=ca))
        self.assertIn("strict-transport-security: max-age=15768000\n",
                      self.curl(tls, "/health", ca=ca))
        self.assertEqual({self.master_behind(tls, ca=ca) for _ in range(4)},
                         {"master1"})

        # Not even the first request after the loss fails.
        cluster.kill("master1")
        self.assertEqual(self.master_behind(tls, ca=ca), "master2")
        self.assertIn("HTTP/2 200", self.curl(tls, "/health", "-XPUT", ca=ca))
        cluster.masters.remove("master1")
        eventually(lambda: self.tool("masters", "remove", "1").returncode == 0)
        self.add_master(4)
        config = cluster.directory / "balancer/haproxy/haproxy.cfg"
        eventually(lambda: cluster.http["master4"] in config.read_text())
        self.assertNotIn(cluster.http["master1"] + " ", config.read_text())

        for name in "master2", "master3":
            cluster.kill(name)
            self.addCleanup(cluster.start, name)
        cluster.stop("balancer")
        cluster.start("balancer")
        eventually(lambda: self.master_behind(tls, ca=ca) == "master4")


class RotationTest(NamedSite):
    def test_the_name_outlives_a_rotation_and_a_restore(self):
        cluster = self.cluster
        # A rotation waits while a scheduler has the first token.
        cluster.stop("services")
        cluster.token = self.create_token("--level", "admin")
        cluster.environment["AGORA_TOKEN"] = cluster.token
        cluster.start("services")
        _, tls = self.name_cluster("balancer")
        self.assertNotIn("strict-transport", self.curl(tls, "/health"))
        # Agora's programs would refuse an app's certificate.
        with cluster.tls.wrap_socket(dial(tls), server_hostname=NAME) as seen:
            self.assertIn((("organizationalUnitName", "agora-server"),),
                          seen.getpeercert()["subject"])
        self.agora("backup", backup := cluster.directory / "backup")
        self.agora("name", "clear")
        eventually(lambda: not self.master_behind(tls))
        cluster.restore(backup)
        eventually(lambda: self.master_behind(tls))
        self.agora("orphans", "confirm")

        self.agora("security", "rotate", "--wait")
        cluster.tls = ssl.create_default_context(cafile=cluster.ca_file)
        self.assertNotEqual(cluster.ca_file.read_text(), self.own_ca)
        eventually(lambda: self.master_behind(tls))


class MockMaster(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, text="", **headers):
        self.send_response(status)
        for name, value in (headers or {"Content-Length": len(text)}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        if self.headers["Upgrade"] == "agora":
            self.answer(101, Upgrade="agora", Connection="upgrade")
            self.wfile.writelines(line.upper() for line in self.rfile)
            self.close_connection = True
        else:
            self.answer(200, f"port {self.client_address[1]}\n{self.headers}")

    def do_POST(self):
        """Echoes each chunk before it reads the next."""
        self.answer(200, **{"Transfer-Encoding": "chunked",
                            "Content-Type": "text/plain"})
        size = None
        while size != 0:
            size = int((line := self.rfile.readline()) or b"0", 16)
            self.wfile.write(line + self.rfile.read(size + 2))

    def do_DELETE(self):
        if self.path != "/lost":
            return self.do_GET()
        self.server.deletions += 1
        self.close_connection = True


class ForwardingTest(NamedSite):
    shape = {**Site.shape, "agent_flags": ["--tls-hosts", MASTERS_HOST]}

    @contextlib.contextmanager
    def mock(self, node):
        """Listens in the master's place, with the certificate of `node`."""
        keys = self.cluster.directory / node / "security"
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(keys / "node.pem", keys / "node.key")
        host, port = self.cluster.http["master1"].split(":")

        class Server(http.server.ThreadingHTTPServer):
            deletions = 0
            refused = threading.Event()

            def finish_request(self, plain, address):
                try:
                    connection = tls.wrap_socket(plain, server_side=True)
                except ssl.SSLError:
                    return self.refused.set()
                with connection, contextlib.suppress(OSError):
                    MockMaster(connection, address, self)

        with Server((host, int(port)), MockMaster) as server:
            threading.Thread(target=server.serve_forever, args=[0.05]).start()
            try:
                yield server
            finally:
                server.shutdown()

    def send(self, tls, *lines):
        """Sends a request's head by TLS 1.3 without ALPN."""
        connection = self.enterContext(
            self.cluster.tls.wrap_socket(dial(tls), server_hostname=NAME))
        self.assertEqual(connection.version(), "TLSv1.3")
        connection.sendall(
            "\r\n".join([*lines, f"Host: {NAME}", "", ""]).encode())
        return connection

    def read_until(self, connection, text):
        seen = b""
        while text not in seen:
            seen += (part := connection.recv(4096))
            self.assertTrue(part, seen)
        return seen

    def test_only_a_master_gets_requests_and_each_as_it_was_sent(self):
        _, tls = self.name_cluster("balancer")
        self.cluster.kill("master1")
        self.addCleanup(self.cluster.leader)
        self.addCleanup(self.cluster.start, "master1")
        with self.mock("agent1") as impostor:
            self.assertTrue(impostor.refused.wait(60))
            self.assertIn("HTTP/2 503", self.curl(tls, "/"))

        with self.mock("master1") as master:
            eventually(lambda: "HTTP/2 200" in self.curl(tls, "/"))
            for method in "-XGET", "-XDELETE":
                seen = self.curl(tls, "/", method, "-H", "Cookie: planted=1",
                                 "-H", "X-Forwarded-For: 192.0.2.1").lower()
                self.assertEqual(re.findall("x-forwarded-for: (.*)", seen),
                                 ["127.0.0.1"])
                self.assertIn(f"host: {NAME}\n", seen)
                self.assertNotIn("planted", seen)
                ports = [
                    re.search(r"port (\d+)", self.curl(tls, "/", method))[1]
                    for _ in range(12)]
                self.assertLess(len(set(ports)), len(ports))

            tunnel = self.send(tls, "GET /relay HTTP/1.1", "Upgrade: agora",
                               "Connection: Upgrade")
            self.assertIn(b"HTTP/1.1 101", self.read_until(tunnel, b"\r\n\r\n"))
            stream = self.send(tls, "POST / HTTP/1.1", "Accept-Encoding: gzip",
                               "Transfer-Encoding: chunked")
            for word in b"one\n", b"two\n":
                tunnel.sendall(word)
                self.read_until(tunnel, word.upper())
                stream.sendall(b"4\r\n" + word + b"\r\n")
                self.read_until(stream, word)
            tunnel.close()
            stream.close()

            # The master fails amid each, and curl must not repeat it either.
            for version in "--http2", "--http1.1":
                master.deletions = 0
                seen = self.curl(tls, "/lost", version, "-X", "DELETE",
                                 f"https://{NAME}/", f"https://{NAME}/lost")
                self.assertEqual(re.findall(r"HTTP/\S+ (\d+)", seen),
                                 ["200", "502", "502"])
                self.assertEqual(master.deletions, 2)


class ClaimTest(NamedSite):
    def test_no_app_or_node_gets_the_name(self):
        cluster = self.cluster
        self.assertFails("certificate configure", "name", "set", NAME)
        for bad in "*.example", "10.0.0.1", "a.example:443", MASTERS_HOST:
            self.assertFails("cannot name a cluster", "name", "set", bad)
        self.assertFails("lacks the permission", "name", "set", NAME,
                         token=self.create_token("--level", "operator"))
        (files := cluster.directory / "files").mkdir()
        (files / "own.pem").write_text(self_signed("DNS:own.test"))
        plain, tls = self.name_cluster("balancer", f"--certificates={files}")
        self.await_audit(action="https", target=f"name {NAME}")
        self.serve("/web", "web.example,*.example,own.test")
        self.await_https(tls, "web.example", self.own_ca)
        for taken in "web.example", "own.test":
            self.assertFails("an app has the domain", "name", "set", taken)

        app = {"id": "/thief", "cpus": 0.1, "mem": 32, "ports": [0],
               "cmd": "exec python3 -m http.server $PORT0",
               "domains": ["thief.example"],
               "http": {"redirectFrom": [NAME]}}
        self.assertFails(f"host {NAME} is the cluster's name", "app", "deploy",
                         "-", "--wait", stdin=json.dumps(app))
        self.assertEqual(self.master_behind(tls), "master1")
        moved = request(plain, "/ui/?a", None, {"Host": NAME.upper() + "."})
        self.assertEqual(moved.headers["Location"],
                         f"https://{NAME}:{tls.split(':')[1]}/ui/?a")
        self.assertNotIn(NAME, "".join(
            path.read_text() for path in
            (cluster.directory / "balancer/requests").glob("*.log")))

        # A page of web.example must not use a password that the browser has.
        for header in ("Origin: https://web.example",
                       "Sec-Fetch-Site: same-site"):
            self.assertIn("HTTP/2 403",
                          self.curl(tls, "/flags?jsonp=f", "-H", header))
        self.assertIn("HTTP/2 200", self.curl(
            tls, "/flags", "-H", f"Origin: https://{NAME}"))

        cluster.add_agent("agent2", "--tls-hosts", f"{NAME},other.example")
        with cluster.tls.wrap_socket(dial(cluster.http["agent2"]),
                                     server_hostname="other.example") as seen:
            self.assertNotIn(("DNS", NAME),
                             seen.getpeercert()["subjectAltName"])

        made = self.tool("token", "create", "--invite", "--level=viewer")
        self.assertIn(f"https://{NAME}/ui/#invitation={made.stdout}",
                      made.stderr)
        self.assertIn(f"https://{NAME}".encode().hex(), made.stdout)

        self.agora("certificate", "disable")
        self.assertIn(f"https://{NAME}", self.agora("status"))
        self.assertIn("is not renewed", self.tool("doctor").stdout)
        self.assertEqual(self.master_behind(tls), "master1")

        self.agora("name", "clear")
        self.assertIn("no name", self.agora("name", "show"))
        eventually(lambda: "thief.example" in request(
            plain, "/", None, {"Host": NAME}).headers.get("Location", ""))
        made = self.tool("token", "create", "--invite", "--level=viewer")
        self.assertIn(f"https://{self.master}/ui/#invitation=", made.stderr)


class Fixture(NamedSite):
    def write(self):
        self.name_cluster("balancer")
        self.serve("/web", "web.example")
        eventually(lambda: "web.example" in self.listed())
        self.cluster.kill("master1")
        subprocess.run(
            ["tar", "-cJSf", os.environ["WRITE_FIXTURE"], "--numeric-owner",
             "--exclude=port", "--exclude=LOG*", "-C", self.cluster.directory,
             "master1", "balancer/https", "balancer/catalog"], check=True)
        self.cluster.start("master1")
        self.cluster.leader()
