# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The keys `http` and `publish`, judged by clients outside the cluster."""
import contextlib
import functools
import json
import pathlib
import queue
import socket
import subprocess

import grpc
import images
import internet
import peers
from exposed import await_equal
from fixture import changed, killed
from host import CLIENT, REGISTRY
from public import (OFFICE, SERVER, SERVER6, STRANGER, STRANGER6, PublicTest,
                    web)

SPELLINGS = ("/admin", "/admin/x", "//admin/x", "/%61dmin/x", "/./admin/x",
             "/admin;a=b/x", "/admin%2fx", "/admin\\x", "/x/../admin/x",
             "/x/%2e%2e/admin/x", "/x/..;/admin/x", "/;%2fx/admin/x",
             "/%61dmin/%zz", "/admin%00/x")
UDP_ECHO = b"""#include <netinet/in.h>
int main() {
  struct sockaddr_in at = {AF_INET, htons(53)};
  int link = socket(AF_INET, SOCK_DGRAM, 0);
  socklen_t size = sizeof at;
  char data[99];
  for (bind(link, (void*)&at, size);;) {
    long bytes = recvfrom(link, data, sizeof data, 0, (void*)&at, &size);
    sendto(link, data, bytes, 0, (void*)&at, size);
  }
}"""


def ask_udp(host, port, count=1):
    """The answers to one client. It takes them only from `host`."""
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as link:
        link.settimeout(2)
        link.connect((host, port))
        try:
            return {link.send(b"ping") and link.recv(99) for _ in range(count)}
        except OSError:
            return set()


def is_open(host, port):
    with socket.socket() as link:
        return link.connect_ex((host, port)) == 0


class BalancerTest(PublicTest):
    def set_users(self, name, user, tenant=""):
        word = subprocess.check_output(["openssl", "passwd", "-6", "sesame"],
                                       text=True)
        (self.one.disk / "users").write_text(f"{user}:{word.strip()}")
        self.one.shell(f"agora {tenant and '--tenant'} {tenant} secret set "
                       f"{name} </srv/users")

    def requests(self, app, *flags, **options):
        return [json.loads(line) for line in self.site.agora(
            "--output=json", "logs", app, "--requests", *flags,
            **options).splitlines()]

    def test_the_manuals_example(self):
        ports = ["51820/udp", "2222:8080"]
        app = web("/web", instances=2, publish=ports, http={
            "httpsOnly": True, "redirectFrom": ["www.web.example"],
            "timeout": "10m", "compress": True, "paths": {"/admin": {
                "allow": ["203.0.113.0/28"], "users": {"secret": "admins"}}}})
        self.apply({**app, "http": {"httpsOnly": False}})
        tasks = self.site.get("/v2/apps/web/tasks")["tasks"]
        for command in "apply", "app deploy":
            self.assertIn("no secret 'admins'", self.refusal(app, command))
        self.assertEqual(self.curl("http://web.example/admin").status, 200)
        self.set_users("admins", "ann")
        self.apply(app)
        self.assertEqual(
            *({one["id"] for one in found} for found
              in (tasks, self.site.get("/v2/apps/web/tasks")["tasks"])))
        site, ann = "https://web.example", ("--user", "ann:sesame")
        self.await_status(200, site)
        self.await_status(301, "https://www.web.example")
        for url in ("http://web.example", "http://www.web.example",
                    "https://www.web.example"):
            self.assertEqual(self.curl(url + "/admin?a=b", source=OFFICE)[:2],
                             (301, site + "/admin?a=b"))
        self.assertEqual(self.curl(site, "--compressed").encoding, "gzip")
        self.assertEqual(self.curl(site + "//a%2fb/administrator").body["path"],
                         "//a%2fb/administrator")
        for path in *SPELLINGS, "/ADMIN":
            for url in site + path, "http://any:2222" + path:
                self.assertIn(self.curl(
                    url, *ann, "-H", f"X-Forwarded-For: {OFFICE}").status,
                    (400, 403), url)
        for flags, status in ((), 401), (("-u", "ann:x"), 401), (ann, 200):
            self.assertEqual(self.curl(
                site + "/admin", *flags, source=OFFICE).status, status)

        for host in SERVER, SERVER6, self.one.address:
            self.assertEqual(len(peers.wait(
                "UDP answers", lambda: ask_udp(host, 51820, 20))), 1)
        self.assertEqual(self.curl("http://any:2222", source=STRANGER6).status,
                         200)
        service, = (one for one in self.site.read("endpoints")["services"]
                    if one["id"] == "/web")
        own = service["ports"][0]["servicePort"]
        self.assertEqual([is_open(self.one.address, own), is_open(SERVER, own)],
                         [True, False])
        self.assertIn("51820/udp belongs", self.refusal(
            web("/rival", publish=["51820/udp"])).replace(", which", ""))

        self.set_users("admins", "bob")
        self.await_status(401, site + "/admin", *ann, source=OFFICE)
        bob = site + "/admin", "--user", "bob:sesame"
        with killed(self.one, "master"):
            self.one.stop("discovery", "INT")
            self.one.start("discovery")
            self.await_status(200, *bob, source=OFFICE)
            peers.wait("UDP answers", lambda: ask_udp(SERVER, 51820))
        self.site.insist("secret", "remove", "admins")
        self.await_status(503, *bob, source=OFFICE)
        self.assertEqual(self.curl(site).status, 200)
        self.site.insist("app", "destroy", "/web", "--force", "--wait")
        peers.wait("the port closes", lambda: not is_open(SERVER, 2222))

    def test_by_default_no_page_and_no_password_travels_without_tls(self):
        self.set_users("readers", "ann")
        guarded = {"paths": {"/in": {"users": {"secret": "readers"}}}}
        self.apply({**web("/safe", publish=["8085:8080"]), "http": guarded},
                   {**web("/legacy", labels={"HAPROXY_GROUP": "external"}),
                    "http": guarded})
        ann = "--user", "ann:sesame"
        # A new cluster's balancer has yet to hear that it gets certificates.
        self.await_status(200, "https://safe.example")
        for url in "safe.example/", "safe.example/in", "legacy.example/in":
            for flags in (), ann, (*ann, "-HX-Forwarded-Proto: https"):
                self.assertEqual(self.curl("http://" + url, *flags)[:2],
                                 (301, "https://" + url))
            self.await_status(200, "https://" + url, *ann)
        for url, status in (("legacy.example/", 200), ("any:8085/", 200),
                            ("any:8085/in", 403)):
            for flags in (), ann:
                self.assertEqual(self.curl("http://" + url, *flags).status,
                                 status, url)
        with changed(self.one, "agora certificate disable",
                     "agora certificate configure --private '*'"):
            self.await_status(200, "http://safe.example/")
            self.assertEqual(self.curl("http://safe.example/in", *ann).status,
                             301)
        self.await_status(301, "http://safe.example/")

    def test_no_spelling_leads_past_the_labels_allow_list(self):
        ports = [{"containerPort": 8080, "name": name} for name in "ab"]
        self.apply(web("/old", port=None, domains=None, labels={
            "HAPROXY_0_VHOST": "old.example", "HAPROXY_1_VHOST": "old.example",
            "HAPROXY_1_PATH": "/admin",
            "HAPROXY_1_BACKEND_NETWORK_ALLOWED_ACL": OFFICE},
            container={"portMappings": ports}))
        for path in SPELLINGS:
            self.assertIn(self.curl("http://old.example" + path).status,
                          (400, 403), path)
        self.assertEqual(self.curl("http://old.example/x").status, 200)
        self.assertEqual(
            self.curl("http://old.example//admin", source=OFFICE).status, 200)

    def test_a_client_cannot_choose_its_address(self):
        self.apply(web("/seen", http={"paths": {"/in": {"allow": [
            "198.51.100.7"]}}}))
        names = ("x-forwarded-for", "x-real-ip", "forwarded", "client-ip",
                 "x-forwarded-host", "x_forwarded_for", "true-client-ip")
        forged = [f"-H{name}: 198.51.100.7" for name in names]

        def check(source):
            seen = self.curl("http://seen.example", *forged, source=source)
            self.assertEqual(
                [seen.body["headers"].get(name) for name in names],
                [source, source] + [None] * 5)
            self.assertEqual(self.curl("http://seen.example/in", *forged,
                                       source=source).status, 403)

        check(STRANGER)
        check(STRANGER6)
        restart = ("systemctl stop agora-discovery;"
                   "systemctl enable --now agora-discovery")
        file = "/etc/agora/discovery.conf"
        with changed(self.one,
                     f"echo trusted-proxies = {OFFICE} >>{file}; {restart}",
                     f"sed -i /^trusted-proxies/d {file}; {restart}"):
            self.await_status(200, "http://seen.example/in", *forged,
                              source=OFFICE)
            check(STRANGER)
            seen = self.curl("http://seen.example", *forged, source=OFFICE)
            self.assertEqual([name in seen.body["headers"] for name in names],
                             [True, True, False, False, True, False, True])
            for chain, status in ((f"198.51.100.7, {OFFICE}", 200),
                                  ("198.51.100.7, 192.0.2.1", 403),
                                  ("198.51.100.7, unknown", 403)):
                self.assertEqual(self.curl(
                    "http://seen.example/in", f"-HX-Forwarded-For: {chain}",
                    source=OFFICE).status, status, chain)
        self.await_status(403, "http://seen.example/in", *forged, source=OFFICE)

    def test_apps_share_a_domain_by_path_and_one_speaks_grpc(self):
        def part(name, *words, **http):
            return web(name, *words, domains=["shop.example"], http=http,
                       publish=["8081:8080"] if name == "/api" else None)

        self.apply(part("/home", timeout="1s"),
                   part("/api", prefix="/api", stripPrefix=True,
                        paths={"/api/in": {"allow": [OFFICE]}}),
                   part("/chat", "grpc", prefix="/Echo", grpc=True))
        self.assertIn("goes to /api", self.refusal(
            part("/home", paths={"/api/x": {"allow": [OFFICE]}})))
        for url in "shop.example/api/in", "any:8081/in", "any:8081/api/in":
            self.assertEqual(self.curl(f"http://{url}").status, 403, url)
        for path, app, seen in (("/apiary", "/home", "/apiary"),
                                ("/api", "/api", "/"),
                                ("/api/v1?a", "/api", "/v1?a")):
            body = self.curl("http://shop.example" + path).body
            self.assertEqual((body["app"], body["path"]), (app, seen))
        self.assertEqual(self.curl("http://shop.example/never").status, 504)
        self.await_status(200, "https://shop.example")
        authority = pathlib.Path("ca.pem").read_bytes()
        trust = grpc.ssl_channel_credentials(authority)
        names = [("grpc.ssl_target_name_override", "shop.example"),
                 ("grpc.default_authority", "shop.example")]
        for channel in (grpc.secure_channel(f"{SERVER}:443", trust, names),
                        grpc.insecure_channel(f"{SERVER}:80", names[1:])):
            with channel:
                words = queue.Queue()
                answers = channel.stream_stream("/Echo/Chat")(
                    iter(words.get, None), timeout=60)
                for word in b"one", b"two":
                    words.put(word)
                    self.assertEqual(next(answers), word.upper())
                words.put(None)
                self.assertEqual(list(answers), [])

    def test_behind_nat_a_stranger_reaches_only_a_published_port(self):
        """A cloud's NAT keeps the source, and leads to the private address."""
        def reached(source):
            def accepts(port):
                with contextlib.suppress(OSError), socket.create_connection(
                        (self.one.address, port), 1, (source, 0)):
                    return True
            return list(filter(accepts, ports))
        self.addCleanup(self.destroy, "/db")
        self.apply(web("/db", labels={"HAPROXY_0_PORT": "6379"},
                       publish=["6380:8080"]))
        ports = [53, 6379, 6380]
        await_equal(self, lambda: reached(CLIENT), ports)
        await_equal(self, lambda: reached(STRANGER), [6380])

    def test_bad_keys_and_a_taken_port_are_no_success(self):
        for keys, text in (
                ({"http": {"paths": {"/a": {"allow": ["10.0.0.0/33"]}}}},
                 "no address"),
                ({"http": {"paths": {"/a' }": {"allow": [OFFICE]}}}},
                 "plain path"),
                ({"http": {"paths": {"/a": {"user": {"secret": "a"}}}}},
                 "unknown key"),
                ({"paths": {"/a": {"allow": [OFFICE]}}}, "http.paths"),
                ({"publish": ["70000"]}, "must be like"),
                ({"publish": ["443:8080"]}, "serves all domains")):
            self.assertIn(text, self.refusal(web("/bad", **keys)))
        once = json.dumps(
            web("/bad", http={"paths": {"/": {"allow": [OFFICE]}}}))
        for command in "apply", "app deploy":
            self.assertIn("would drop",
                          self.refusal(once[:-1] + ', "http": {}}', command))
        self.assertNotIn("/bad", self.site.agora("app", "list"))
        self.assertIn("53/udp is taken", self.refusal(
            web("/bad", publish=["53:51820/udp"])))
        labels = {"HAPROXY_0_PORT": "5432"}
        self.apply(web("/bad", labels=labels))
        self.one.shell(
            "python3 -m http.server -b 127.0.0.1 5432 >/srv/log 2>&1 &")
        peers.wait("it listens", lambda: self.one.shell(
            "ss -Hltn src 127.0.0.1:5432"))
        self.assertIn("5432 is taken", self.refusal(
            web("/bad", labels=labels, publish=["5432:8080"])))
        self.destroy("/bad")

    def test_https_only_without_certificates_is_no_success(self):
        with changed(self.one, "agora certificate disable",
                     "agora certificate configure --private '*'"):
            self.apply(web("/bare"))
            peers.wait("it fails", lambda: "no certificate" in self.site.tool(
                "app", "deploy", "--wait", self.write(
                    web("/bare", http={"httpsOnly": True}))).stderr)
        self.await_status(200, "https://bare.example")

    def test_a_canary_is_behind_its_own_stricter_rule(self):
        def version(number, *allowed):
            return web("/next", env={"VERSION": number},
                       canary={"steps": [{"percent": 50}]},
                       http={"paths": {"/in": {"allow": allowed}}})

        self.apply(version("1", OFFICE, STRANGER))
        self.assertEqual(self.curl("http://next.example/in").status, 200)
        peers.apply(self.site, version("2", OFFICE), wait=False)
        self.await_status(403, "http://next.example/in")
        self.assertEqual(
            self.curl("http://next.example/in", source=OFFICE).status, 200)
        self.destroy("/next")

    def test_a_tenant_has_its_own_ports_users_and_requests(self):
        self.site.agora("tenant", "create", "team",
                        "--service-ports=5000,20000-20009")
        token = self.site.agora("token", "create", tenant="team")
        (self.site.directory / "team.token").write_text(token)
        self.set_users("staff", "ann", "team")
        self.set_users("others", "ann")

        def app(port, secret):
            return web("team:/own", publish=[f"{port}:51820/udp"], http={
                "paths": {"/in": {"users": {"secret": secret}}}})

        self.assertIn("service ports", self.refusal(app(5001, "staff")))
        self.assertIn("no secret", self.refusal(app(5000, "others")))
        self.apply(app(5000, "staff"), web("/other"))
        peers.wait("UDP answers", lambda: ask_udp(SERVER, 5000))
        self.curl("http://other.example/private")
        self.curl("http://own.example/in?token=x")
        self.curl("http://own.example/in", "--user", "ann:sesame")
        self.curl("http://any", "-HHost: own.example", "--request-target",
                  "/%1b\"'$(id)")
        peers.wait("all are logged", lambda: self.requests(
            "/own", "--since=10m", token="team")[2:])
        logged = self.requests("/own", token="team")
        self.assertEqual(
            [[one[key] for key in ("client", "host", "path", "status")]
             for one in logged],
            [[STRANGER, "own.example", path, status] for path, status
             in (("/in", 401), ("/in", 200), ("/%1b#22'$(id)", 200))])
        self.assertEqual(self.requests("/own", "--grep=/in ", "--tail=1",
                                       tenant="team"), logged[1:2])
        self.assertEqual(self.requests("/own", "--until=1h", tenant="team"), [])
        for name, status in ("team/own", "200"), ("services/other", "404"):
            self.assertEqual(subprocess.check_output(
                ["curl", "-s", "-o/dev/null", "-w%{http_code}", "--cacert",
                 "ca.pem", "--oauth2-bearer", token.strip(),
                 f"https://{self.one.address}:8090/requests/{name}"],
                text=True, env={}), status)
        with killed(self.one, "discovery"):
            self.curl("http://other.example/meanwhile")
            self.assertEqual(
                self.site.tool("logs", "/other", "--requests").returncode, 3)
        peers.wait("no request is lost", lambda: "/meanwhile" in self.site.tool(
            "logs", "/other", "--requests").stdout)

    @classmethod
    @functools.cache
    def publish_image(cls):
        internet.start_registry(cls.site)
        subprocess.run(["gcc", "-static", "-xc", "-oecho", "-"], input=UDP_ECHO,
                       check=True)
        program = images.entry("echo", pathlib.Path("echo").read_bytes())
        internet.publish_image(cls.site, "dns", [program],
                               Cmd=["sh", "-c", "httpd -p 53; exec /echo"])

    def up(self, project, ports):
        self.publish_image()
        (self.one.disk / "compose.yaml").write_text(json.dumps({
            "name": project, "services": {"dns": {
                "image": f"{REGISTRY}/dns", "x-agora": {"minReadySeconds": 0},
                "ports": ports}}}))
        return self.one.shell("cd /srv; agora up --wait")

    def test_up_fails_for_a_release_that_answers_500(self):
        def up(status, *flags):
            page = f"#!/bin/sh\nprintf 'HTTP/1.0 {status} -\\r\\n\\r\\n{{}}'"
            script = ('mkdir -p /tmp/cgi-bin; cd /tmp/cgi-bin; printf %s "$$0" '
                      ">index.cgi; chmod +x *; exec httpd -f -p 53 -h /tmp")
            return self.site.tool("up", "--wait", *flags, "-f", self.write({
                "name": "paged", "services": {"web": {
                    "image": f"{REGISTRY}/dns", "stop_grace_period": "0s",
                    "command": ["sh", "-c", script, page], "x-agora": {
                        "port": 53, "domains": ["paged.example"]}}}}))

        self.publish_image()
        self.addCleanup(self.site.agora, "down", "-p", "paged")
        done = up(200)
        self.assertEqual(done.returncode, 0, done.stderr)
        done = up(500, "--wait-timeout=15s")
        self.assertEqual(done.returncode, 1, done.stdout)
        peers.wait("it is held back", lambda: "answers GET / with 500"
                   in self.site.agora("explain", "app", "/paged/web"))
        self.await_status(200, "https://paged.example")

    def test_a_compose_project_serves_udp_beside_tcp(self):
        self.assertIn(":5300/udp", self.up("names", ["5300:53", "5300:53/udp"]))
        self.assertEqual(peers.wait(
            "UDP answers", lambda: ask_udp(self.one.address, 5300)), {b"ping"})
        self.assertTrue(is_open(self.one.address, 5300))
        self.assertEqual(ask_udp(SERVER, 5300), set())

    def test_a_compose_project_has_ports_on_loopback_and_none_in_public(self):
        self.up("near", ["8080:53", "443:53", "127.0.0.1:6062:53"])
        for address in ("127.0.0.1:8080", "127.0.0.1:6062",
                        f"{self.one.address}:28080",
                        f"{self.one.address}:20443"):
            self.assertIn("404 Not Found", self.one.shell(f"curl -s {address}"))
        self.assertEqual(self.one.shell("ss -Hltn sport 6062").count("\n"), 1)
        for port in 8080, 28080, 20443, 6062:
            self.assertFalse(is_open(SERVER, port), port)
        service, = (one for one in self.site.read("endpoints")["services"]
                    if one["id"] == "/near/dns")
        self.assertEqual([one["servicePort"] for one in service["ports"]],
                         [28080, 20443, 0])
        self.site.agora("tenant", "create", "far", "--service-ports=6063-6064")
        self.apply(web("far:/distant", labels={"HAPROXY_0_LOOPBACK": "6063"}))
        peers.wait("it is refused", lambda: "not for tenants"
                   in self.site.agora("endpoints", tenant="far"))
        self.assertEqual(self.one.shell("ss -Hltn sport 6063"), "")
