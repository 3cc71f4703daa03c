# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures a balancer against a plain HAProxy, and uploads from far away."""
import fcntl
import os
import queue
import re
import statistics
import struct
import subprocess
import time

import browser
import peers
from network import run
from peer import spawn
from public import SERVER, PublicTest, web

TUNSETIFF, TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
NEAR, FAR = "198.51.100.2", "198.51.100.1"
DEFAULTS = """defaults
  mode http
  timeout connect 2s
  timeout client 60s
  timeout server 60s
listen only
"""
UPLOAD = """(async () => {
  const body = new Uint8Array(20 << 20);
  const timed = new Promise((resolve) => new PerformanceObserver((list) =>
    list.getEntriesByName(location.origin + "/file").forEach(resolve)
  ).observe({type: "resource"}));
  const answer = await (await fetch("/file", {method: "PUT", body})).json();
  const {duration, nextHopProtocol} = await timed;
  return [duration / 1000, nextHopProtocol, answer.headers["content-length"]];
})()"""


def open_tunnel(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF,
                struct.pack("16sH", name.encode(), TUN_WITHOUT_HEADER))
    return device


def delay(source, target, seconds):
    packets = queue.SimpleQueue()

    def take():
        while packet := os.read(source, 65536):
            packets.put((time.monotonic() + seconds, packet))

    def give():
        while True:
            due, packet = packets.get()
            if (left := due - time.monotonic()) > 0:
                time.sleep(left)
            os.write(target, packet)

    spawn(take)
    spawn(give)


class BalancerGoalsTest(PublicTest):
    def rate(self, port):
        report = subprocess.check_output(
            ["wrk", "-t1", "-c32", "-d4s", "-HHost: fast.example",
             f"http://{SERVER}:{port}/"], text=True)
        self.assertNotIn("Non-2xx", report)
        return float(re.search(r"Requests/sec: +(\S+)", report)[1])

    def test_rate_with_the_access_log(self):
        (self.two.disk / "fast.cfg").write_text(
            DEFAULTS + '  bind ":$PORT0"\n  http-request return status 200\n')
        self.apply(peers.app(
            "/fast", self.two, cmd="/usr/sbin/haproxy -db -f /srv/fast.cfg",
            network=None, port=None, domains=["fast.example"], cpus=4, mem=512,
            http={"httpsOnly": False}))
        task, = self.site.get("/v2/apps/fast/tasks")["tasks"]
        (self.one.disk / "plain.cfg").write_text(
            DEFAULTS + f"  bind :81\n  option forwardfor\n"
            f"  server a {task['host']}:{task['ports'][0]}\n")
        self.one.shell("haproxy -D -f /srv/plain.cfg")
        rounds = [(self.rate(80), self.rate(81)) for _ in range(5)]
        self.assertIn("GET fast.example/ 200", self.site.agora(
            "logs", "/fast", "--requests", "--since=6s", "--tail=1"))
        print(f"\nrequests a second, Agora and plain: {rounds}\nmedian ratio: "
              f"{statistics.median(own / plain for own, plain in rounds):.2f}")

    def upload_by_chromium(self, chromium, protocol):
        seconds, *facts = chromium.evaluate("https://upload.example/", UPLOAD)
        self.assertEqual(facts, [protocol, str(20 << 20)])
        return seconds

    def compare_in_chromium(self):
        site = "upload.example", FAR
        with browser.started(*site, "--disable-http2") as old, \
                browser.started(*site) as new:
            rounds = [(self.upload_by_chromium(old, "http/1.1"),
                       self.upload_by_chromium(new, "h2")) for _ in range(5)]
        for protocol, times in zip(("HTTP/1.1", "HTTP/2"), zip(*rounds)):
            print(f"\n20 MiB by {protocol} from Chromium: "
                  f"{statistics.median(times):.2f} s "
                  f"({min(times):.2f} to {max(times):.2f})")
        print(f"load average: {os.getloadavg()[0]:.1f}")

    def test_upload_at_a_round_trip_of_50_ms(self):
        self.apply(web("/upload"))
        self.await_status(200, "https://upload.example")
        near, far = open_tunnel("near"), open_tunnel("far")
        run("ip", "link", "set", "far", "netns", self.one._init)
        self.one.shell(f"ip address add {FAR} peer {NEAR} dev far\n"
                       "ip link set far up qlen 10000")
        run("ip", "address", "add", NEAR, "peer", FAR, "dev", "near")
        run("ip", "link", "set", "near", "up", "qlen", 10000)
        delay(near, far, 0.025)
        delay(far, near, 0.025)
        run("truncate", "-s20M", "body")
        for version in "--http1.1", "--http2":
            seconds = statistics.median(float(subprocess.check_output(
                ["curl", "-fsS", version, "--cacert", "ca.pem", "--connect-to",
                 f"::{FAR}:", "-Tbody", "-HExpect:", "-o/dev/null",
                 "-w%{time_total}", "https://upload.example/"], env={}))
                for _ in range(5))
            print(f"\n20 MiB by {version}: {seconds:.2f} s")
        self.compare_in_chromium()
