# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What nginx cannot do of `http` and `publish` is refused, never dropped."""
import json
import pathlib
import subprocess

from cluster import eventually, request
from fixture import ServicesTest

HERE = pathlib.Path(__file__).resolve().parent
CLOSED = {"paths": {"/admin": {"allow": ["203.0.113.9"]}}}


class NginxKeysTest(ServicesTest):
    def serve(self, name, **keys):
        self.deploy(f"/{name}", cmd=f"exec python3 {HERE}/echo_server.py",
                    domains=[name], minReadySeconds=0, **keys)

    def status(self, host, path):
        return request(self.proxy, path, None, {"Host": host}).status

    def test_no_key_is_dropped(self):
        self.start()
        routed = {"id": "/routed", "cmd": "true", "instances": 0,
                  "domains": ["routed"], "http": CLOSED,
                  "labels": {"traefik.enable": "true"}}
        self.assertIn("Traefik gets no instances", request(
            self.services, "/v2/apps", json.dumps(routed),
            {"Content-Type": "application/json"}).getheader("Agora-Warning"))
        self.serve("closed", http=CLOSED)
        api, self.proxy = self.cluster.reserve(), self.cluster.reserve()
        self.cluster.start(
            "discovery", "discovery", f"--services=http://{self.services}",
            f"--listen={api}", "--nginx", f"--http-listen={self.proxy}",
            f"--nginx-program={HERE}/../../build/servers/usr/sbin/nginx",
            f"--work-dir={self.cluster.directory}/discovery")
        process = self.cluster._processes.pop("discovery")
        self.addCleanup(process.wait, 60)
        self.addCleanup(process.terminate)
        eventually(lambda: "need --haproxy" in self.explain("/closed"))
        self.serve("part", http={"prefix": "/api"})
        self.assertEqual(
            [self.status("part", "/api/x"), self.status("part", "/apiary"),
             self.status("closed", "/admin")], [200, 503, 503])

        for keys in ({"http": CLOSED}, {"http": {"compress": True}},
                     {"publish": ["2222:default"]}):
            answer = request(
                self.services, "/v2/apps/part", json.dumps(keys),
                {"Content-Type": "application/json"}, "PATCH")
            self.assertEqual(answer.status, 422)
            self.assertIn("nginx cannot", answer.data.decode())
        # Only the verdict knows which balancers serve a group.
        with self.assertRaises(subprocess.CalledProcessError):
            self.serve("grouped", http={"compress": True},
                       labels={"HAPROXY_GROUP": "a"})
        self.assertIn("/grouped", self.cluster.agora("app", "list"))
