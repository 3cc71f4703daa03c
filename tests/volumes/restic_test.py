# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The runner around restic, on the stored repository."""
import json
import os
import shutil
import subprocess
import time

from cluster import BIN, eventually
from restic_fixture import STORED, RunnerTest, restic, unpack_repository

SHOP = {"tenant": "alpha", "app": "/shop/db"}


class ResticTest(RunnerTest):
    def test_stored_secret_and_backups_open(self):
        secret = json.loads((self.files / "secret.json").read_text())
        self.repository = {**secret, "url": str(self.path)}
        files, dump = self.backups(**SHOP)
        self.assertEqual((files["volumes"], files["bytes"], dump["form"]),
                         (["data"], 3, "command"))
        restored = self.restore(files, **SHOP)
        self.assertEqual((restored / "file").read_text(), "one")
        self.assertEqual((restored / "file").stat().st_uid, 1234)
        self.assertEqual(str((restored / "link").readlink()), "../outside")
        self.assertEqual(restic(self.path, "dump", "--tag=app=/shop/db",
                                "latest", "/dump"), "rows\n")
        self.assertFails("has no backup", "RESTORE", backup=files["id"],
                         **{**SHOP, "tenant": "bravo"})

    def test_keep_counts_within_one_lineage(self):
        old = self.backups(**SHOP)
        for text in ("two", "three"):
            (self.volume / "file").write_text(text)
            self.work("BACKUP", keep=1, lineage="b", **SHOP)
        *kept, new = self.backups(**SHOP)
        self.assertEqual(kept, old)
        self.assertEqual(restic(self.path, "dump", new["id"], "/data/file"),
                         "three")

    def test_a_replaced_volume_begins_a_lineage(self):
        for lineage in "a+", "a+", "a":
            (self.volume / "file").write_text(lineage)
            self.work("BACKUP", keep=1, lineage=lineage)
        self.assertEqual([restic(self.path, "dump", one["id"], "/data/file")
                          for one in self.backups()], ["a+", "a"])

    def test_only_adopted_data_continues_backups_without_an_identity(self):
        old = self.backups(**SHOP)
        same = {**SHOP, "keep": 1, "lineage": old[0]["lineage"]}
        self.work("BACKUP", data_id="1234", **same)
        *kept, other = self.backups(**SHOP)
        self.assertEqual(kept, old)
        self.work("BACKUP", data_id="old-1234", **same)
        left = self.backups(**SHOP)
        self.assertIn(other, left)
        self.assertNotIn(old[0], left)

    def test_stored_verdicts_and_trials_open(self):
        path = unpack_repository(self.new_directory(), "repository-2.tar.xz")
        good, empty = self.backups(secret={"url": str(path)})
        self.assertEqual((good["data_ids"], good["has_passed"]),
                         ({"data": "1234"}, True))
        self.assertEqual((good.get("is_suspect"), empty["is_suspect"]),
                         (None, True))

    def write_sealed_repository(self) -> None:
        """It has a sealed backup, and a later snapshot without a seal."""
        self.work("BACKUP")
        kept = self.snapshots("agora=seal")
        (self.volume / "file").write_text("two")
        self.work("BACKUP")
        restic(self.path, "forget", "--no-lock=false",
               *set(self.snapshots("agora=seal")) - set(kept))
        subprocess.run(["tar", "cJf", STORED / "repository-3.tar.xz", "-C",
                        self.files, "repository"], check=True)

    def test_a_stored_seal_opens(self) -> None:
        path = unpack_repository(self.new_directory(), "repository-3.tar.xz")
        self.repository["url"] = str(path)
        sealed, = self.backups()
        self.assertEqual((self.restore(sealed) / "file").read_text(), "one")

    def test_only_an_old_seal_without_its_backup_is_removed(self) -> None:
        self.path = unpack_repository(self.new_directory(),
                                      "repository-3.tar.xz")
        self.repository["url"] = str(self.path)
        used, = self.snapshots("agora=seal")
        for hours in 48, 1:
            made = time.localtime(time.time() - 3600 * hours)
            restic(self.path, "backup", self.volume, "--no-lock=false",
                   f"--tag=agora=seal,of={hours}",
                   "--time", time.strftime("%F %T", made))
        self.work("BACKUP", app="/other")
        self.assertEqual(self.snapshots("of=48"), [])
        self.assertEqual(len(self.snapshots("of=1")), 1)
        self.assertIn(used, self.snapshots("agora=seal"))

    def test_an_unreadable_image_leaves_no_snapshot(self) -> None:
        own = unpack_repository(self.path).rename(self.path / "agora-cluster")
        before = restic(own, "list", "snapshots")
        bad = self.volume / "bad"
        bad.touch()
        subprocess.run(["mount", "--bind", f"/proc/{os.getpid()}/mem", bad],
                       check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", bad])
        done = subprocess.run(
            [BIN / "agora-fetch", "cluster", "store-images", self.files / "x",
             "a", "1", "host", "1", "0", self.volume], text=True,
            env={"AGORA_REPOSITORY": json.dumps(self.repository)},
            capture_output=True)
        self.assertIn("could not be read", done.stderr)
        self.assertCountEqual(restic(own, "list", "snapshots").split(),
                              before.split())

    def snapshots(self, tag="app=/app"):
        return [one["id"] for one in json.loads(
            restic(self.path, "snapshots", "--json", f"--tag={tag}"))]

    def begin_dump(self, data, **options):
        """Returns once restic has its lock and index, and reads the data."""
        dump = self.spawn("BACKUP", form="COMMAND", **options)
        (dump.files / "data").write_bytes(data)
        return dump

    def test_a_killed_run_leaves_no_incomplete_backup(self):
        self.work("BACKUP")
        good = self.backups()
        # Its lock keeps the next run from removing its snapshot.
        rival = self.begin_dump(bytes(1 << 20), app="/rival")
        # Reading it gives EIO, as a bad disk does.
        bad = self.volume / "bad"
        bad.touch()
        subprocess.run(["mount", "--bind", f"/proc/{os.getpid()}/mem", bad],
                       check=True)
        runner = self.spawn("BACKUP", keep=1)
        eventually(lambda: len(self.snapshots()) == 2)
        runner.kill()
        subprocess.run(["umount", "-l", bad], check=True)
        self.assertEqual(self.backups(), good)
        (rival.files / "end").symlink_to("ok")
        self.finish(rival)
        restic(self.path, "unlock", "--remove-all")
        self.work("BACKUP", keep=1)
        self.assertEqual(self.snapshots(), [self.backups()[0]["id"]])
        self.assertEqual(len(self.snapshots("agora=seal")), 2)

    def test_a_backup_outlasts_a_new_id_and_the_loss_of_its_seal(self):
        self.work("BACKUP")
        before = self.snapshots()
        restic(self.path, "tag", "--no-lock=false", "--add=mine", *before)
        tagged = self.snapshots()
        self.assertNotEqual(tagged, before)
        self.assertEqual([backup["id"] for backup in self.backups()], tagged)
        restic(self.path, "forget", "--no-lock=false",
               *self.snapshots("agora=seal"))
        self.work("BACKUP")
        self.assertIn(tagged[0], self.snapshots())

    def test_a_snapshot_whose_data_was_pruned_is_no_backup(self):
        data = os.urandom(1 << 20)
        (self.volume / "file").write_bytes(data)
        self.work("BACKUP", app="/other")
        dump = self.begin_dump(data)
        # Others remove a lock that has not been renewed for 30 minutes. This
        # one returns, or restic would try for a minute to remove it too.
        lock, = (self.path / "locks").iterdir()
        hidden = lock.rename(self.files / "lock")
        restic(self.path, "forget", "--no-lock=false", "--prune",
               *self.snapshots("app=/other"))
        hidden.rename(lock)
        (dump.files / "end").symlink_to("ok")
        log = dump.communicate(timeout=400)[1]
        self.assertEqual(self.backups(), [], log)
        self.assertEqual(dump.returncode, 1)

    def test_a_missing_directory_takes_no_backup(self):
        missing = self.files / "none"
        self.assertFails("mount or create it", "BACKUP",
                         secret={"url": str(missing)})
        self.assertFalse(missing.exists())

    def test_errors_name_their_cause(self):
        for text, secret in (
            ("wrong password", {"password": "wrong"}),
            ("does not exist", {"url": str(self.files / "none")}),
            ("needs an access key", {"url": "s3:"}),
            ("needs an SSH key", {"url": "sftp:"}),
            ("a repository is /PATH", {"url": "relative"}),
            ("not a repository that this version knows", {"new": "key"}),
        ):
            self.assertFails(text, "LIST", secret=secret)
        shutil.move(self.path / "config", self.files)
        self.assertFails("lost its config", "BACKUP")
