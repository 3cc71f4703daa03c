# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Backups and restores through moves, failovers and lost machines."""
import json
import os
import pathlib
import tempfile

import real_images
from backup_jobs_test import DATABASE, DUMP
from cluster import eventually, request
from receivers import Webhook
from volume_fixture import VolumeTest

EXAMPLE = """
id: /shop/db
volumes: {/var/lib/postgresql: 20GiB}
backup:
  schedule: "0 * * * *"
  to: offsite
  keep: 48
  command: pg_dumpall -U postgres
  verify: {command: "psql -U postgres -Atc 'select 1 from t limit 1' | grep 1"}
"""


class RepositoryTest(VolumeTest):
    def setUp(self):
        self.place = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        (self.place / "restic").mkdir()
        (self.place / "password").write_text("secret\n")
        self.new_cluster()

    def new_cluster(self):
        paths = f"{self.place},{real_images.CACHE}:ro"
        self.start(resources="cpus:4;mem:4096;disk:50000", secure=True,
                   master_flags=["--default-user", "root"],
                   agent_flags=["--allowed-host-paths", paths])
        self.agora("policy", "set", "services", "--users", "root",
                   "--host-paths", paths)
        self.agora("repository", "add", "offsite", self.place / "restic",
                   "--password-file", self.place / "password")

    def install(self, app="/db", instances=1, **backup):
        self.deploy(app, **DATABASE, instances=instances,
                    backup={"to": "offsite", **backup})

    def rows(self, app="/db"):
        return self.sandbox(self.await_task(app)) / "data/rows"

    def await_rows(self, text, app="/db"):
        eventually(lambda: self.rows(app).read_text() == text)

    def back_up(self, text, app="/db"):
        self.rows(app).write_text(text)
        self.agora("volume", "backup", app)

    def backups(self, app="/db"):
        return json.loads(
            self.agora("volume", "backups", app, "-o", "json"))["backups"]

    def job(self, name):
        return json.loads(request(self.services, f"/agora/jobs{name}").data)


class FilesTest(RepositoryTest):
    def test_through_a_move_and_into_another_app_and_cluster(self):
        self.install(files="stopped")
        self.back_up("first")
        home = self.node_of("/db")
        self.agora("volume", "move", "/db", "--to",
                   self.agent_id(self.other(home)))
        self.await_task("/db", self.other(home))
        self.back_up("second")
        first, _ = self.backups()
        self.assertIn("no such backup", self.refused(
            "volume", "restore", "/db", "--at", "yesterday 03:00"))
        self.agora("volume", "restore", "/db", "--backup", first["id"][:8],
                   "--to", self.agent_id(home))
        self.await_rows("first")
        self.assertEqual(self.node_of("/db"), home)
        self.new_cluster()
        self.install("/copy")
        self.agora("volume", "restore", "/copy", "--from", "/db", "--at", "now")
        self.await_rows("second", "/copy")

    def test_an_instance_keeps_its_number_when_another_is_lost(self):
        self.install()
        self.rows().write_text("zero")
        lost = self.node_of("/db")
        self.agora("deactivate", self.agent_id(lost))
        self.install(instances=2)
        self.agora("volume", "backup", "/db", "--instance", "1", "--accept")
        self.agora("reactivate", self.agent_id(lost))
        self.agora("volume", "backup", "/db")
        kept = self.job("/db/_backup-1")["backup"]
        self.destroy_machine(lost)
        self.assertIn("--instance", self.refused("volume", "restore", "/db"))
        self.agora("volume", "restore", "/db", "--instance", "0")
        eventually(lambda: len(self.tasks("/db")) == 2)
        self.assertEqual(self.job("/db/_backup-1")["backup"], kept)
        self.assertEqual(
            [rows.read_text() for volume in self.volumes(self.other(lost))
             for rows in volume.glob("rows")], ["zero"])

    def test_a_compose_service_with_a_shared_volume(self):
        file = self.place / "compose.yaml"
        file.write_text(json.dumps({
            "name": "shop", "volumes": {"data": {}}, "services": {"db": {
                "image": real_images.build(real_images.postgres),
                "entrypoint": ["sleep", "600"], "network_mode": "host",
                "restart": "always", "volumes": ["data:/data"],
                "x-agora": {"backup": {"to": "offsite", "files": "stopped"}},
            }}}))
        self.agora("up", "-f", file, "--wait")
        inside = "exec", "/shop/db", "--", "sh", "-c"
        self.agora(*inside, "echo saved >/data/rows")
        self.agora("volume", "backup", "/shop/db")
        eventually(lambda: self.agora(*inside, "rm /data/rows && echo done",
                                      check=False))
        self.agora("volume", "restore", "/shop/db")
        eventually(lambda: self.agora(*inside, "cat /data/rows", check=False)
                   == "saved\n")
        self.agora("down", "-f", file)
        eventually(lambda: not self.job("")["jobs"])


class DumpTest(RepositoryTest):
    def test_a_planned_dump_that_fails_is_retried_and_notified(self):
        hook = self.enterContext(Webhook())
        self.addCleanup(hook.shutdown)
        self.agora("notify", "add", "ops", "--webhook", hook.url,
                   "--on", "job-failed")
        self.install(**DUMP, keep=1)
        self.back_up("saved")
        good = self.backups()
        self.install(command="echo half; exit 3", keep=1, schedule="* * * * *")
        self.assertEqual(eventually(hook.told, 200),
                         {("job /db/_backup", "job-failed")})
        self.assertEqual(self.backups(), good)
        self.assertIn("backup.restore",
                      self.refused("volume", "restore", "/db"))

    def test_a_restore_outlives_the_tool_the_scheduler_and_the_master(self):
        self.install(**DUMP)
        self.back_up("saved")
        self.rows().write_text("later")
        tool = self.spawn("volume", "restore", "/db")
        eventually(lambda: "lastRun" in self.job("/db/_restore"))
        tool.kill()
        for node in "services", "master1":
            self.cluster.kill(node)
            self.cluster.start(node)
        eventually(lambda: self.job("/db/_load").get("successCount"))
        self.await_rows("saved")

    def test_a_damaged_backup_changes_nothing(self):
        self.install(**DUMP)
        self.back_up(os.urandom(100_000).hex())
        self.rows().write_text("later")
        task = self.await_task("/db")
        max(self.place.glob("restic/data/*/*"), key=os.path.getsize).unlink()
        self.assertIn("damaged", self.refused("volume", "restore", "/db"))
        self.assertEqual(self.await_task("/db")["id"], task["id"])
        self.await_rows("later")


class PostgresTest(RepositoryTest):
    def sql(self, text, **options):
        return self.agora("exec", "/shop/db", "--", "psql", "-U", "postgres",
                          "-Atc", text, **options)

    def test_it_returns_with_the_rows_of_its_last_backup(self):
        file = self.place / "db.yaml"
        image = real_images.build(real_images.postgres)
        file.write_text(f"{EXAMPLE}image: {image}\nmem: 512\n")
        self.agora("app", "deploy", file, "--wait")
        eventually(lambda: self.sql("create table t (n int)", check=False))
        for _ in range(2):
            self.sql("insert into t select generate_series(1, 50000)")
            self.agora("volume", "backup", "/shop/db")
        self.agora("volume", "verify", "/shop/db")
        self.destroy_machine(self.node_of("/shop/db"))
        self.agora("volume", "restore", "/shop/db")
        self.assertEqual(self.sql("select count(*), sum(n) from t"),
                         "100000|2500050000\n")
        self.assertIn("command", self.agora("volume", "backups", "/shop/db"))

        # psql itself exits with 0 after an error.
        self.sql("create function f() returns bool language sql as "
                 "'select true'; alter table t add check (f()); "
                 "create or replace function f() returns bool language sql as "
                 "'select false'")
        self.agora("volume", "backup", "/shop/db")
        self.assertIn("violates check constraint",
                      self.refused("volume", "verify", "/shop/db"))
        restore = "volume", "restore", "/shop/db"
        self.assertIn("has failed its last trial",
                      self.refused(*restore, "--at=now"))
        broken = self.backups("/shop/db")[-1]["id"]
        self.assertIn("violates check constraint",
                      self.refused(*restore, "--backup", broken))
        self.assertEqual(eventually(lambda: self.sql(
            "select count(*) from t", check=False)), "100000\n")
