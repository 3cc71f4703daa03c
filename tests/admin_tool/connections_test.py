# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The tool keeps its connection, and a broken one never repeats a change."""
import http.server
import json
import threading

from cluster import request
from tool_fixture import SLEEPER, ToolTest

APP = json.dumps({**SLEEPER, "id": "/a", "minReadySeconds": 0.2})


class Relay(http.server.BaseHTTPRequestHandler):
    """Notes each request, and drops the answers that `server.drops` names."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        real = request(self.server.scheduler, self.path, body,
                       {"Content-Type": "application/json"}, self.command)
        self.server.seen.append((self.command, self.path, self.connection))
        if self.server.drops(self):
            self.close_connection = True
            return
        self.send_response_only(real.status)
        self.send_header("Content-Length", len(real.data))
        if deployment := real.headers["Marathon-Deployment-Id"]:
            self.send_header("Marathon-Deployment-Id", deployment)
        self.end_headers()
        self.wfile.write(real.data)
    do_DELETE = do_PUT = do_GET


class Connections(ToolTest):
    def setUp(self):
        self.start()
        self.relay = self.enterContext(
            http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay))
        self.relay.scheduler = self.cluster.start_services()
        self.relay.seen = []
        self.agora("app", "list")
        threading.Thread(target=self.relay.serve_forever, args=[0.02]).start()
        self.addCleanup(self.relay.shutdown)

    def through_relay(self, *words):
        return self.begin("app", *words, "--services",
                          f"http://127.0.0.1:{self.relay.server_port}")

    def deploy(self):
        self.assertEnds(self.through_relay("deploy", "-", "--wait"), 0,
                        stdin=APP)

    def test_reads_share_one_connection(self):
        self.relay.drops = lambda _: False
        self.deploy()
        reads = [one[2] for one in self.relay.seen if one[0] == "GET"]
        self.assertGreater(len(reads), 1)
        self.assertEqual(len(set(reads)), 1)

    def test_a_read_survives_the_end_of_a_kept_connection(self):
        self.relay.drops = lambda asked: sum(
            one[2] is asked.connection for one in self.relay.seen) > 1
        self.deploy()

    def test_a_change_whose_answer_is_lost_is_sent_once(self):
        def is_change(method, path):
            return method != "GET" and "dryRun=true" not in path

        self.relay.drops = lambda asked: is_change(asked.command, asked.path)
        self.agora("app", "deploy", "-", "--wait", stdin=APP)
        # This command reads first, so it has a kept connection.
        self.assertEnds(self.through_relay("destroy", "/a"), 1,
                        "may or may not have been applied")
        self.assertIn("GET", [one[0] for one in self.relay.seen])
        self.assertEqual(sum(is_change(*one[:2]) for one in self.relay.seen), 1)
