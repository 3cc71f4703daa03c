# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Secure masters copy the history from each other."""
import shutil
import unittest

from cluster import Cluster, eventually


class SecureCopyTest(unittest.TestCase):
    def test_a_stop_leaves_no_gap_and_a_lost_history_returns(self):
        cluster = self.enterContext(Cluster(masters=3, secure=True))
        name = min(set(cluster.masters) - {cluster.leader()})

        def agent_events():
            return cluster.get("/agora/history?kind=agent")["rows"]

        def leads():
            cluster.agora("masters", "transfer", name[-1], check=False)
            return cluster.leader() == name

        admission = agent_events()[-1]
        self.assertIn("admitted", str(admission))
        eventually(leads)
        # The log cannot bring the events back.
        cluster.agora("log", "snapshot", "--keep", "0")
        for is_lost in (False, True):
            self.assertEqual(cluster.stop(name), 0)
            copies = cluster.log(name).count("history copied")
            if is_lost:
                shutil.rmtree(cluster.directory / name / "history")
            cluster.start(name)
            eventually(leads)
            eventually(lambda: admission in agent_events())
            # Segments are copied one by one. After a stop, the count below
            # shows that no copy has closed a gap.
            eventually(lambda: not cluster.get("/agora/history")["gaps"])
            eventually(lambda: is_lost == (
                cluster.log(name).count("history copied") > copies))
