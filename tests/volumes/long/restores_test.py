# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Which backup a restore takes, and what the app finds afterwards."""
import json
import pathlib
import tempfile

import real_images
from backup_jobs_long_test import RepositoryTest
from backup_jobs_test import DATABASE, DUMP
from cluster import eventually
from data_fixture import SHARED, DataTest
from images import write_layout


class RestoresTest(RepositoryTest):
    def image(self):
        top = self.enterContext(
            tempfile.TemporaryDirectory(dir=real_images.CACHE))
        return write_layout(pathlib.Path(top) / "image")

    def inside(self, command, app="/db"):
        """Repeats the command until the app runs, and it prints something."""
        return eventually(lambda: self.agora(
            "exec", app, "--", "sh", "-c", command, check=False))

    def test_a_new_cluster_does_not_restore_its_own_empty_app(self):
        self.install(keep=1)
        self.back_up("saved")
        self.new_cluster()
        self.install(keep=1)
        self.agora("volume", "backup", "/db", "--accept")
        good, empty = (one["id"][:8] for one in self.backups())
        self.assertRegex(self.refused("volume", "restore", "/db"),
                         f"--backup.*{good}.*{empty}")
        self.assertIn(f"the oldest is {good}", self.refused(
            "volume", "restore", "/db", "--at", "yesterday 03:00"))
        self.assertIn(" 5 B ", self.agora("volume", "backups", "/db"))
        self.agora("volume", "restore", "/db", "--backup", good)
        self.await_rows("saved")
        self.agora("volume", "restore", "/db", "--at", "now")
        eventually(lambda: not self.rows().exists())

    def test_a_replaced_shared_volume_pushes_no_backup_out(self):
        def up(*flags):
            self.agora("up", "-f", file, *flags)

        def back_up():
            self.agora("volume", "backup", "/shop/db")
            return json.loads(self.agora("volume", "backups", "/shop/db",
                                         "-o", "json"))["backups"]

        file = self.place / "compose.yaml"
        file.write_text(json.dumps({
            "name": "shop", "volumes": {"data": {}}, "services": {"db": {
                "image": self.image(),
                "entrypoint": ["sleep", "600"], "network_mode": "host",
                "restart": "always", "volumes": ["data:/data"],
                "x-agora": {"backup": {"to": "offsite", "keep": 1}}}}}))
        up("--wait")
        self.inside("chown 7 /data; echo saved | tee /data/rows", "/shop/db")
        good, = back_up()
        self.destroy_machine(self.node_of("/shop/db"))
        up()
        eventually(lambda: "awaits its data" in self.agora("volumes"))
        self.agora("volume", "forget", "/shop/data")
        self.inside("echo new | tee /data/rows", "/shop/db")
        self.assertEqual(back_up()[:-1], [good])
        self.assertIn("--backup", self.refused("volume", "restore", "/shop/db"))
        self.agora("volume", "restore", "/shop/db", "--backup", good["id"])
        self.assertEqual(self.inside("cat /data/rows && stat -c %u /data",
                                     "/shop/db"), "saved\n7\n")
        self.assertEqual(back_up()[:-1], [good])

    def test_numbered_instances_get_their_own_dumps(self):
        def rows():
            return [self.sandbox(one) / "data/rows"
                    for one in self.tasks("/db")]

        app = {**DATABASE, "numbered": True,
               "backup": {"to": "offsite", **DUMP}}
        self.deploy("/db", **app, instances=2)
        for number, file in enumerate(rows()):
            file.write_text(f"saved {number}")
        self.agora("volume", "backup", "/db")
        for file in rows():
            file.write_text("later")
        self.agora("volume", "restore", "/db", "--instance", "1")
        self.assertEqual([file.read_text() for file in rows()],
                         ["later", "saved 1"])
        self.deploy("/db", **app, instances=1)
        eventually(lambda: "backup" not in self.job("/db/_backup-1"))
        self.agora("volume", "backup", "/db")

    def test_volumes_keep_their_paths_owners_and_modes(self):
        def install(app, *paths):
            volumes = dict.fromkeys(paths, 10)
            self.deploy(app, **{**DATABASE, "volumes": volumes},
                        image=image, backup={"to": "offsite"})

        image = self.image()
        paths = "/a/data", "/b/data", "/empty"
        install("/db", *paths)
        show = ("cd /a/data; cat /?/data/rows; stat -c %a .; "
                "stat -c '%u %g %a' *; ls /empty")
        saved = self.inside(
            "echo a >/a/data/rows; echo b >/b/data/rows; cd /a/data; "
            f"mkdir sub; chown 7:8 *; chmod 2710 . *; {show}")
        self.agora("volume", "backup", "/db")
        install("/copy", *reversed(paths))
        self.agora("volume", "restore", "/copy", "--from", "/db")
        self.assertEqual(self.inside(show, "/copy"), saved)

    def test_a_restore_can_be_cancelled(self):
        self.install(**DUMP)
        self.back_up("saved")
        self.rows().write_text("later")
        # The restore waits, because the other agent lacks this memory.
        self.install(**DUMP, mem=4000)
        other = self.agent_id(self.other(self.node_of("/db")))
        self.agora("reserve", other, "mem:2000", "--role", "hog")
        tool = self.spawn("volume", "restore", "/db", "--to", other)
        eventually(lambda: "lastRun" in self.job("/db/_restore"))
        self.agora("job", "stop", "/db/_restore")
        self.assertIn("`agora job stop /db/_restore`",
                      tool.communicate(timeout=120)[0])
        self.assertEqual(tool.returncode, 1)
        self.await_rows("later")
        self.assertIn(self.job("/db/_load").get("lastRun", {}).get("state"),
                      (None, "SKIPPED"))


class RepeatedLossTest(DataTest):
    shape = {"agents": 5}

    def test_a_shared_volume_keeps_finding_its_only_backup(self):
        site = self.place / "site.json"
        site.write_text(json.dumps({"kind": "volume", "id": "/data"}))
        self.agora("apply", site)
        self.install(app="/old", **SHARED)
        self.back_up("saved", app="/old")
        self.agora("app", "destroy", "/old", "--wait")
        self.install(**SHARED)
        for _ in range(4):
            self.lose_machine()
            self.agora("volume", "restore", "/db")
            self.await_rows("saved")
