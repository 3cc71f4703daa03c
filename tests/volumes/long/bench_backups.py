# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Times `agora volume backup` against restic alone, into an empty repository.

    tools/test-long volumes bench_backups

MIB in the environment sets the size. It needs three times as much disk.
"""
import os
import statistics
import subprocess
import time

from backup_hosts_test import add_repository
from cluster import eventually
from restic_fixture import PASSWORD
from volume_fixture import VolumeTest

MIB = int(os.environ.get("MIB", 2048))
ROUNDS = 3


def timed(action):
    os.sync()
    began = time.monotonic()
    action()
    return time.monotonic() - began


class BackupBenchTest(VolumeTest):
    def compare(self, alone, **backup):
        self.start(agents=1, secure=True,
                   master_flags=["--default-user", "root"])
        path = self.cluster.directory / "repository"
        self.agora(*add_repository(path))
        self.deploy("/db", volumes={"data": f"{2 * MIB}MiB"}, mem=256,
                    backup={"to": "offsite", **backup})
        volume, = eventually(lambda: self.volumes("agent1"))
        for number in range(MIB):
            # Half of it can be compressed.
            (volume / str(number)).write_text(os.urandom(1 << 19).hex())

        def shell(command):
            subprocess.run(command, shell=True, check=True, cwd=volume, env={
                **os.environ, "HOME": str(self.cluster.directory),
                "RESTIC_PASSWORD": PASSWORD, "RESTIC_REPOSITORY": str(path)})

        shell(f"restic init -q && cp -a {path} {path}.empty")
        ratios = []
        for _ in range(ROUNDS):
            times = []
            for action in (lambda: self.agora("volume", "backup", "/db"),
                           lambda: shell(alone)):
                shell(f"rm -r {path} && cp -a {path}.empty {path}")
                times.append(timed(action))
            ratios.append(times[0] / times[1])
            print(f"{MIB} MiB: Agora {times[0]:.1f} s, `{alone}` "
                  f"{times[1]:.1f} s, ratio {ratios[-1]:.2f}")
        print(f"median {statistics.median(ratios):.2f} (goal: 1.2)")

    def test_files(self):
        self.compare("restic backup -q .")

    def test_live_files(self):
        self.compare("restic backup -q .", files="live")

    def test_dump(self):
        self.compare("cat * | restic backup -q --stdin", command="cat data/*")
