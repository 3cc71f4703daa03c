# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A framework and an operator client on Debian's mesos-go.

The program in go/ checks the answers; this file kills the leader.
"""
import getpass
import os
import subprocess
import tempfile
import unittest

from client_process import HERE, run_client, standbys_first
from cluster import Cluster


class MesosGoTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.program = f"{directory}/client"
        subprocess.run([HERE / "debian_go", "build", "-ldflags=-w", "-o",
                        cls.program, "."], cwd=HERE / "go", check=True)

    def run_with_failover(self, *flags, secure=None):
        user = getpass.getuser()
        cluster = self.enterContext(Cluster(
            masters=3, resources="cpus:4;mem:4096;disk:1024", secure=secure,
            master_flags=["--default-user", user] if secure else []))
        with run_client(
                [self.program, *flags, "-user", user, "-agent",
                 cluster.http["agent1"], *standbys_first(cluster)],
                env={**os.environ, **cluster.environment,
                     "SSL_CERT_FILE": cluster.ca_file}) as client:
            client.expect(step="await failover")
            cluster.kill(cluster.leader())
            client.expect(step="done")
            self.assertEqual(client.exit_status(), 0)

    def test_json(self):
        self.run_with_failover("-codec", "application/json")

    def test_json_with_refined_reservations(self):
        self.run_with_failover("-codec", "application/json", "-refined")

    def test_protobuf_on_a_secure_cluster(self):
        self.run_with_failover("-codec", "application/x-protobuf", secure=True)

    def test_protobuf_with_refined_reservations(self):
        self.run_with_failover("-codec", "application/x-protobuf", "-refined")


if __name__ == "__main__":
    unittest.main()
