# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Backups that name no form: of PostgreSQL, on other disks, at their limits.

The cases of PostgresTest and PauseGoalTest print how long the app stood still.
"""
import fcntl
import json
import mmap
import os
import shutil
import statistics
import subprocess
import time

from cluster import eventually
from move_postgres_test import POSTGRES
from pause_fixture import PauseTest
from pgbench import SMALL_SERVER, SUMS
from restic_fixture import restic

BACKUPS = 20
# It runs beside the app, and notes each time that it was held up.
CLOCK = """/usr/bin/python3 -uc 'import time
while True:
    began = time.monotonic()
    time.sleep(0.005)
    if (gap := time.monotonic() - began) > 0.01:
        print(gap)' >>gaps"""
SERVER = f"""PATH={POSTGRES}:$PATH
initdb -U app -A trust --data-checksums data/pg
{CLOCK} &
exec postgres -D data/pg -h 127.0.0.1 -k '' {SMALL_SERVER}"""


def client(program, host, *words):
    return [POSTGRES / program, "-h", host, "-U", "app", *words, "postgres"]


def query(host, text):
    return subprocess.run(client("psql", host, "-XqAtc", text), timeout=120,
                          capture_output=True, text=True).stdout.strip()


class TimedTest(PauseTest):
    def timed_backup(self):
        """Returns the longest time for which the app's clock stood still."""
        gaps = self.sandbox(self.await_task("/db")) / "gaps"
        gaps.write_text("")
        self.agora("volume", "backup", "/db", timeout=600)
        return max(map(float, gaps.read_text().split()), default=0)

    def report(self, what, pauses):
        print(f"\n{what}: median pause {statistics.median(pauses):.2f} s, "
              f"longest {max(pauses):.2f} s")


class PostgresTest(TimedTest):
    def sums_in(self, backup):
        """Starts a server on the backup's files, as restic restores them."""
        target = self.place / "restored"
        shutil.rmtree(target, ignore_errors=True)
        restic(self.repository, "restore", backup, "--target", target)
        target.chmod(0o777)
        # It names the app's server, which still runs.
        (target / "data/pg/postmaster.pid").unlink()
        with open(target / "log", "w") as log, subprocess.Popen(
                [POSTGRES / "postgres", "-D", target / "data/pg", "-h", "",
                 "-k", target, "-c", "fsync=off"],
                user="nobody", cwd=target, stderr=log) as server:
            try:
                eventually(lambda: server.poll() is not None
                           or query(target, "select 1"))
                sums = query(target, SUMS)
                self.assertTrue(sums, (target / "log").read_text())
                subprocess.run(client("pg_amcheck", target, "--heapallindexed",
                                      "--install-missing"), check=True)
            finally:
                server.terminate()
        return list(map(int, sums.split("|")))

    def test_each_backup_under_pgbench_starts_with_consistent_sums(self):
        self.agora("policy", "set", "services", "--users", "root,nobody")
        subprocess.run(["chown", "-R", "nobody", self.repository], check=True)
        self.install(cmd=SERVER, user="nobody", mem=512, cpus=1,
                     volumes={"data": 1000})
        host = "127.0.0.1"
        eventually(lambda: query(host, "select 1"))
        subprocess.run(client("pgbench", host, "-iqs2"), check=True)
        bench = self.enterContext(subprocess.Popen(
            client("pgbench", host, "-nc4", "-T36000")))
        self.addCleanup(bench.kill)
        committed, pauses = [0], []
        for _ in range(BACKUPS):
            committed.append(eventually(lambda: (count := int(query(
                host, "select count(*) from pgbench_history")))
                > committed[-1] and count))
            pauses.append(self.timed_backup())
        self.assertIsNone(bench.poll(), "a client has lost its connection")
        bench.kill()
        self.report("PostgreSQL under pgbench", pauses)
        backups = json.loads(restic(self.repository, "snapshots", "--json",
                                    "--tag=app=/db"))
        for backup, least in zip(backups, committed[1:], strict=True):
            with self.subTest(backup["short_id"]):
                *sums, count = self.sums_in(backup["id"])
                self.assertEqual(len(set(sums)), 1, sums)
                self.assertGreaterEqual(count, least)


class PauseGoalTest(TimedTest):
    def measure(self, what, files, size, change):
        self.install(cmd=f"{CLOCK} & while sleep 0.1; do {change}; done",
                     mem=128, cpus=1, volumes={"data": 4000})
        volume = self.rows().parent
        for number in range(files):
            path = volume / str(number // 100) / str(number)
            path.parent.mkdir(exist_ok=True)
            path.write_bytes(b"x" * size)
        self.report(what, [self.timed_backup() for _ in range(3)])

    def test_many_files(self):
        self.measure("32,768 files of 32 KiB, and a growing log", 32768,
                     32 << 10, "date >>data/log")

    def test_a_large_file_that_changes(self):
        self.measure("a file of 1 GiB that changes", 1, 1 << 30,
                     "[ ! -s data/0/0 ] || date 1<>data/0/0")


class LimitsTest(PauseTest):
    def test_the_pause_ends_although_the_copy_hangs(self):
        self.install_writer()
        tool, added = self.hold_pause()
        self.await_progress()
        self.assertIsNone(tool.poll())
        added.close()
        self.assertIn("need a pause of over 10 s",
                      tool.communicate(timeout=120)[0])
        self.assertEqual(self.stored(), [])
        self.await_no_copy()

    def test_a_stopped_backup_leaves_nothing(self):
        self.install_writer()
        tool, added = self.hold_pause()
        self.agora("job", "stop", "/db/_backup")
        self.await_progress()
        added.close()
        self.assertNotEqual(tool.wait(120), 0)
        self.assertEqual(self.stored(), [])
        self.await_no_copy()

    def test_a_write_to_a_mapped_file_is_not_missed(self):
        self.install_writer()
        with open(self.volume / "mapped", "w+b") as file:
            file.truncate(3)
            pages = self.enterContext(mmap.mmap(file.fileno(), 3))
        pages[:] = b"old"
        # From then on, the live copy takes its ctime for settled.
        changed = (self.volume / "mapped").stat().st_ctime
        eventually(lambda: time.time() > changed + 4)
        tool, last = self.hold_live_copy()
        pages[:] = b"new"
        last.close()
        self.assertEqual(tool.wait(120), 0, tool.stdout.read())
        self.assertEqual(self.stored("/data/mapped"), ["new"])


class DisksTest(PauseTest):
    def fill_half(self, mkfs):
        self.mount_disk(mkfs)
        self.install_writer()
        (self.volume / "large").write_bytes(b"x" * (150 << 20))

    def test_a_disk_without_room_refuses(self):
        self.fill_half("mkfs.ext4 -q")
        first = self.block("a")
        self.assertIn("no room for a copy",
                      self.refused("volume", "backup", "/db"))
        # The copy has not even begun.
        self.assertEqual(fcntl.fcntl(first, fcntl.F_GETLEASE), fcntl.F_WRLCK)
        first.close()
        self.await_no_copy()
        # A planned run is not retried after this status.
        self.assertRegex(self.agora("job", "runs", "/db/_backup", "-o", "json"),
                         r'"exitCode": ?3')
        os.truncate(self.volume / "large", 0)
        self.assertBackupAgrees()

    def test_xfs_shares_blocks(self):
        self.fill_half("mkfs.xfs -q")
        with open(self.volume / "large", "ab") as large:
            large.write(b"end")
        self.assertBackupAgrees()
        self.assertTrue(self.stored("/data/large")
                        == ["x" * (150 << 20) + "end"])
        self.await_no_copy()

    def test_btrfs_keeps_what_was_never_synced(self):
        self.fill_half("mkfs.btrfs -q")
        self.assertBackupAgrees()
        self.assertIn("paused", self.agora("volume", "backups", "/db"))
