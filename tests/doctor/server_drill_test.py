# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A drill of one server and one worker, which have different addresses."""

import json
import subprocess

from cluster import BIN, eventually
from fixture import ServicesTest


class ServerDrillTest(ServicesTest):
    def drill(self, host):
        done = subprocess.run(
            [BIN / "agora", "drill", "--lose", host, "--output=json"],
            env={**self.cluster.environment,
                 "AGORA_MASTER": self.cluster.master_list},
            capture_output=True, text=True, check=False)
        return done.returncode, json.loads(done.stdout).get("problems", [])

    def test_only_the_loss_of_the_server_fails(self):
        self.start()
        cluster = self.cluster
        cluster.start(
            "discovery", "discovery", f"--services=http://{self.services}",
            "--listen", cluster.reserve(), "--haproxy", "--http-listen",
            cluster.reserve(), "--work-dir", cluster.directory / "discovery")
        self.addCleanup(cluster.stop, "discovery")
        cluster.agents.append("worker")
        cluster.http["worker"] = cluster.reserve()
        cluster.start(
            "worker", "agent", "--master", cluster.master_list, "--listen",
            "127.0.0.2:0", "--http-listen", cluster.http["worker"],
            "--resources", "cpus:1;mem:512;ports:[]",
            "--work-dir", cluster.directory / "worker")
        cluster.await_ready()
        eventually(lambda: "haproxy" in cluster.agora("endpoints"))
        self.deploy("/web", portDefinitions=[], minReadySeconds=0)

        self.assertEqual(self.drill("127.0.0.2"), (0, []))
        status, problems = self.drill("127.0.0.1")
        self.assertEqual(status, 1)
        self.assertRegex(" ".join(problems), "quorum.*schedulers.*balancers")
