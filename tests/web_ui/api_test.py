# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The web UI's files, summaries and forwarding, asked of a secure standby."""

import concurrent.futures
import contextlib
import http.server
import json
import re
import socket
import ssl
import threading

from client import Scheduler, post, subscription
from cluster import connect, eventually, request
from secure import SecureTest, bearer


class Recorder(http.server.BaseHTTPRequestHandler):
    """A tenant's scheduler. /v2/STATUS/BYTES answers with such a web page."""

    def do_GET(self):
        if self.path == "/v2/info":
            info = {"frameworkId": self.server.framework}
            return self.answer(200, json.dumps(info).encode())
        self.server.seen.append(self.headers)
        if self.path == "/agora/explain":
            said = {"name": "queue", "role": "team", "reasons": ["<b>why"]}
            return self.answer(200, json.dumps(said).encode())
        if self.path == "/v2/events":
            return self.answer(200, b"<script>alert(1)</script>")
        status, size = map(int, self.path.split("/")[2:])
        self.answer(status, b"x" * size)

    do_DELETE = do_GET

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "text/html")
        self.send_header("Content-Length", len(body))
        self.send_header("Set-Cookie", "a=b")
        self.send_header("Agora-Warning", "w\rSet-Cookie: c=d" + "w" * 50_000)
        self.send_header("Location", "/v2/200/0")
        self.end_headers()
        with contextlib.suppress(OSError):
            self.wfile.write(body)

    def log_message(self, *_):
        pass


class ApiTest(SecureTest):
    shape = {"masters": 2}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        [cls.standby] = {
            cls.cluster.http[name] for name in cls.cluster.masters
        } - {cls.master}
        cls.cluster.start_services()
        cls.tenant = cls.create_token("--role", "team")
        cls.viewer = cls.create_token("--level", "viewer")
        for token in cls.tenant, cls.viewer:
            eventually(lambda: cls.ask("/agora/status", token).status == 200)
        cls.services = "/agora/services/" + cls.framework("services")["id"]
        for name in "first", "second":
            app = {"id": name, "cpus": 0.1, "mem": 32,
                   "cmd": f"echo {name} output; exec sleep 600"}
            created = cls.ask(cls.services + "/v2/apps", body=json.dumps(app))
            assert created.status == 201, created.data
            eventually(lambda: cls.get(f"/agora/tasks?search={name}")["total"])

    @classmethod
    def ask(cls, path, token=None, **options):
        return request(cls.standby, path, headers=token and bearer(token),
                       **options)

    @classmethod
    def get(cls, path, token=None, **options):
        response = cls.ask(path, token, **options)
        assert response.status == 200, (path, response.status, response.data)
        return json.loads(response.data)

    @classmethod
    def framework(cls, name):
        listed = cls.get("/agora/frameworks")["frameworks"]
        return next((one for one in listed if one["name"] == name), None)

    def start_recorder(self, route, secure=True):
        """Returns the headers of its requests but /v2/info, and its address."""
        server = http.server.HTTPServer(("127.0.0.1", 0), Recorder)
        server.seen = []
        server.framework = route.split("/")[-1]
        if secure:
            keys = self.cluster.directory / "agent1/security"
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(keys / "node.pem", keys / "node.key")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server.seen, f"127.0.0.1:{server.server_port}"

    def declare_tenant(self, name):
        """Returns its route, and a function that subscribes it with a URL."""
        parent = self.scheduler(self.tenant, "team")
        parent.call("SET_CHILD",
                    {"child": {"name": name, "role": name, "tenancy": {}}})
        self.addCleanup(self.tool, "teardown", "--recursive",
                        parent.id["value"])
        child = eventually(lambda: self.framework(name))["id"]

        def subscribe(url):
            self.enterContext(contextlib.closing(Scheduler(
                self.master, bearer(self.tenant), id={"value": child},
                roles=[name], capabilities=[{"type": "MULTI_ROLE"}],
                webui_url=url)))
        return f"/agora/services/{child}", subscribe

    def test_the_page_needs_no_token_and_has_a_strict_policy(self):
        def fetch(path, **headers):
            return request(self.standby, path, None, bearer(None) | headers)

        self.assertEqual(
            fetch("/", Accept="text/html").getheader("Location"), "/ui/")
        self.assertIn(b"/agora/tasks", self.ask("/").data)
        page = fetch("/ui/")
        policy = page.getheader("Content-Security-Policy")
        self.assertIn("default-src 'none'; script-src 'self';", policy)
        self.assertNotIn("unsafe", policy)
        self.assertEqual(
            [fetch(path).getheader("Content-Type").split(";")[0] for path
             in re.findall(r'(?:src|href)="(.*?)"', page.data.decode())],
            ["image/svg+xml", "text/css", "text/javascript"])
        self.assertEqual(fetch("/ui/../state").status, 404)

    def test_tasks_are_searched_counted_and_hidden_from_others(self):
        newest = self.get("/agora/tasks?limit=1&state=active")
        self.assertEqual((newest["total"], newest["tasks"][0]["name"]),
                         (2, "second"))
        agent = newest["tasks"][0]["agent_id"]
        for query in "search=FIRST", f"search=first&agent_id={agent}":
            [task] = self.get(f"/agora/tasks?{query}")["tasks"]
            self.assertEqual((task["name"], task["resources"]),
                             ("first", {"cpus": 0.1, "mem": 32}))
            self.assertEqual(
                self.get(f"/agora/tasks?{query}", self.tenant)["total"], 0)
        self.assertEqual(self.get("/agora/tasks?state=failed")["total"], 0)
        self.assertRefused(self.ask("/agora/tasks?state=x"), 400, "state must")
        self.assertEqual(
            self.get("/agora/usage")["samples"][-1]["total"]["cpus"], 4)

    def test_tasks_name_their_app_and_host(self):
        [agent] = self.get("/agora/agents")["agents"]
        for query in "app=/first", "search=/first":
            [task] = self.get(f"/agora/tasks?{query}")["tasks"]
            self.assertEqual((task["app"], task["hostname"]),
                             ("/first", agent["hostname"]))
            self.assertRegex(task["short_name"], r"^first\.\w{6}$")
        self.assertEqual(self.get("/agora/tasks?app=/fir")["total"], 0)

    def test_an_edit_loses_no_field_and_no_concurrent_change(self):
        app = {"id": "edited", "cmd": "a\nb\n", "instances": 0, "mem": 48,
               "env": {"A": "no", "B": "1.10", "C": "é: #"}, "numbered": True,
               "volumes": {"data": "1GiB"}, "health": "/", "ports": [0, 0]}
        pod = {"id": "edited-pod", "scaling": {"kind": "fixed", "instances": 0},
               "containers": [{"name": "a", "resources": {"cpus": 1, "mem": 48},
                               "exec": {"command": {"shell": "date"}}}]}
        for kind, one in ("apps", app), ("pods", pod):
            route = f"{self.services}/agora/definitions"
            self.get(route, body=json.dumps(one))
            self.addCleanup(self.ask, f"{self.services}/v2/{kind}/{one['id']}"
                            "?force=true", method="DELETE")
            route += "/" + one["id"]
            self.assertIn("mem: 48", self.get(route, self.viewer)["yaml"])
            read = self.get(route)
            self.assertNotIn("backoff", read["yaml"])
            save = f"{route}?force=true&revision={read['revision']}"
            text = read["yaml"].replace("mem: 48", "mem: 64").encode()
            [change] = self.get(save + "&dryRun=true&embed=agora", body=text,
                                method="PUT")["changes"]
            self.assertEqual([field["to"] for field in change["fields"]], [64])
            self.assertRefused(self.ask(save, method="PUT", body=text.replace(
                b"/edited", b"/other")), 422, "must stay")
            self.get(save, body=text, method="PUT")
            self.assertRefused(self.ask(save, body=text, method="PUT"),
                               409, "has changed")
            self.assertEqual(self.get(route)["yaml"].encode(), text)

    def test_a_dry_run_of_a_drain_changes_nothing(self):
        [agent] = self.get("/agora/agents")["agents"]
        drain = f"/agora/maintenance?agent_id={agent['id']}&mode=draining"
        [moved] = self.get(drain + "&dry_run=true", body="")["frameworks"]
        self.assertEqual(len(moved["tasks"]), 2)
        self.assertEqual(self.ask(drain).status, 405)
        self.assertEqual(self.ask(drain + "&dryRun=true", body="").status, 400)
        self.assertEqual(self.ask(drain, self.viewer, body="").status, 403)
        self.assertEqual(
            self.get("/agora/agents")["agents"][0]["maintenance"], "")

    def test_services_keep_their_access_rules(self):
        app = self.services + "/v2/apps/first"
        self.assertEqual(self.get(app, self.viewer)["app"]["id"], "/first")
        self.assertEqual(
            self.ask(app, self.viewer, method="DELETE").status, 403)
        self.assertRefused(self.ask(app, self.tenant), 404, "no service frame")
        for path in "", "/metrics", "/v2/..%2Fmetrics":
            self.assertRefused(self.ask(self.services + path), 404, "only")

    def test_an_event_stream_passes_both_masters(self):
        connection, headers = connect(self.standby)
        self.addCleanup(connection.close)
        connection.request("GET", self.services + "/v2/events", None, headers)
        stream = connection.getresponse()
        self.ask(self.services + "/v2/apps/first", method="PATCH", body="{}")
        self.assertIn(b"event: api_post_event\r\n", iter(stream.readline, b""))

    def test_an_agent_serves_sandboxes_to_their_owners_only(self):
        [task] = self.get("/agora/tasks?search=first")["tasks"]
        agent = f"/agora/agent/{task['agent_id']}"
        read = (f"{agent}/files/read?offset=0&path=/frameworks/"
                f"{task['framework_id']}/executors/{task['id']}/runs/latest/"
                "stdout")
        eventually(lambda: b"first output" in self.ask(read, self.viewer).data)
        self.assertEqual(self.ask(read, self.tenant).status, 403)
        self.assertRefused(self.ask(agent + "/flags"), 404, "only")
        self.assertRefused(
            self.ask(f"/agora/agent/{self.agent}/containers"), 404, "no agent")

    def test_a_request_is_forwarded_once(self):
        self.assertRefused(
            request(self.standby, "/agora/status", None,
                    {"Agora-Forwarded": "true"}), 503, "No leader")

    def test_a_tenant_gets_a_ticket_and_cannot_serve_a_page(self):
        route, subscribe = self.declare_tenant("team/one")
        seen, address = self.start_recorder(route)
        subscribe(f"https://{address}")
        page = request(self.master, route + "/v2/200/3", None, {"Cookie": "c"})
        self.assertEqual(
            (page.data, page.getheader("Content-Type"),
             page.getheader("Set-Cookie"), seen[0]["Cookie"]),
            (b"xxx", "application/octet-stream", None, None))
        self.assertIn("sandbox", page.getheader("Content-Security-Policy"))
        [ticket] = seen[0].get_all("Authorization")
        self.assertEqual(
            self.get("/agora/whoami", ticket.split()[1]),
            {"secure": True, "name": "admin", "level": "operator",
             "role": "team/one"})
        for path in "/v2/307/0", "/v2/401/0", f"/v2/200/{17 << 20}":
            self.assertEqual(request(self.master, route + path).status, 502)
        self.assertEqual(len(seen), 4)
        for path, kind in (("/v2/events", "text/event-stream"),
                           ("/v2/500/3", "application/octet-stream")):
            page = self.ask(route + path)
            self.assertEqual(page.getheader("Content-Type"), kind)
            self.assertIn("sandbox", page.getheader("Content-Security-Policy"))
        self.assertNotIn(self.cluster.token, "".join(map(str, seen)))

    def test_other_addresses_get_no_request(self):
        route, subscribe = self.declare_tenant("team/two")
        seen, address = self.start_recorder(route)
        seen_in_plaintext, plain_address = self.start_recorder(route, False)
        route += "/v2/200/0"
        self.assertRefused(self.ask(route), 503, "not subscribed")
        for url in (f"http://{plain_address}", f"https://{address}/v2/200/0#",
                    f"https://user@{address}", ""):
            subscribe(url)
            self.assertRefused(self.ask(route), 503, "not forwarded")
        named = self.scheduler(
            self.tenant, "team", name="services",
            webui_url=f"https://{address}",
            labels={"labels": [{"key": "agora/own-catalog"}]})
        self.assertRefused(
            self.ask(f"/agora/services/{named.id['value']}/v2/200/0"), 404,
            "no service framework")
        self.assertEqual(seen + seen_in_plaintext, [])

    def test_a_tenant_cannot_reach_other_servers_through_the_master(self):
        route, subscribe = self.declare_tenant("team/three")
        seen, other = self.start_recorder("another-framework")
        plain = self.start_recorder(route, secure=False)[1]
        refusals = set()
        for address in other, plain, self.master, self.cluster.reserve():
            subscribe(f"https://{address}")
            for path in "/v2/200/0", "/agora/whoami":
                refused = self.ask(route + path, self.tenant, method="DELETE")
                refusals.add((refused.status,
                              refused.data.decode().replace(address, "")))
        self.assertEqual(seen, [])
        self.assertEqual([status for status, _ in refusals], [502])
        self.assertRefused(self.ask(route + "/v2/apps"), 502, "connect")

    def durable_route(self, address, name="queue", role="team",
                      label="agora.durable"):
        return "/agora/services/" + self.scheduler(
            self.tenant, role, name=name, webui_url=f"https://{address}",
            labels={"labels": [{"key": label}]}).id["value"]

    def test_a_durable_scheduler_is_asked_only_for_its_explanation(self):
        seen, address = self.start_recorder("")
        route = self.durable_route(address)
        explain = route + "/agora/explain"
        page = self.ask(explain + "?not=forwarded")
        self.assertEqual(page.getheader("Content-Type"), "application/json")
        self.assertEqual(json.loads(page.data), {"reasons": ["<b>why"]})
        stranger = self.create_token("--role", "other")
        plain = self.durable_route(address, label="other")
        for refused in (self.ask(explain, method="DELETE"),
                        self.ask(explain + "/a"), self.ask(route + "/v2/200/0"),
                        self.ask(plain + "/agora/explain"),
                        request(self.master, explain, None, bearer(stranger))):
            self.assertEqual(refused.status, 404)
        [headers] = seen
        who = self.get("/agora/whoami", headers["Authorization"].split()[1])
        self.assertEqual((who["level"], who["role"]), ("operator", "team"))

    def test_no_other_server_passes_for_a_durable_scheduler(self):
        queue = self.start_recorder("")[1]
        for address, fields in ((queue, {"name": "other"}),
                                (queue, {"role": "team/other"}),
                                (self.master, {}),
                                (self.cluster.reserve(), {})):
            route = self.durable_route(address, **fields)
            refused = self.ask(route + "/agora/explain", self.tenant)
            self.assertEqual(
                (refused.status, refused.data.decode().strip()),
                (502, "The framework's scheduler does not answer at "
                      f"https://{address}"))

    def test_a_tenant_cannot_get_a_ticket_for_the_cluster(self):
        for roles in [], ["*"], ["team", "other"]:
            call = subscription(roles=roles,
                                capabilities=[{"type": "MULTI_ROLE"}])
            refused = post(self.master, Scheduler.PATH, call,
                           bearer(self.tenant))
            self.assertIn(b"lacks the permission", refused.data)
        self.assertFails("role", "token", "create", "--role", "*")

    def test_silent_schedulers_get_their_tenants_share_of_requests_only(self):
        with (concurrent.futures.ThreadPoolExecutor(17) as pool,
              contextlib.ExitStack() as sockets):
            routes = []
            for name in "team/four", "team/five":
                silent = sockets.enter_context(
                    socket.create_server(("127.0.0.1", 0)))
                route, subscribe = self.declare_tenant(name)
                subscribe(f"https://127.0.0.1:{silent.getsockname()[1]}")
                routes.append(route + "/v2/apps")
            answers = concurrent.futures.as_completed(
                [pool.submit(self.ask, routes[i % 2]) for i in range(17)])
            self.assertRefused(next(answers).result(), 503, "Too many")
            self.assertIn("apps", self.get(self.services + "/v2/apps"))
        eventually(lambda: self.ask(routes[0]).status == 502)
