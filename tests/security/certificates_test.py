# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Certificates: joining, renewal, revocation, and the site's own."""

import pathlib
import shutil
import ssl
import subprocess
import tempfile
import unittest

from cluster import BIN, Cluster, eventually, request
from secure import (
    AGENT,
    REPLICA,
    SCHEDULER,
    TOOL,
    SecureTest,
    dial,
    open_session,
)


def openssl(*arguments):
    subprocess.run(
        ["openssl", *map(str, arguments)], check=True, capture_output=True
    )


def make_certificate(directory, subject, ca=None):
    """Writes node.pem and node.key; without `ca`, those of a CA."""
    directory.mkdir(exist_ok=True)
    issuer = (
        [
            "-CA",
            ca / "node.pem",
            "-CAkey",
            ca / "node.key",
            "-addext",
            "basicConstraints=CA:FALSE",
            "-addext",
            "subjectAltName=IP:127.0.0.1,DNS:localhost",
        ]
        if ca
        else [
            "-addext",
            "basicConstraints=critical,CA:TRUE",
            "-addext",
            "keyUsage=critical,keyCertSign,digitalSignature",
        ]
    )
    openssl(
        "req",
        "-x509",
        "-newkey",
        "ec",
        "-pkeyopt",
        "ec_paramgen_curve:P-256",
        "-nodes",
        "-subj",
        subject,
        *issuer,
        "-keyout",
        directory / "node.key",
        "-out",
        directory / "node.pem",
    )
    return directory


def served_certificate(address, ca_file):
    context = ssl.create_default_context(cafile=ca_file)
    with context.wrap_socket(dial(address), server_hostname="localhost") as tls:
        return tls.getpeercert()


class RenewalTest(SecureTest):
    master_flags = ("--certificate-ttl", "10s")

    def test_certificates_are_renewed_without_a_restart(self):
        def serials():
            return [
                served_certificate(node, self.cluster.ca_file)["serialNumber"]
                for node in (self.master, self.agent)
            ]

        first = serials()
        eventually(lambda: not set(serials()) & set(first))
        self.assertEqual(request(self.agent, "/state").status, 200)


class CertificatesTest(SecureTest):
    def refusal_of_agent(self, name, *flags):
        ended = subprocess.run(
            [
                BIN / "agorad",
                "agent",
                "--master",
                self.cluster.master_list,
                "--listen",
                "127.0.0.1:0",
                "--work-dir",
                self.cluster.directory / name,
                *flags,
            ],
            capture_output=True,
            text=True,
            timeout=60,
        )
        self.assertNotEqual(ended.returncode, 0)
        return ended.stderr

    def start_agent(self, name, *flags):
        self.cluster.start(
            name,
            "agent",
            "--master",
            self.cluster.master_list,
            "--listen",
            "127.0.0.1:0",
            "--http-listen",
            "127.0.0.1:0",
            "--work-dir",
            str(self.cluster.directory / name),
            more=flags,
        )

    def await_log(self, name, text):
        log = self.cluster.directory / f"{name}.log"
        eventually(lambda: text in log.read_text())

    def test_an_agents_certificate_is_good_for_that_agent_only(self):
        def refusal(address, kind):
            return open_session(
                address,
                kind,
                self.cluster.ca_file,
                self.cluster.directory / "agent1/security",
            )

        port = self.cluster.address["master1"]
        self.assertIsNone(refusal(port, AGENT))
        self.assertIn("lacks the permission replicate", refusal(port, REPLICA))
        self.assertIn("lacks the permission operate", refusal(port, SCHEDULER))
        self.assertIn(
            "accepted by masters only",
            refusal(self.cluster.address["agent1"], TOOL),
        )

    def test_a_foreign_certificate_is_refused_with_the_reason(self):
        ca = make_certificate(self.cluster.directory / "other-ca", "/CN=other")
        node = make_certificate(
            self.cluster.directory / "impostor", "/OU=agora-master/CN=m", ca
        )
        self.assertIn(
            "the certificate is refused",
            open_session(
                self.cluster.address["master1"],
                REPLICA,
                self.cluster.ca_file,
                node,
            ),
        )

    def test_bad_join_tokens(self):
        expired = self.create_token("--join", "agent", "--ttl", "1ms")
        revoked = self.create_token("--join", "agent")
        self.agora("token", "revoke", revoked)
        with Cluster(agents=0, secure=True) as other:
            foreign = other.agora("token", "create", "--join", "agent").strip()
        for token, reason in (
            (expired, "has expired"),
            (revoked, "was revoked"),
            (foreign, "is not trusted"),
            (self.cluster.token, "--join agent"),
            (self.create_token("--join", "master"), "--join agent"),
        ):
            self.assertIn(reason, self.refusal_of_agent("bad", "--join", token))
        self.assertFails(
            "lacks the permission",
            "status",
            token=self.create_token("--join", "agent"),
        )

    def test_a_revoked_agent_is_cut_off_and_can_join_again(self):
        join = self.create_token("--join", "agent")
        self.start_agent("second", "--join", join)
        self.await_log("second", "agent attached")

        # Another certificate cannot take over its identity, and its tasks.
        self.cluster.kill("second")
        shutil.copytree(
            self.cluster.directory / "second",
            self.cluster.directory / "thief",
            ignore=shutil.ignore_patterns("security", "port"),
        )
        self.start_agent("thief", "--join", join)
        self.await_log("thief", "has another certificate")
        self.cluster.kill("thief")

        self.start_agent("second")
        eventually(lambda: self.cluster.metric("master/slaves_active") == 2)
        self.agora("node", "revoke", "S1")
        self.await_log("second", "was revoked")
        eventually(lambda: self.cluster.metric("master/slaves_active") == 1)
        self.cluster.kill("second")
        shutil.rmtree(self.cluster.directory / "second/security")
        self.start_agent("second", "--join", join)
        eventually(lambda: self.cluster.metric("master/slaves_active") == 2)
        self.assertNotIn("-S2", self.agora("agents"))
        self.cluster.kill("second")


class SiteCertificatesTest(unittest.TestCase):
    def test_they_are_used_and_reloaded(self):
        site = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        ca = make_certificate(site / "ca", "/CN=site")

        def flags(kind):
            node = make_certificate(
                site / kind, f"/OU=agora-{kind}/CN={kind}", ca
            )
            return [
                "--tls-cert",
                node / "node.pem",
                "--tls-key",
                node / "node.key",
                "--tls-ca",
                ca / "node.pem",
            ]

        with Cluster(
            secure=True,
            master_flags=flags("master"),
            agent_flags=flags("agent"),
        ) as cluster:
            master = cluster.http["master1"]
            first = served_certificate(master, ca / "node.pem")
            (site / "master/node.pem").write_text("half written")
            log = cluster.directory / "master1.log"
            eventually(lambda: "the old one stays in use" in log.read_text())
            self.assertEqual(served_certificate(master, ca / "node.pem"), first)
            flags("master")
            eventually(
                lambda: served_certificate(master, ca / "node.pem") != first
            )
            # Schedulers still get theirs from the built-in CA.
            cluster.start_services()
