# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Binds whose machine loses its power, and then is lost for good."""
import concurrent.futures

from peers import wait
from projects import ProjectTest


class LostBindsTest(ProjectTest):
    def create_on_the_worker(self):
        self.type(f"agora drain {self.one.address} --wait")
        self.up()
        self.type(f"agora reactivate {self.one.address}")

    def test_a_power_cut_during_an_upload_changes_nothing(self):
        self.enter("cut", app={"volumes": ["./data:/data"]})
        self.type("mkdir data; echo old >data/a; truncate -s 1M data/z")
        self.create_on_the_worker()
        self.type("echo new >data/a; truncate -s 20G data/z")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            upload = pool.submit(self.up, status=1)
            self.inside("until [ -s /data/.agora*/*/z ]; do sleep 0.01; done")
            self.two.power_off()
            self.two.power_on()
            self.assertIn("cannot send ./data", upload.result())
        self.await_inside("cat /data/a", "old")
        self.type("truncate -s 1M data/z")
        self.up()
        self.await_inside("echo $(ls -A /data; cat /data/a)", "a z new")

    def test_configuration_and_a_dump_return_without_their_machine(self):
        self.enter("lost", app={"volumes": ["./app.conf:/app.conf"]}, db={
            "volumes": ["./db.conf:/db.conf", "/data"],
            "x-agora": {"minReadySeconds": 0, "backup": {
                "to": "r", "command": "cat /data/rows",
                "restore": "grep two /db.conf && cat >/data/rows"}}})
        self.two.shell("mkdir -m 777 /srv/kept")
        self.type("""echo one >app.conf; echo two >db.conf
            agora policy set services --users agora --user-namespace \\
              --host-paths /srv/kept
            echo word | agora repository add r /srv/kept --password-file -""")
        self.create_on_the_worker()
        agent = self.inside("echo row >/data/rows; echo $MESOS_SLAVE_ID", "db")
        self.type("agora volume backup /lost/db")
        self.two.power_off()
        (self.two.disk / "kept").rename(self.one.disk / "kept")
        self.type(f"agora gone {agent} --force")
        self.await_inside("cat /app.conf", "one")
        self.type("agora volume restore /lost/db")
        wait("the dump is loaded", lambda: self.inside(
            "cat /data/rows /db.conf", "db", None) == "row\ntwo")
        self.type("""agora volume forget /lost/db
            agora volume forget /lost/app""")
        self.up()
        self.assertEqual(self.inside(
            "echo more >>/db.conf; cat /data/rows /db.conf", "db"),
            "row\ntwo\nmore")
