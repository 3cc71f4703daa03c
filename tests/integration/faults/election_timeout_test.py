# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""--election-timeout decides how long masters wait for a silent leader."""
import json
import os
import signal
import subprocess
import tempfile
import unittest

from cluster import BIN, Cluster, eventually


class ElectionTimeoutTest(unittest.TestCase):
    def test_a_paused_leader_stays_while_a_majority_waits_for_it(self):
        cluster = self.enterContext(Cluster(masters=3, agents=0, secure=False))
        config = cluster.directory / "master.conf"
        config.write_text("election-timeout = 30s\n")
        # master3 keeps its second, and campaigns in vain.
        self.lead(cluster, 3)
        for name, more in (("master1", ["--election-timeout", "30s"]),
                           ("master2", ["--config", config])):
            cluster.stop(name)
            cluster.start(name, more=more)
            cluster.await_ready()
        self.lead(cluster, 1)
        term = self.term(cluster)
        leader = cluster.process("master1")
        leader.send_signal(signal.SIGSTOP)
        try:
            # Longer than the sessions between masters last by default.
            with self.assertRaises(subprocess.SubprocessError):
                cluster.agora("offers", timeout=6)
        finally:
            leader.send_signal(signal.SIGCONT)
        self.assertEqual(cluster.leader(), "master1")
        self.assertEqual(self.term(cluster), term)

    def lead(self, cluster, number):
        def transfer():
            cluster.agora("masters", "transfer", str(number), check=False)
            return cluster.leader() == f"master{number}"
        eventually(transfer)

    def term(self, cluster):
        return json.loads(cluster.agora("masters", "--output", "json"))["term"]

    def test_a_value_out_of_range_is_refused_before_anything_is_written(self):
        root = self.enterContext(tempfile.TemporaryDirectory())
        master = ["master", "--work-dir", root, "--listen", "127.0.0.1:0"]
        for arguments, variables in (
                ([*master, "--election-timeout", "499ms"], {}),
                (master, {"AGORA_ELECTION_TIMEOUT": "31s"}),
                (["init", "--dry-run", "--foreground", "--prefix", root,
                  "--address", "127.0.0.1", "--master-setting",
                  "election-timeout=0s"], {})):
            ended = subprocess.run(
                [BIN / "agorad", *arguments], env={**os.environ, **variables},
                capture_output=True, text=True, timeout=60)
            self.assertNotEqual(ended.returncode, 0)
            self.assertIn("is not between 500ms and 30s", ended.stderr)
            self.assertEqual(os.listdir(root), [])
