# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Apps with `min: 0`, behind HAProxy and nginx.

`python3 sleep_test.py FILE` writes the backup; run it as root.
"""
import json
import os
import select
import subprocess
import sys

from cluster import BIN, connect, eventually, request
from fixture import ServicesTest
from traffic_test import HERE

BACKUP = HERE.parent / "compatibility/releases/sleep-1.backup"
SERVER = f"python3 -S {HERE}/flaky_server.py awake"
CHECKS = [{"protocol": "MESOS_HTTP", "path": "/health"}]


class SleepingTest(ServicesTest):
    """An app /NAME is at the host NAME."""

    def start_proxies(self):
        self.start()
        api, haproxy, nginx = (self.cluster.reserve() for _ in range(3))
        self.proxies = {"haproxy": haproxy, "nginx": nginx}
        self.cluster.start(
            "discovery", "discovery", f"--services=http://{self.services}",
            f"--listen={api}", "--haproxy", f"--http-listen={haproxy}",
            "--nginx", f"--nginx-listen={nginx}",
            f"--nginx-program={HERE}/../../build/servers/usr/sbin/nginx",
            f"--work-dir={self.cluster.directory}/discovery")
        self.addCleanup(self.cluster.stop, "discovery")

    def add(self, name, **fields):
        self.deploy(f"/{name}", wait=False, **{
            "cmd": f"exec {SERVER}", "mem": 256, "minReadySeconds": 0,
            "labels": {"HAPROXY_0_VHOST": name, "HAPROXY_0_PORT": "0"},
            "autoscale": {"min": 0, "max": 1, "sleepAfter": "1s"}, **fields})

    def read(self, path):
        def fetch():
            response = request(self.services, path)
            return response.status == 200 and json.loads(response.data)
        return eventually(fetch)

    def health(self, name):
        return self.read(f"/v2/apps/{name}?embed=agora")["app"]["health"]

    def await_routes(self, name, proxies=2):
        eventually(lambda: any(
            one["id"] == f"/{name}" and len(one["balancers"]) == proxies
            for one in self.read("/agora/endpoints")["services"]))

    def await_sleep(self, name, proxies=2):
        eventually(lambda: "asleep" in self.health(name))
        self.await_routes(name, proxies)

    def send(self, proxy, name, path="/", body=None, headers=()):
        """Returns before the answer."""
        connection, _ = connect(self.proxies[proxy])
        self.addCleanup(connection.close)
        connection.request("POST" if body else "GET", path, body,
                           {"Host": name, **dict(headers)})
        return connection

    def answer(self, *arguments):
        return self.send(*arguments).getresponse().read()


class SleepTest(SleepingTest):
    def test_requests_are_held_while_it_stops_and_through_a_reload(self):
        self.start_proxies()
        # While the gate exists, instances neither start nor end.
        gate = self.cluster.directory / "gate"
        wait = f"while test -e {gate}; do sleep 0.05; done"
        for proxy in self.proxies:
            self.add(proxy, cmd=f"trap : TERM; {wait}; {SERVER}; {wait}",
                     healthChecks=CHECKS)
        eventually(lambda: not self.read("/v2/apps/nginx")["app"]["deployments"]
                   and not self.read("/v2/apps/haproxy")["app"]["deployments"])
        gate.touch()
        held = []
        for proxy in self.proxies:
            self.await_routes(proxy)
            eventually(lambda: self.probe(proxy))
            self.assertEqual(self.health(proxy)["state"], "fine")
            self.assertRegex(self.cluster.agora("app", "list"),
                             f"/{proxy} +asleep")
            held += [self.send(proxy, proxy, "/", body)
                     for body in (None, b"x" * 30_000)]
            eventually(lambda: "asleep" not in self.health(proxy))
        idle, _ = connect(self.proxies["haproxy"])
        self.addCleanup(idle.close)
        idle.connect()
        self.add("other", instances=0)
        self.await_routes("other")
        gate.unlink()
        self.assertEqual(held[0].getresponse().read(), b"awake")
        # This reaches the old worker after it has released the others, unless
        # the machine is so slow that the idle connection has timed out.
        if select.select([idle.sock], [], [], 0)[0]:
            idle.close()
        idle.request("GET", "/", headers={"Host": "haproxy"})
        held[0] = idle
        self.assertEqual([one.getresponse().read() for one in held],
                         [b"awake"] * 4)

    def probe(self, proxy):
        """Whether the proxy itself answers a monitor."""
        return self.answer(proxy, proxy, "/health") == b"asleep"

    def write_backup(self, file):
        self.start_proxies()
        self.add("web", cmd="exec python3 -m http.server -b 127.0.0.1 $PORT0")
        eventually(lambda: "asleep" in self.health("web")
                   and not self.tasks("/web"))
        self.cluster.agora("backup", file)

    def test_an_app_is_asleep_in_the_backup(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        self.start_from_backup(BACKUP)
        app = self.read("/v2/apps/web?embed=agora")["app"]
        self.assertEqual(app["autoscale"]["sleepAfter"], 1)
        self.assertTrue(app["health"]["asleep"])
        # The tool asks the scheduler for this hint only briefly.
        eventually(lambda: "/web is asleep" in subprocess.run(
            [BIN / "agora", "exec", "--master", self.cluster.master_list,
             "/web", "--", "true"],
            capture_output=True, text=True, timeout=60).stderr)


if __name__ == "__main__":
    writer = SleepTest()
    try:
        writer.write_backup(sys.argv[1])
    finally:
        writer.doCleanups()
