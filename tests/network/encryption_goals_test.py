# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures what encryption costs a request and a stream between machines."""
import contextlib
import http.client
import time
from statistics import median

import exposed
import fixture
import peers
from goals_test import SERVE, megabits
from links import captured

TURNS, REQUESTS = 3, 300
MARK = b"mark-of-a-visitor"


class EncryptionGoalsTest(fixture.TwoMachinesTest):
    def request_milliseconds(self):
        """Through the server's balancer, to the worker's bridge."""
        link = http.client.HTTPConnection(self.one.address, timeout=10)
        with contextlib.closing(link):
            start = time.monotonic()
            link.request("GET", f"/?{MARK.decode()}",
                         headers={"Host": "plain.example"})
            self.assertEqual(link.getresponse().read(), b"home")
            return (time.monotonic() - start) * 1000

    def is_readable(self):
        with captured(self.two, "eth0") as frames:
            self.request_milliseconds()
        return MARK in frames

    def test_request_and_stream(self):
        exposed.publish_images(self.site)
        peers.apply(self.site, exposed.plain_app(
            "plain", http={"httpsOnly": False},
            constraints=[["hostname", "IS", self.two.address]]))
        self.two.shell(SERVE)
        results = {"--no-encrypt": [], "--encrypt": []}
        for flag in [*results] * TURNS:
            self.site.agora("network", "enable", flag)
            peers.wait(f"{flag} is in force",
                       lambda: self.is_readable() != (flag == "--encrypt"))
            results[flag].append((
                median(self.request_milliseconds() for _ in range(REQUESTS)),
                megabits(self.one.shell, self.two.address, "-t2")))
        for flag, turns in results.items():
            request, stream = map(median, zip(*turns))
            print(f"\n{flag}: a request takes {request:.2f} ms, "
                  f"and a stream has {stream:.0f} Mbit/s")
        links = self.two.shell("ip link show type wireguard")
        print("with", "the kernel's WireGuard" if links else "wireguard-go")
