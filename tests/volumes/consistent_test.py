# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A backup that names no form shows all files at one moment.

long/pauses_test.py has other disks, the limits, and PostgreSQL.
"""
import os
import stat
import subprocess

from cluster import eventually
from move_fixture import PROGRAMS, HeldCopies
from pause_fixture import PauseTest
from restic_fixture import restic

BEFORE = """mkdir -p a/deep b gone closed; echo a >a/file; echo b >b/file
echo gone >gone/file; echo long >shrinks; echo one >split; ln split twin
echo old >same; echo file >becomes; ln -s old link; ln -s /etc escape
truncate -s 1M holes; echo data >>holes; chmod 500 closed"""
MEANWHILE = """mv a c; mv b a; mv c b; rm -r gone; : >shrinks
rm twin; echo two >twin; ln a/file joined; ln -sfn new link; mkfifo fifo
touch -r same a/time; echo new >same; touch -r a/time same
rm becomes; mkdir becomes; truncate -s 0 holes; truncate -s 2M holes
chown 1234:5678 split; chmod 4751 split"""


def describe(top):
    """All that a restore must bring back, by path."""
    found = {}
    for path in top.rglob("*"):
        info = path.lstat()
        found[path.relative_to(top)] = (
            info.st_mode, info.st_uid, info.st_gid, info.st_nlink,
            info.st_mtime_ns, path.is_symlink() and path.readlink(),
            stat.S_ISREG(info.st_mode) and hash(path.read_bytes()),
            os.listxattr(path, follow_symlinks=False))
    return found


class ConsistentTest(PauseTest):
    def test_files_agree_and_the_pause_ends_with_the_agent(self):
        self.install_writer()
        self.assertBackupAgrees()
        tool, _ = self.hold_pause()
        self.cluster.kill("agent1")
        self.await_progress()
        self.cluster.start("agent1")
        self.assertIn("the agent has restarted",
                      tool.communicate(timeout=120)[0])
        self.assertEqual(len(self.stored("/data/log")), 1)
        self.await_no_copy()

    def test_the_pause_repeats_each_kind_of_change(self):
        self.install()
        self.volume = self.rows().parent.resolve()
        subprocess.run(["sh", "-ec", BEFORE], cwd=self.volume, check=True)
        os.setxattr(self.volume / "same", "user.removed", b"x")
        tool, last = self.hold_live_copy()
        subprocess.run(["sh", "-ec", MEANWHILE], cwd=self.volume, check=True)
        os.removexattr(self.volume / "same", "user.removed")
        os.setxattr(self.volume / "twin", "user.added", b"x")
        last.close()
        self.assertEqual(tool.wait(120), 0, tool.stdout.read())
        restic(self.repository, "restore", "--tag=app=/db", "latest",
               "--target", self.place)
        self.assertEqual(describe(self.place / "data"), describe(self.volume))

        tool, added = self.hold_pause()
        (self.volume / "same").write_text("from the host")
        added.close()
        self.assertIn("not paused has changed 'same'",
                      tool.communicate(timeout=120)[0])

        self.install({"files": "live"})
        self.agora("volume", "backup", "/db")
        _, paused, live = self.agora("volume", "backups", "/db").splitlines()
        self.assertNotIn("inconsistent", paused)
        self.assertIn("may be inconsistent", live)


class WithoutCgroupsTest(PauseTest):
    def setUp(self):
        subprocess.run(["mount", "-rt", "tmpfs", "none", "/sys/fs/cgroup"],
                       check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", "/sys/fs/cgroup"])
        super().setUp()

    def test_signals_pause_the_app(self):
        self.install_writer()
        self.assertBackupAgrees()
        self.hold_pause()
        self.cluster.kill("agent1")
        self.await_progress()
        self.cluster.start("agent1")


class StoppedTest(HeldCopies, PauseTest):
    def test_the_app_runs_again_while_its_backup_is_checked(self) -> None:
        (PROGRAMS / "restic").write_text(f"""#!/bin/sh
            while [ "$1" = check ] && [ -e {PROGRAMS}/hold ]
            do sleep 0.05; done
            exec /usr/bin/restic "$@"
        """)
        (PROGRAMS / "restic").chmod(0o755)
        self.install({"files": "stopped"})
        self.rows().write_text("saved")
        first = self.await_task("/db")["id"]
        self.hold_copies()
        tool = self.spawn("volume", "backup", "/db")
        eventually(lambda: self.await_task("/db")["id"] != first)
        self.rows().write_text("later")
        self.assertIsNone(tool.poll())
        self.release_copies()
        self.assertEqual(tool.wait(120), 0, tool.stdout.read())
        self.assertEqual(self.stored(), ["saved"])
