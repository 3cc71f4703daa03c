# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The tool refuses a key that the scheduler would ignore."""
import http.server
import json
import threading

from cluster import request
from tool_fixture import SLEEPER, ToolTest

APP = {**SLEEPER, "id": "/g/a", "instances": 0}
SHORT = {**APP, "domains": ["a.example"]}
POD = {"id": "/g/p", "scaling": {"instances": 0}, "containers": [{
    "name": "c", "resources": {"cpus": 0.1, "mem": 32},
    "exec": {"command": {"shell": "sleep 600"}}}]}


class Forgetful(http.server.BaseHTTPRequestHandler):
    """Renames the server's `key`, so that the scheduler does not know it."""

    def do_GET(self):
        key = self.server.key
        if self.path == "/agora/keys":
            return self.send_keys()
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        body = body.decode().replace(f'"{key}":', '"forgotten":').encode()
        real = request(self.server.scheduler, self.path, body,
                       {"Content-Type": "application/json"}, self.command)
        self.send_response_only(real.status)
        for text in real.headers.get_all("Agora-Warning", ()):
            self.send_header("Agora-Warning", text.replace("forgotten", key))
        self.end_headers()
        self.wfile.write(real.data.replace(b"forgotten", key.encode()))
    do_POST = do_PUT = do_GET

    def send_keys(self):
        real = request(self.server.scheduler, self.path)
        self.send_response_only(real.status)
        self.end_headers()
        self.wfile.write(real.data.replace(f'{self.server.key}"'.encode(),
                                           b'forgotten"'))


class UnknownKeys(ToolTest):
    def setUp(self):
        self.start()
        self.proxy = self.enterContext(
            http.server.HTTPServer(("127.0.0.1", 0), Forgetful))
        self.proxy.scheduler = self.cluster.start_services("--root")
        self.proxy.key = "domains"
        self.agora("app", "list")
        threading.Thread(target=self.proxy.serve_forever, args=[0.02]).start()
        self.addCleanup(self.proxy.shutdown)

    def send(self, line, definition, status, text):
        url = f"http://127.0.0.1:{self.proxy.server_port}"
        with self.subTest(line, definition=str(definition)[:200]):
            self.assertEnds(self.begin(*line.split(), "-", "--services", url),
                            status, text, json.dumps(definition))

    def refused(self, line, definition):
        self.send(line, definition, 1, f"too old for the key {self.proxy.key};")

    def test_every_way_to_deploy_refuses_the_key(self):
        # Their warnings fill the answer before that of the last app.
        noisy = [{**APP, "id": f"/n{i}", "stray": 1} for i in range(110)]
        for line in "app deploy", "app deploy --dry-run", "apply":
            for definition in (SHORT, [POD, SHORT],
                               [*noisy, {**SHORT, "id": "/z"}],
                               {"id": "/g", "apps": [SHORT]}):
                self.refused(line, definition)
        self.refused("framework deploy", {**SHORT, "id": "/f"})
        self.proxy.key = "labels"
        for line in "app deploy", "apply":
            for definition in APP, POD:
                self.refused(line, {**definition, "labels": {"a": "b"}})
        self.proxy.key = "image"
        for line in "job deploy", "apply":
            self.send(line, {"kind": "job", "id": "/j", "cmd": "date",
                             "image": "a"}, 1, "/image: unknown key")
        self.assertNotIn("/g", self.agora("app", "list"))

    def test_a_nested_key_is_refused_too(self):
        self.proxy.key = "destPath"
        nested = {**APP, "fetch": [{"uri": "/a", "destPath": "b"}]}
        for line in "app deploy", "apply":
            self.send(line, nested, 1, "too old for the key fetch.destPath;")

    def test_stray_keys_and_forced_changes_only_warn(self):
        for line in "app deploy", "apply":
            for definition in {**APP, "stray": 1}, {**POD, "domains": []}:
                self.send(f"{line} --dry-run", definition, 0, "unknown key")
            self.send(f"{line} --force", SHORT, 0, "/domains: unknown key")

    def test_a_current_scheduler_is_not_called_old(self):
        self.agora("tenant", "create", "shop")
        legacy = {**APP, "container": {"type": "MESOS"},
                  "ipAddress": {"networkName": "backend"}}
        for line in "app deploy -", "apply -":
            for scope, definition in ("", legacy), ("--tenant shop", SHORT):
                with self.subTest(line, scope=scope):
                    self.agora(*f"{line} {scope} --dry-run".split(),
                               stdin=json.dumps({**definition, "stray": 1}))
