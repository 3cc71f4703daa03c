# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The old data stays until restored data works, and can come back after."""
import re

from backup_jobs_test import DUMP
from cluster import eventually
from data_fixture import DataTest


class FailureTest(DataTest):
    shape = {"agents": 2}
    agent_flags = "--volume-retention", "0s"

    def test_a_failed_load_returns_to_the_old_data(self):
        self.install({**DUMP, "restore": "cat >data/rows; exit 7"})
        self.back_up("saved")
        self.rows().write_text("later")
        home = self.node_of("/db")
        for node in home, self.other(home):
            self.assertIn("stays as it was", self.refused(
                "volume", "restore", "/db", "--to", self.agent_id(node)))
            self.await_rows("later")
            self.assertEqual(self.node_of("/db"), home)
        self.assertIn("has failed",
                      self.refused("volume", "restore", "/db", "--undo"))
        self.agora("app", "scale", "/db", "0", "--wait")
        self.assertIn("agora app scale",
                      self.refused("volume", "restore", "/db"))

    def test_the_way_back_needs_neither_the_tool_nor_the_same_nodes(self):
        self.install({**DUMP, "restore": "cat >data/rows; until [ -e data/go ]"
                                         "; do sleep 0.05; done; exit 7"})
        self.back_up("saved")
        self.rows().write_text("later")
        tool = self.spawn("volume", "restore", "/db")
        self.await_rows("saved")
        tool.kill()
        go = self.rows().with_name("go")
        for node in self.node_of("/db"), "master1":
            self.cluster.kill(node)
            self.cluster.start(node)
        go.touch()
        self.await_rows("later")

    def test_files_on_which_the_app_crashes_do_not_stay(self):
        self.install(cmd="! grep -s corrupt data/rows && exec sleep 600")
        self.back_up("corrupt")
        self.rows().write_text("later")
        self.assertIn("fails on the new volumes",
                      self.refused("volume", "restore", "/db"))
        self.await_rows("later")


class UndoTest(DataTest):
    shape = {"agents": 2}

    def test_each_restore_can_be_undone(self):
        def undo(*flags):
            self.agora("volume", "restore", "/db", "--undo", *flags)

        self.install({**DUMP, "keep": 1})
        self.assertIn("no such restore",
                      self.refused("volume", "restore", "/db", "--undo"))
        self.back_up("saved")
        self.rows().write_text("first")
        other = self.agent_id(self.other(self.node_of("/db")))
        named, = re.findall(r"`agora (volume restore [^`]*)`", self.said(
            "volume", "restore", "/db", "--to", other))
        self.await_rows("saved")
        self.rows().write_text("second")
        self.agora("volume", "restore", "/db")
        self.rows().write_text("third")
        for text in "second", "third":
            undo()
            self.await_rows(text)
        self.agora(*named.split())
        self.await_rows("first")
        self.assertIn("no longer retained", self.refused(*named.split()))
        self.back_up("the same data")
        self.assertEqual(self.stored("/dump"), ["the same data"])

    def test_a_copy_begins_a_lineage(self):
        self.install()
        self.install({"keep": 1}, "/copy", volumes={"other": 10},
                     cmd="ln -s other data; exec sleep 600")
        self.back_up("original")
        eventually(lambda: self.rows("/copy").parent.exists())
        self.back_up("its own", app="/copy")
        self.agora("volume", "restore", "/copy", "--from", "/db")
        self.agora("volume", "backup", "/copy")
        self.assertEqual(self.stored("/other/rows", "/copy"),
                         ["its own", "original"])
