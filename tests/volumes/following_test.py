# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Schedulers and commands follow volumes that move, or are lost.

`LostDataTest.write_fixture` wrote the cluster's backups that two tests open,
and `write_retained_fixture` the archive.
"""
import json
import pathlib
import subprocess
import tempfile
from urllib.parse import unquote

import volume_work_test
from client import Scheduler, scalars, task
from cluster import Cluster, eventually, request
from move_fixture import APP, MoveTest
from restic_fixture import PASSWORD, STORED, unpack_repository

FIXTURE = STORED / "lost-data-2.backup"
RETAINED = STORED / "retained-25.tar.xz"
SMALL = {"volumes": {"data": 10}, "minReadySeconds": 0}


def mounting(*names):
    return {"container": {"volumes": [
        {"shared": f"/{name}/data", "containerPath": name} for name in names]}}


class ListingTest(MoveTest):
    def listed(self):
        return json.loads(self.agora("volumes", "-o", "json"))["volumes"]

    def places(self):
        return {one["agent_id"]["value"] for one in self.listed()}


class FollowingTest(ListingTest):
    def test_a_scheduler_that_missed_the_move_and_gone_keeps_the_data(self):
        self.start()
        self.deploy_app()
        (self.data / "row").write_text("kept")
        self.agora("app", "scale", APP, "0", "--wait")
        self.hold_copies()
        drain = self.spawn("drain", self.agent_id(self.source), "--wait",
                           "--move-volumes", "--mark-gone")
        self.await_held_copy()
        self.cluster.kill("services")
        self.release_copies()
        self.assertIn("drained and gone", drain.communicate(timeout=120)[0])
        self.cluster.start("services")
        target = self.agent_id(self.target)
        eventually(lambda: target in self.cluster.agora(
            "explain", "app", APP, check=False))
        self.agora("app", "scale", APP, "1", "--wait")
        row = self.sandbox(self.await_task(APP)) / "data/row"
        self.assertEqual(row.read_text(), "kept")

    def test_moves_obey_constraints_and_can_be_cancelled(self):
        self.start(agents=1)
        for name in "agent2", "agent3":
            self.cluster.add_agent(name, "--attributes", f"rack:{name}")
        self.deploy_app(**SMALL, constraints=[["rack", "UNIQUE"]])
        source = self.agent_id(self.source)
        self.assertIn("constraints of /shop/db", self.refused(*self.move))
        self.assertIn("no app", self.refused("volume", "move", "/none"))
        self.assertIn("already", self.refused(*self.move[:-1], source))
        self.target = "agent2" if self.source == "agent3" else "agent3"
        self.assertIn(f"to agent {self.agent_id(self.target)}", self.agora(
            "drain", source, "--move-volumes", "--dry-run"))
        self.hold_copies()
        move = self.spawn("volume", "move", APP)
        self.await_held_copy()
        self.assertIn("moving to", self.explain(APP))
        self.assertIn("moving to", self.agora("volumes"))
        self.agora("volume", "move", APP, "--cancel")
        self.assertIn("stays as it was", move.communicate(timeout=120)[0])
        self.assertEqual(move.returncode, 1)
        self.release_copies()
        eventually(
            lambda: self.cluster.metric("master/volume_transfers_undone"))
        self.assertIn("it was cancelled", self.explain(APP))
        self.assertEqual(self.await_task(APP)["id"], self.task["id"])
        self.assertIn("--move-volumes",
                      self.spawn("drain", source).communicate(timeout=120)[0])

    def test_moves_obey_the_constraints_of_a_job(self):
        self.start(agents=1)
        site = self.cluster.directory / "site.json"

        def apply(*constraints):
            site.write_text(json.dumps([
                {"kind": "volume", "id": "/a/data", "size": 10},
                {"kind": "job", "id": "/add", "cmd": "echo x >a/row",
                 "constraints": constraints, **mounting("a")}]))
            self.agora("apply", site)

        apply()
        self.agora("job", "run", "/add", "--wait")
        self.cluster.add_agent("agent2", "--attributes", "rack:b")
        self.cluster.add_agent("agent3", "--attributes", "rack:c")
        apply(["rack", "IS", "c"])
        self.assertIn("constraints of /add", self.refused(
            "volume", "move", "/a/data", "--to", self.agent_id("agent2")))
        drain = "drain", self.agent_id("agent1"), "--move-volumes", "--wait"
        self.agora(*drain)
        (moved,) = self.volumes("agent3")
        self.assertEqual((moved / "row").read_text(), "x\n")
        self.assertIn("drain without --move-volumes", self.refused(
            "drain", self.agent_id("agent3"), "--move-volumes"))

    def test_the_volumes_of_an_idle_job_move_together(self):
        self.start(agents=1)
        site = self.cluster.directory / "site.json"
        site.write_text(json.dumps([
            *({"kind": "volume", "id": f"/{name}/data", "size": 10}
              for name in "abc"),
            {"kind": "job", "id": "/add", "cmd": "echo x >>a/row; cp a/row b",
             **mounting("a", "b")}]))
        self.agora("apply", site)
        self.agora("job", "run", "/add", "--wait")
        self.cluster.add_agent("agent2")
        self.agora("volume", "move", "/a/data")
        self.assertEqual([(one / "row").read_text()
                          for one in self.volumes("agent2")], ["x\n"] * 2)
        self.agora("job", "run", "/add", "--wait")
        self.assertEqual(len(self.places()), 2)

    def test_a_volume_first_used_during_its_move_keeps_its_identity(self):
        def identities():
            return {one.get("data_id") for one in self.listed()} - {None, ""}
        self.start(agents=1)
        site = self.cluster.directory / "site.json"
        site.write_text(json.dumps([
            *({"kind": "volume", "id": f"/{name}/data", "size": 10}
              for name in "ab"),
            *({"kind": "job", "id": f"/use-{names}", "cmd": "true",
               **mounting(*names)} for names in ("a", "ab"))]))
        self.agora("apply", site)
        eventually(lambda: len(self.listed()) == 2)
        self.agora("job", "run", "/use-a", "--wait")
        self.cluster.add_agent("agent2")
        self.hold_copies()
        move = self.spawn("volume", "move", "/a/data")
        self.await_held_copy()
        self.agora("job", "run", "/use-ab", "--wait")
        eventually(lambda: len(identities()) == 2)
        before = identities()
        self.release_copies()
        move.communicate(timeout=120)
        self.assertEqual(self.places(), {self.agent_id("agent2")})
        self.agora("job", "run", "/use-ab", "--wait")
        self.assertEqual(identities(), before)

    def test_a_drain_moves_numbered_apps_and_shared_volumes(self):
        self.start(agents=1)
        site = self.cluster.directory / "site.json"
        site.write_text(json.dumps([
            *({"kind": "volume", "id": f"/{name}/data", "size": 10}
              for name in "ab"),
            {"kind": "job", "id": "/read", "cmd": "cat a/row",
             **mounting("a")}]))
        self.agora("apply", site)
        self.deploy("/both", **mounting("a", "b"), minReadySeconds=0)
        self.deploy(APP, **SMALL, numbered=True, instances=2)
        (self.sandbox(self.await_task("/both")) / "a/row").touch()
        self.assertIn("several instances", self.refused("volume", "move", APP))
        self.cluster.add_agent("agent2")
        self.agora("drain", self.agent_id("agent1"), "--move-volumes", "--wait")
        self.assertEqual(self.places(), {self.agent_id("agent2")})
        self.await_task("/both", "agent2")
        eventually(lambda: len(self.tasks(APP)) == 2)
        self.assertNotIn("failure", self.explain(APP))
        self.agora("job", "run", "/read", "--wait")


class LostDataTest(ListingTest):
    def setUp(self):
        super().setUp()
        self.files = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.repository = unpack_repository(self.files)

    def start_with_backup(self, state=None):
        """`state` gets a backup of the cluster from before the volume's."""
        self.start(secure=True, master_flags=["--default-user=root"],
                   agent_flags=[f"--allowed-host-paths={self.files}"])
        self.agora("policy", "set", "services", "--users=root",
                   "--host-paths", self.files)
        (self.files / "password").write_text(PASSWORD)
        self.agora("repository", "add", "offsite", self.repository,
                   "--password-file", self.files / "password")
        self.deploy_app(**SMALL, backup={"to": "offsite"})
        (self.data / "row").write_text("saved")
        self.assertIn("never", self.agora("volumes"))
        if state:
            self.agora("backup", state)
        self.agora("volume", "backup", APP)

    def lose(self, node):
        self.agora("gone", "--force", self.agent_id(node))
        eventually(lambda: "no longer has the data" in self.explain(APP))
        self.assertIn("agora volume restore", self.explain(APP))

    def test_the_last_backup_follows_a_move_and_returns_after_gone(self):
        self.start_with_backup()
        before = self.listed()[0]["backed_up_ns"]
        self.agora(*self.move)
        self.await_moved()
        self.assertEqual(self.listed()[0]["backed_up_ns"], before)
        self.assertRegex(self.agora("doctor", check=False),
                         "note +volume shop_db.*no backup is planned; the last")
        self.lose(self.target)
        eventually(lambda: "was lost with its agent; run" in self.explain(APP))
        self.agora("volume", "restore", APP)
        row = self.sandbox(self.await_task(APP)) / "data/row"
        self.assertEqual(row.read_text(), "saved")

    def test_a_restored_app_keeps_its_last_backup(self) -> None:
        self.start_with_backup()
        before = self.listed()[0]["backed_up_ns"]
        self.agora("app", "destroy", APP, "--wait")
        eventually(lambda: not self.listed())
        self.agora("app", "restore", APP, "--as", "/heir", "--wait")
        self.assertEqual(self.listed()[0].get("backed_up_ns"), before)

    def test_a_restored_cluster_does_not_deny_a_later_backup(self) -> None:
        self.start_with_backup(self.files / "state")
        agent = self.agent_id(self.source)
        self.cluster.kill(self.source)
        self.cluster.restore(self.files / "state")
        self.assertRegex(self.said("gone", agent, "--force", "--yes"),
                         rf"(?m)^{APP} .* unknown$")

    def write_fixture(self):
        self.start(agent_flags=[f"--allowed-host-paths={self.files}"])
        self.deploy_app(**SMALL, backup={"to": "offsite"})
        self.lose(self.source)
        self.deploy_saved_app(self.target)
        self.agora("backup", FIXTURE)

    def write_retained_fixture(self) -> None:
        self.start(agents=1, secure=False,
                   agent_flags=[f"--allowed-host-paths={self.files}"])
        self.deploy_saved_app("agent1")
        self.agora("app", "destroy", "/saved", "--wait")
        eventually(lambda: "saved" in self.agora("volume", "retained"))
        for node in "services", "agent1", "master1":
            self.cluster.stop(node)
        subprocess.run(
            ["tar", "-cJSf", RETAINED, "--exclude=LOG*", "--exclude=sandboxes",
             "--exclude=agora*.log", "-C", self.cluster.directory,
             "master1/data", "agent1"], check=True)

    def test_a_stored_retained_volume_keeps_its_last_backup(self) -> None:
        self.cluster = Cluster(secure=False,
                               resources="cpus:4;mem:4096;disk:10000")
        subprocess.run(["tar", "xf", RETAINED, "-C", self.cluster.directory],
                       check=True)
        self.agora = self.enterContext(self.cluster).agora
        self.services = self.cluster.start_services()
        retained = json.loads(self.agora("volume", "retained", "-o", "json"))
        self.assertTrue(retained["is_complete"], retained)
        self.agora("app", "restore", "/saved", "--wait")
        volume, = self.listed()
        self.assertIn("backed_up_ns", volume)
        self.assertEqual(retained["volumes"][0]["id"],
                         volume["resource"]["disk"]["persistence"]["id"])

    def deploy_saved_app(self, node: str) -> None:
        """A fixture has no cluster key, so a bare task makes the backup."""
        self.deploy("/saved", **SMALL)
        (self.volumes(node)[0] / "row").write_text("saved")
        scheduler = Scheduler(self.cluster.http["master1"], role="services")
        offer = scheduler.offer()
        info = task(offer, "work", volume_work_test.COMMAND,
                    resources=scalars(cpus=0.1, mem=256), volume_work={
                        "type": "BACKUP", "app": "/saved", "volumes": [{
                            "name": "data", "role": "services",
                            "persistence_id": unquote(
                                self.volumes(node)[0].name)}]})
        info["command"]["environment"] = {"variables": [{
            "name": "AGORA_REPOSITORY", "value": json.dumps(
                {"url": str(self.repository), "password": PASSWORD})}]}
        scheduler.accept(
            offer, {"type": "LAUNCH", "launch": {"task_infos": [info]}})
        scheduler.status("work", "TASK_FINISHED")
        scheduler.call("TEARDOWN")

    def test_stored_records_keep_the_wait_and_the_last_backup(self):
        self.start_from_backup(STORED / "lost-data-1.backup")
        self.assertIn("agora volume restore", self.explain(APP))
        self.assertEqual(self.cluster.metric("master/backed_up_volumes"), 1)

    def test_stored_records_keep_the_lost_lineage(self):
        self.start_from_backup(FIXTURE)
        eventually(lambda: len(json.loads(
            request(self.services, f"/agora/jobs{APP}/_backup").data
        ).get("backup", {}).get("lineages", [])) == 2)
