# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Volumes grow, change their paths, are added, and go to a renamed app."""
import re

from change_fixture import SLEEP, ChangeTest, app, sizes_in
from cluster import eventually
from two_tenants import TwoTenantsTest


class GrowthTest(ChangeTest):
    def test_it_grows_in_place_and_a_rollback_keeps_the_size(self):
        self.start(agents=1)
        self.change(app({"data": 10}))
        task = self.await_task("/db")
        self.write("data", "1")
        self.change(app({"data": 50}))
        self.assertEqual(self.sizes(), [50])
        self.assertIn("keeps its 50 MiB",
                      self.said("app", "rollback", "/db", "--wait"))
        (volume,) = sizes_in(self.agora)
        self.agora("volume", "resize", task["slaveId"], volume, "--size", "60")
        self.assertEqual(self.sizes(), [60])
        self.cluster.kill("master1")
        self.cluster.start("master1")
        self.change(app({"data": 70}))
        self.assertEqual(self.await_task("/db")["id"], task["id"])
        self.change(app({"data": 70}, instances=0))
        self.change(app({"data": 80}, instances=0))
        self.assertEqual(self.sizes(), [80])
        self.change(app({"data": 80}))
        self.assertEqual(self.rows(), {"data": "1"})

    def test_without_room_the_named_move_helps(self):
        self.start(agents=1)
        self.change(app({"data": 10}))
        self.write("data", "1")
        self.change(app({"data": 9000}, id="/other"))
        self.assertIn("no other has room", self.refusal(app({"data": 3000})))
        self.cluster.add_agent("agent2")
        self.agent_id("agent2")
        said = self.refusal(app({"data": 2000}))
        self.assertIn("lacks 1000 MiB", said)
        self.agora(*re.search("`agora (volume move .*?)`", said)[1].split())
        self.change(app({"data": 2000}))
        self.assertEqual(self.sizes(), [2000, 9000])
        self.assertEqual(self.rows(), {"data": "1"})

    def test_pods_and_shared_volumes_grow_while_in_use(self):
        def site(**sizes):
            mounts = [{"name": name, "mountPath": name} for name in sizes]
            shared = {"volumes": [{"shared": "/s", "containerPath": "s"}]}
            self.said("apply", "--wait", self.file([
                {"kind": "volume", "id": "/s", "size": sizes["b"]},
                app(None, container=shared),
                {"id": "/pod", "scheduling": {"minReadySeconds": 0},
                 "volumes": [{"name": name, "persistent": {"size": size}}
                             for name, size in sizes.items()],
                 "containers": [{
                     "name": "one", "volumeMounts": mounts,
                     "resources": {"cpus": 0.1, "mem": 32},
                     "exec": {"command": {
                         "shell": f"printf x >>b/starts; {SLEEP}"}}}]}]))

        self.start(agents=1)
        site(b=10)
        starts = self.volumes("agent1")[0] / "starts"
        eventually(starts.read_text)
        task = self.await_task("/db")
        site(b=20)
        self.assertEqual(self.sizes(), [20, 20])
        site(a=5, b=30)
        self.assertEqual(self.sizes(), [30, 5, 30])
        eventually(lambda: starts.read_text() == "xx")
        self.assertEqual(self.await_task("/db")["id"], task["id"])


class LayoutTest(ChangeTest):
    def test_data_stays_with_its_volume(self):
        self.start(agents=1)
        self.change(app(None))
        self.change(app({"m": 10}))
        self.write("m", "first")
        self.said("app", "rollback", "/db", "--wait")
        self.change(app(None))
        self.change(app({"a": 10, "m": 10}))
        self.write("a", "second")
        self.assertIn("the data of a is at z",
                      self.change(app({"m": 10, "z": 10})))
        for volumes in None, {"m": 10}, {"x": 10, "y": 10}:
            self.assertIn("has data in the volume z",
                          self.refusal(app(volumes)))
        self.assertEqual(self.rows(), {"m": "first", "z": "second"})
        self.said("app", "rollback", "/db", "--wait")
        self.assertEqual(self.rows(), {"m": "first", "a": "second"})

    def test_a_renamed_app_takes_over_the_data(self):
        self.start(agents=1)
        self.change(app({"data": 10}))
        self.write("data", "1")
        # No instance has run on this one, so it has no data to restore.
        self.change(app({"a": 10, "data": 20}, instances=0))
        renamed = app({"a": 10, "data": 20}, id="/shop/pg")
        restore = "app", "restore", "/db", "--as", "/shop/pg"
        self.assertIn(" ".join(restore), self.said(
            "apply", "--prune", "--dry-run",
            self.file([{"kind": "site", "format": 1}, renamed])))
        self.assertIn("agora app destroy /db", self.refused(*restore))
        self.agora("app", "destroy", "/db", "--wait")
        self.assertIn("`agora app restore /db --deleted-at", self.said(
            "app", "deploy", "--dry-run", self.file(app({"data": 10}))))
        self.agora(*restore, "--wait")
        self.change(renamed)
        self.assertEqual(self.rows("/shop/pg"), {"data": "1"})
        self.assertEqual(self.sizes(), [20, 10])
        self.assertNotIn("/db", self.agora("app", "deleted"))

    def test_composes_spelling_is_honoured_or_fails(self):
        self.start(agents=1)
        self.assertIn("/volumes", self.refusal(app(["./data:/mnt"])))
        for path in "/mnt", "/srv":
            self.change(app([f"data:{path}"],
                            cmd=f"printf {path} >>{path}/row; {SLEEP}"))
            eventually(lambda: path in self.rows().get("data", ""))
        self.assertEqual(self.rows(), {"data": "/mnt/srv"})
        self.said("apply", "--wait", self.file([
            {"kind": "volume", "id": "/shop/out"},
            {"kind": "job", "id": "/shop/report", "cmd": "touch /mnt/done",
             "volumes": ["out:/mnt"]}]))
        self.agora("job", "run", "/shop/report", "--wait")
        self.assertTrue((self.volumes("agent1")[1] / "done").exists())


class QuotaTest(TwoTenantsTest):
    shape = {**TwoTenantsTest.shape,
             "agent_flags": ["--disk-check-interval", "100ms"]}
    tenants = {"alpha": ("--limit", "disk:40")}

    def await_kill_at(self, size):
        eventually(lambda: f"size of {size} MiB" in self.as_tenant(
            "alpha", "explain", "app", "/db"))

    def test_the_limit_rises_at_once_and_ends_a_crash_loop(self):
        def deploy(size):
            self.deploy("alpha", app({"data": size},
                                     cmd=f"printf x >>data/starts; {SLEEP}"))

        deploy(4)
        starts = eventually(lambda: next(self.cluster.directory.glob(
            "agent1/volumes/*/*/starts"), None))
        eventually(starts.read_text)
        deploy(8)
        starts.with_name("a").write_bytes(bytes(6 << 20))
        self.cluster.kill("agent1")
        self.cluster.start("agent1")
        deploy(10)
        self.assertEqual(starts.read_text(), "x")
        starts.with_name("b").write_bytes(bytes(6 << 20))
        self.await_kill_at(10)
        with self.assertRaisesRegex(AssertionError, "would exceed its limit"):
            deploy(50)
        deploy(20)
        self.assertEqual(list(sizes_in(self.agora).values()), [20])
