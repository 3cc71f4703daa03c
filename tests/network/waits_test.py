# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures releases and idle wake-ups on one server with all its defaults."""
import collections
import contextlib
import http.client
import json
import pathlib
import statistics
import threading
import time
import unittest

import internet
from fixture import Site
from host import REGISTRY
from production import printed_tokens

ROUNDS = 7
IDLE_SECONDS = 20


def context_switches(host):
    """By node or program, and by thread."""
    counts = collections.Counter()
    for pid in host.processes():
        process = pathlib.Path(f"/proc/{pid}")
        with contextlib.suppress(OSError):
            words = (process / "cmdline").read_text().split("\0")
            name = pathlib.Path(words[0]).name
            for thread in (process / "task").iterdir():
                status = dict(line.split(":", 1) for line in (
                    thread / "status").read_text().splitlines())
                counts[words[1] if name == "agorad" else name, thread.name] = (
                    int(status["voluntary_ctxt_switches"]))
    return counts


class WaitsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Site()
        cls.host, = cls.site.hosts
        cls.site.tokens = printed_tokens(
            cls.host.shell(cls.site.setup_command(cls.host, "init")))
        cls.site.copy_credentials()
        internet.publish_web_image(cls.site)
        cls.site.insist("app", "list")

    def seconds_of(self, *words):
        began = time.monotonic()
        self.site.agora(*words, "--wait")
        return time.monotonic() - began

    def deploy(self, version):
        file = self.site.directory / "web.json"
        file.write_text(json.dumps({
            "id": "/web", "image": f"{REGISTRY}/web", "port": 8080,
            "instances": 3, "cpus": 0.1, "mem": 64, "health": "/",
            "cmd": "trap 'exit 0' TERM; /bin/httpd -f -p 8080 -h / & wait",
            "domains": ["web.example"], "http": {"httpsOnly": False},
            "env": {"V": str(version)}}))
        return self.seconds_of("app", "deploy", file)

    @contextlib.contextmanager
    def requests_succeed(self):
        """A client asks the balancer 50 times a second."""
        answers, done = collections.Counter(), threading.Event()

        def ask():
            while not done.wait(0.02):
                client = http.client.HTTPConnection(self.host.address,
                                                    timeout=10)
                try:
                    client.request("GET", "/", headers={"Host": "web.example"})
                    answers[client.getresponse().status] += 1
                except (OSError, http.client.HTTPException) as error:
                    answers[repr(error)] += 1
                client.close()

        thread = threading.Thread(target=ask)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
        self.assertEqual(set(answers), {200}, answers)

    def print_wakeups(self, title):
        # This lets the sessions and timers of the last command end.
        time.sleep(IDLE_SECONDS)
        before = context_switches(self.host)
        time.sleep(IDLE_SECONDS)
        rates = collections.defaultdict(list)
        for key, count in (context_switches(self.host) - before).items():
            rates[key[0]].append(count / IDLE_SECONDS)
        print(f"\n{title}: {sum(map(sum, rates.values())):.0f} wake-ups/s")
        for name, threads in rates.items():
            print(f"  {name}: {sum(threads):.0f}; its threads:",
                  *(f"{one:.1f}" for one in threads if one >= 0.5))

    def test_idle(self):
        # A master writes its first backup after a minute, and then ticks for
        # another. That recurs only once an hour.
        time.sleep(110)
        self.print_wakeups("no app")
        self.deploy(0)
        self.print_wakeups("three checked instances")
        self.seconds_of("app", "destroy", "/web")

    def test_releases(self):
        times = collections.defaultdict(list)
        for _ in range(ROUNDS):
            # HAProxy's reload after a deletion must not slow the next start.
            time.sleep(3)
            times["first"].append(self.deploy(1))
            with self.requests_succeed():
                times["rolling"].append(self.deploy(2))
            times["destroy"].append(self.seconds_of("app", "destroy", "/web"))
        for name, seconds in times.items():
            print(f"\n{name}: median {statistics.median(seconds):.2f} s of",
                  *(f"{one:.2f}" for one in seconds), end="")
        print("\nrolling / first:", round(statistics.median(
            rolling / first for rolling, first
            in zip(times["rolling"], times["first"])), 2))
