# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A volume that has had data is never made anew by itself."""
import json
import re
import shutil
import time

from backup_jobs_test import DATABASE, DUMP
from cluster import eventually
from data_fixture import SHARED, DataTest


class LostDiskTest(DataTest):
    def test_the_app_waits_and_its_backups_stay(self):
        self.install({"keep": 1})
        self.back_up("saved")
        self.assertIn("awaits", self.refused("volume", "forget", "/db"))
        self.lose_disk()
        self.agora("volume", "restore", "--all")
        self.await_rows("saved")
        self.back_up("the same data")
        self.assertEqual(self.stored(), ["the same data"])

        self.rows().write_text("newer")
        self.agora("volume", "restore", "--all")
        self.await_rows("newer")

        self.lose_disk()
        self.agora("volume", "forget", "/db")
        self.assertFalse(self.rows().exists())
        self.back_up("other data")
        self.assertEqual(self.stored(), ["the same data", "other data"])

    def test_restore_all_waits_for_an_agent_that_has_not_reported(self):
        self.install()
        self.back_up("saved")
        self.agora("app", "scale", "/db", "0", "--wait")
        self.cluster.stop("agent1")
        shutil.rmtree(self.cluster.directory / "agent1/volumes")
        said = self.refused("--timeout", "1s", "volume", "restore", "--all")
        self.assertIn("have not said whether they have the data", said)
        self.assertNotIn("no app awaits", said)
        self.agora("app", "scale", "/db", "1")
        tool = self.spawn("--timeout", "60s", "volume", "restore", "--all")
        self.cluster.start("agent1")
        self.assertIn("restored", tool.communicate(timeout=120)[0])
        self.await_rows("saved")


class LostMachineTest(DataTest):
    shape = {"agents": 2}

    def test_a_volume_without_data_counts_once_for_quota(self):
        self.agora("quota", "set", "services", "--limit", "disk:15")
        self.install({**DUMP, "restore": f"cat {self.place}/go - >data/rows"})
        self.back_up("saved")
        self.lose_machine()
        self.await_loss()
        self.assertIn("still awaits",
                      self.refused("volume", "restore", "--all"))
        self.await_loss()
        (self.place / "go").touch()
        self.agora("volume", "restore", "--all")
        self.await_rows("saved")

    def test_an_owned_database_names_its_owners_restore(self) -> None:
        self.deploy("/db", **DATABASE, backoffSeconds=0.1,
                    labels={"agora.owner": "agora-postgres"})
        advice = "`agora-postgres restore /db --lost`"
        said = self.said("gone", self.agent_id(self.node_of("/db")), "--force")
        self.assertIn(advice, said)
        self.assertNotIn("volume restore", said)
        # The alerts have this reason too.
        eventually(lambda: f"lost with its agent; {advice}"
                   in self.explain("/db"))
        self.assertIn(advice, self.refused("volume", "restore", "/db"))

    def install_shared(self):
        self.site = self.place / "site.json"
        self.site.write_text(json.dumps({"kind": "volume", "id": "/data"}))
        self.agora("apply", self.site)
        self.install({"keep": 1}, **SHARED)
        self.back_up("saved")

    def test_a_shared_volume_comes_back_with_a_new_lineage(self):
        self.install_shared()
        self.lose_machine()
        self.assertIn("would restore",
                      self.agora("volume", "restore", "--all", "--dry-run"))
        self.agora("volume", "restore", "--all")
        self.await_rows("saved")
        self.back_up("a copy")
        self.assertEqual(self.stored(), ["saved", "a copy"])

    def test_a_newer_backup_under_another_id_is_not_passed_over(self):
        self.install_shared()
        second = int(time.time())
        self.install(app="/other", **SHARED)
        # Backups are listed with whole seconds.
        eventually(lambda: int(time.time()) > second)
        self.back_up("newer", app="/other")
        said = self.refused("volume", "restore", "/db")
        older, newer = re.findall(r"(\w{8}) of \d", said)
        self.assertIn("under another app's id", said)
        self.agora("volume", "restore", "/db", "--backup", older, "--dry-run")
        self.lose_machine()
        self.assertIn(newer,
                      self.agora("volume", "restore", "--all", "--dry-run"))
        self.assertIn(newer, self.agora("volume", "restore", "--all"))
        self.await_rows("newer")

    def test_a_shared_volume_that_is_applied_again_waits(self):
        self.install_shared()
        self.lose_machine()
        self.agora("apply", self.site)
        self.await_loss()
        self.agora("volume", "forget", "/data")
        self.assertFalse(self.rows().exists())

    def test_a_renamed_app_finds_the_backups_of_its_data(self):
        self.install(app="/old")
        self.back_up("saved", app="/old")
        self.agora("app", "destroy", "/old", "--wait")
        self.agora("app", "restore", "/old", "--as", "/db", "--wait")
        self.await_rows("saved")
        self.lose_machine()
        self.await_loss()
        self.agora("volume", "restore", "--all")
        self.await_rows("saved")

    def test_an_app_that_is_renamed_after_a_loss_finds_them_too(self):
        self.install()
        self.back_up("saved")
        self.lose_machine()
        self.await_loss()
        self.agora("volume", "restore", "/db")
        self.agora("app", "destroy", "/db", "--wait")
        self.agora("app", "restore", "/db", "--as", "/new", "--wait")
        self.assertIn("would restore",
                      self.agora("volume", "restore", "/new", "--dry-run"))

    def test_a_scaled_down_instance_does_not_stand_in(self):
        self.install()
        self.back_up("saved")
        self.agora("deactivate", self.agent_id(home := self.node_of("/db")))
        for count in "21":
            self.agora("app", "scale", "/db", count, "--wait")
        self.destroy_machine(home)
        self.await_loss()
        self.agora("volume", "restore", "--all")
        self.await_rows("saved")
