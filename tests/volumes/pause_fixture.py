# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""An app whose files must agree, and a way to hold its backup's pause."""
import fcntl
import os
import signal
import subprocess

from cluster import eventually
from data_fixture import DataTest
from restic_fixture import restic

# At any moment, the table lacks at most the last line of the log.
WRITER = "while :; do echo >>data/log; echo >>data/table; sleep 0.005; done"


class PauseTest(DataTest):
    def install_writer(self, **backup):
        self.install(backup, cmd=WRITER)
        self.volume = self.rows().parent.resolve()
        self.await_progress()

    def await_progress(self):
        table = self.volume / "table"
        size = eventually(lambda: table.stat().st_size)
        eventually(lambda: table.stat().st_size > size + 1)

    def assertBackupAgrees(self):
        # Restic reads these between the log and the table.
        for number in range(20):
            (self.volume / f"other{number}").write_bytes(os.urandom(200_000))
        self.agora("volume", "backup", "/db")
        log, table = (len(restic(self.repository, "dump", "--tag=app=/db",
                                 "latest", f"/data/{name}"))
                      for name in ("log", "table"))
        self.assertGreater(table, 0)
        self.assertIn(log - table, (0, 1))
        self.await_progress()

    def mount_disk(self, mkfs):
        """Gives the agent's volumes a file system of their own."""
        image = self.place / "disk"
        root = self.cluster.directory / "agent1/volumes"
        subprocess.run(f"truncate -s 320M {image} && {mkfs} {image} && "
                       f"mount -o loop {image} {root}", shell=True, check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", root])

    def block(self, name):
        """Makes a file that others can open only once the result is closed."""
        signal.signal(signal.SIGIO, signal.SIG_IGN)
        file = self.enterContext(open(self.volume / name, "w"))
        fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        return file

    def await_reader(self, file):
        eventually(
            lambda: fcntl.fcntl(file, fcntl.F_GETLEASE) != fcntl.F_WRLCK)

    def hold_live_copy(self):
        """Starts a backup. Returns its tool, and the last file of its copy."""
        last = self.block("zulu")
        tool = self.spawn("volume", "backup", "/db")
        self.await_reader(last)
        return tool, last

    def hold_pause(self):
        """The same, with a file that only the paused copy finds."""
        tool, last = self.hold_live_copy()
        added = self.block("added")
        last.close()
        self.await_reader(added)
        return tool, added

    def await_no_copy(self):
        eventually(lambda: not self.volumes("agent1", ".copies"))
