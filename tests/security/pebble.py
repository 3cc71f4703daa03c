# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Debian's test CA on loopback, with a DNS server that names 127.0.0.1."""

import http.client
import json
import os
import ssl
import subprocess

from cluster import eventually
from secure import ROOT

PROGRAMS = ROOT / "build/servers/usr/bin"
HOOK = """#!/bin/sh
[ "$1" = present ] || exit 0
curl -sf --noproxy '*' -d "{\\"host\\": \\"$2\\", \\"value\\": \\"$3\\"}" \\
  http://%s/set-txt
"""


def self_signed(name):
    """A key and a certificate, for a name such as DNS:a.example."""
    return subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
         "ec_paramgen_curve:P-256", "-nodes", "-keyout", "-", "-subj",
         "/O=test", "-addext", f"subjectAltName={name}"],
        check=True, capture_output=True, text=True).stdout


class Pebble:
    """Sends HTTP-01 challenges to `proxy`, until the test ends.

    `flags` and `dns_flags` are for `agora certificate configure`.
    """

    def __init__(self, test, proxy, lifetime=86400):
        self._test = test
        api, admin, dns, dns_admin = (test.cluster.reserve() for _ in range(4))
        home = test.cluster.directory / f"pebble-{api}"
        home.mkdir()
        self.log, pem, hook = home / "log", home / "api.pem", home / "hook"
        pem.write_text(self_signed("IP:127.0.0.1"))
        hook.write_text(HOOK % dns_admin)
        hook.chmod(0o755)
        (home / "config").write_text(json.dumps({"pebble": {
            "listenAddress": api, "managementListenAddress": admin,
            "certificate": str(pem), "privateKey": str(pem),
            "httpPort": int(proxy.split(":")[1]),
            "certificateValidityPeriod": lifetime}}))
        usage = subprocess.run([PROGRAMS / "pebble-challtestsrv", "-h"],
                               capture_output=True, text=True).stderr
        self._start("pebble-challtestsrv", f"-dns01={dns}", "-http01=",
                    "-https01=", "-tlsalpn01=", f"-management={dns_admin}",
                    "-defaultIPv6=", *(["-doh="] if "-doh" in usage else []))
        self._start("pebble", f"-config={home}/config", f"-dnsserver={dns}")
        self._tls = ssl.create_default_context(cafile=pem)
        self.root = eventually(lambda: self._get(admin, "/roots/0"))
        eventually(lambda: self._get(api, "/dir"))
        self.flags = ["--acme-email=ops@example.com", f"--acme-ca-file={pem}",
                      f"--acme-directory=https://{api}/dir"]
        self.dns_flags = [f"--dns-hook={hook}", f"--dns-resolver={dns}"]

    def _start(self, program, *flags):
        with open(self.log, "a") as log:
            process = subprocess.Popen(
                [PROGRAMS / program, *flags], stdout=log, stderr=log,
                env={**os.environ, "PEBBLE_VA_NOSLEEP": "1",
                     "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"})
        self._test.addCleanup(process.wait)
        self._test.addCleanup(process.kill)

    def _get(self, address, path):
        client = http.client.HTTPSConnection(address, context=self._tls,
                                             timeout=30)
        try:
            client.request("GET", path)
            return client.getresponse().read().decode()
        finally:
            client.close()

    def count(self, what):
        """How many "accounts" or "orders" it has."""
        return self.log.read_text().count(f" {what} in ")
