# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The cluster network's keys in the admin tool, and as first stored.

No task is launched. `python3 network_keys_test.py FILE` writes the backup.
"""
import json
import os
import pathlib
import subprocess
import sys

from cluster import eventually
from fixture import ServicesTest

BACKUP = (pathlib.Path(__file__).parents[1]
          / "compatibility" / "networks" / "apps-1.backup")
JOB = "{id: /etl/Dump, cmd: x, network: cluster, bandwidth: 1Gbit}"
APPS = """
- {id: /shop/db, cmd: x, instances: 0, network: cluster, port: 5432,
   allow: [web, wbe, /etl, /etl/Dump], bandwidth: 50Mbit}
- {id: /shop/web, cmd: x, instances: 0, network: cluster, allow: []}
- id: /shop/pod
  network: cluster
  allow: []
  scaling: {instances: 0}
  containers:
    - name: c
      exec: {command: {shell: x}}
      endpoints: [{name: p, containerPort: 81, labels: {VIP_0: "/pod:80"}}]
"""


class NetworkKeysTest(ServicesTest):
    def write_backup(self, backup):
        self.start()
        file = self.cluster.directory / "definitions.yaml"
        for kind, text in (("job", JOB), ("app", APPS)):
            file.write_text(text)
            self.cluster.agora(kind, "deploy", file)
        self.cluster.agora("backup", backup)

    def test_stored_keys_are_exported(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        self.start_from_backup(BACKUP)
        eventually(lambda: self.explain("/shop/db"))
        site = self.cluster.directory / "site"
        self.cluster.agora("export", "--short", "--out", site)
        text = "".join(file.read_text() for file in site.rglob("*.yaml"))
        for line, count in (("network: cluster", 4), ("allow: []", 2),
                            ("bandwidth: ", 2), ("port: 5432", 1)):
            self.assertEqual(text.count(line), count, text)

    def test_enable_fails_and_explain_follows_if_no_agent_can_join(self):
        self.start(agent_flags=["--cni-plugins", "/nonexistent"])
        self.deploy("/db", wait=False, network="cluster")
        eventually(lambda: "is not enabled" in self.explain("/db"))
        with self.assertRaises(subprocess.CalledProcessError) as failure:
            self.cluster.agora("network", "enable")
        self.assertEqual(failure.exception.returncode, 1)
        seen = json.loads(self.cluster.agora("network", "--output=json"))
        problem = seen["agents"][0]["condition"]["problem"]
        self.assertNotIn("has not joined", problem)
        eventually(lambda: f"network:cluster: {problem}" in self.explain("/db"))
        self.assertIn("forgotten", self.cluster.agora("network", "disable"))


if __name__ == "__main__":
    test = NetworkKeysTest()
    try:
        test.write_backup(sys.argv[1])
    finally:
        test.doCleanups()
