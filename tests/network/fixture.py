# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A secure cluster of two machines, made by `agorad init` and `join`."""
import argparse
import contextlib
import json
import logging
import pathlib
import socket
import unittest

import peers
from host import CLIENT
from peer import spawn
from production import Production, printed_tokens
from resolver import OUTSIDE, serve_dns  # noqa: F401

TUNNEL_PORT = 7052
# Seconds for an answer that must not come.
BRIEFLY = 0.5
HEALTH = [{"path": "/", "portIndex": 0, "intervalSeconds": 0.2,
           "delaySeconds": 0, "maxConsecutiveFailures": 0}]


class IdleSite(Production):
    """The machines of tests/machines, without services and clients."""

    def __init__(self, servers):
        here = pathlib.Path.cwd()
        super().__init__(here, here.with_name("bin"),
                         argparse.Namespace(nginx=False), servers)
        self.clients.stop()

    def setup_command(self, host, *words):
        return super().setup_command(
            host, *words, "--agent-setting=resources=cpus:8;mem:16384")

    def init(self, *flags):
        """Returns the output of `agorad init` on the first server."""
        first = self.masters[0]
        # Each stop would wait for this TTL, which would hide a missing drain.
        output = first.shell(self.setup_command(
            first, "init", "--discovery-setting=dns-ttl=0s", *flags))
        self.tokens = printed_tokens(output)
        self.copy_credentials()
        return output


class Site(IdleSite):
    """This process is also the machines' name server and default router.

    It is a dead end. The machines have no firewalls, which take time to start.
    """
    firewalls = ()

    def __init__(self):
        super().__init__(servers=1)
        link = socket.socket(type=socket.SOCK_DGRAM)
        link.bind((CLIENT, 53))
        spawn(serve_dns, link, CLIENT)

    def add_host(self):
        host = super().add_host()
        host.boot_script = f"""ip route replace default via {CLIENT}
            echo nameserver {CLIENT} >/etc/resolv.conf"""
        host.shell(host.boot_script)
        return host

    def start(self, *init_flags):
        self.init(*init_flags)
        self.join(self.add_host(), "worker")
        self.insist("app", "list")


@contextlib.contextmanager
def changed(host, change, undo):
    host.shell(change)
    try:
        yield
    finally:
        host.shell(undo)


@contextlib.contextmanager
def killed(host, unit):
    host.stop(unit, "KILL")
    try:
        yield
    finally:
        host.start(unit)


def input_rules(host, rules):
    """They see only the packets that Agora's rules have accepted."""
    return changed(host, f"""nft 'table ip test {{ chain in {{
        type filter hook input priority 1000; {rules}; }}; }}'""",
                   "nft delete table ip test")


class TwoMachinesTest(unittest.TestCase):
    """`one` is the server and `two` a worker. A suite has one such class."""
    init_flags = ()
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.site = Site()
        cls.site.start(*cls.init_flags)
        cls.one, cls.two = cls.site.hosts

    def setUp(self):
        logging.info("%s", self.id())

    def tearDown(self):
        self.assertEqual(self.one.crashes() + self.two.crashes(), [])

    @classmethod
    def deploy(cls, *apps, wait=True):
        """Returns the tasks of all these apps, in their order."""
        peers.apply(cls.site, *apps, wait=wait)
        return [peer for one in apps for peer in peers.find(
            one["cmd"].split()[4], one.get("instances", 1))]

    def destroy(self, *names):
        for name in names:
            self.site.insist("app", "destroy", name, "--force", "--wait")

    def findings(self):
        """What the doctor says about the network, as text."""
        report = json.loads(self.site.tool("doctor", "--output=json").stdout)
        text = "\n".join(
            f"{one['subject']}: {one['problem']} {one['remedy']}"
            for one in report["findings"] if one["check"] == "network")
        logging.info("findings: %s", text)
        return text

    def assert_reaches(self, client, host, server, **options):
        """By TCP and UDP, and the server sees the client's own address."""
        for kind in ("tcp", "udp"):
            self.assertEqual(client.ask(host, kind, **options),
                             [server.name, server.address, client.address],
                             f"{host} by {kind} from {client.host}")

    def assert_denied(self, client, *hosts, **options):
        answers = client.ask_all([
            dict(host=host, kind=kind, timeout=BRIEFLY, **options)
            for host in hosts for kind in ("tcp", "udp")])
        self.assertEqual([one for one in answers if len(one) > 1], [])
