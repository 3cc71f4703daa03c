# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Cases in which moves of volumes fail elsewhere, or once did here."""
import os
import socket
import stat
import subprocess

import copy_test
from cluster import eventually
from move_fixture import APP, MoveTest


class PitfallsTest(MoveTest):
    def shell(self, script):
        subprocess.run(["sh", "-ec", script], cwd=self.data, check=True)

    def assert_same_copies(self):
        moved = self.await_moved()
        (old,) = self.volumes(self.source, ".retained")
        self.assertEqual(copy_test.description_of(moved),
                         copy_test.description_of(old))

    def test_vanishing_files_sockets_and_odd_names(self):
        self.start()
        self.deploy_app(cmd="cd data; while :; do i=$((i+1)); mkdir -p $i; "
                            "seq 99 | split -l1 - $i/; rm -rf $((i-3)); done")
        self.shell(r"""ln -s /nowhere dangling; ln -s loop loop; mkdir -m 0 shut
            touch -- -e '*' "$(printf '\377')"; touch -d 1960-01-01 old""")
        os.mknod(self.data / ("socket" * 30), stat.S_IFSOCK | 0o777)
        self.agora(*self.move)
        self.assertTrue((self.await_moved() / ("socket" * 30)).is_socket())

    def test_a_target_with_little_room_takes_holes_and_renamed_files(self):
        self.start()
        self.deploy_app(cmd="trap 'cd data; mv z/big a; echo x >>holes; exit' "
                            "TERM; touch ready; sleep 600 & wait")
        eventually((self.sandbox(self.task) / "ready").exists)
        # With so many files, rsync begins to copy before it has seen z.
        self.shell("truncate -s 100M holes; mkdir z; "
                   "head -c 10M /dev/urandom >z/big; for d in $(seq 12); do "
                   "mkdir m$d; seq -f m$d/%g 1000 | xargs touch; done")
        self.mount(self.cluster.directory / self.target / "volumes", "16M")
        self.agora(*self.move)
        self.assert_same_copies()

    def test_a_volume_returns_to_a_full_disk_once_its_old_copy_is_purged(self):
        self.start()
        for node in self.cluster.agents:
            self.mount(self.cluster.directory / node / "volumes", "16M")
        self.deploy_app()
        data = os.urandom(10 << 20)
        (self.data / "big").write_bytes(data)
        self.agora(*self.move)
        eventually(lambda: self.cluster.metric("master/volume_transfers_done"))
        self.assertIn("`agora volume purge`",
                      self.spawn("volume", "move", APP).communicate()[0])
        eventually(lambda: "services" in self.agora("volume", "retained"))
        self.agora("volume", "purge", "services", "all")
        eventually(lambda: "services" not in self.agora("volume", "retained"))
        self.agora("volume", "move", APP)
        self.assertTrue((self.data / "big").read_bytes() == data)

    def test_the_source_is_reached_at_its_advertised_port(self):
        self.start(agents=0)
        self.cluster.add_agent("agent1", "--advertise=127.0.0.2:7051")
        self.deploy(APP, volumes={"data": 10}, minReadySeconds=0)
        self.cluster.add_agent("agent2")
        with socket.create_server(("127.0.0.2", 7051)) as advertised:
            advertised.settimeout(30)
            self.spawn("volume", "move", APP)
            advertised.accept()[0].close()

    def test_restored_masters_find_a_moved_volume_by_another_move(self):
        self.start()
        self.deploy_app()
        (self.data / "row").write_text("kept")
        self.agora("app", "scale", APP, "0", "--wait")
        self.agora("backup", self.cluster.directory / "backup")
        self.agora(*self.move)
        eventually(lambda: self.cluster.metric("master/volume_transfers_done"))
        self.cluster.restore(self.cluster.directory / "backup")
        eventually(lambda: "would move" in self.agora(
            *self.move, "--dry-run", check=False))
        self.agora(*self.move)
        self.assertEqual([(one / "row").read_text()
                          for one in self.volumes(self.target)], ["kept"])
