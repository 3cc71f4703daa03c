# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The backup before a raise, and what the doctor says during an upgrade."""

import json
import pathlib
import subprocess
import unittest

from cluster import BIN, Cluster, eventually, request

FIXTURES = pathlib.Path(__file__).parent / "../compatibility"
PREVIOUS_BACKUP = FIXTURES / "releases/variables-24.backup"


def left(cluster):
    """The problems of the check `versions`, by subject."""
    found = json.loads(cluster.agora("doctor", "--output=json", check=False))
    return {
        one["subject"]: one["problem"]
        for one in found["findings"]
        if one["check"] == "versions"
    }


class UpgradeTest(unittest.TestCase):
    def test_the_raise_waits_for_a_backup_that_is_kept(self):
        flags = ["--backup-interval", "0", "--backup-keep", "1"]
        with Cluster(agents=0, secure=False, master_flags=flags) as cluster:
            backups = cluster.directory / "master1/backups"
            self.assertFalse(backups.exists(), "a new cluster needs none")
            backups.touch()
            cluster.restore(PREVIOUS_BACKUP)
            eventually(lambda: "backup failed" in cluster.log("master1"))
            self.assertRegex(
                left(cluster)["cluster"], "version 24.*Not a directory"
            )

            cluster.stop("master1")
            backups.unlink()
            cluster.change_flag("master1", "--backup-interval", "1s")
            cluster.start("master1")
            eventually(lambda: cluster.log("master1").count("written") > 3)
            self.assertEqual(left(cluster), {})
            [kept] = backups.glob("*-before-version-*.backup")
            cluster.restore(kept)
            eventually(lambda: cluster.log("master1").count("from=24") == 2)

    def test_names_an_older_balancer(self):
        with Cluster(agents=0) as cluster:
            root = cluster.start_services()
            path = "/agora/balancers/old"
            request(root, path, '{"findings": {}}', method="PUT")
            self.assertEqual(list(left(cluster)), ["balancer old"])

    def test_a_managed_scheduler_accepts_a_newer_parents_variable(self):
        subprocess.run(
            [BIN / "agorad", "version"],
            env={"AGORA_MANAGED_ID": "f", "AGORA_OF_A_LATER_RELEASE": "1"},
            check=True,
            stdout=subprocess.DEVNULL,
        )
