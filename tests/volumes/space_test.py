# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Volumes and disks that fill up, and data that no volume keeps."""
import json
import pathlib
import re
import shutil
import subprocess
import tempfile

from cluster import eventually, request
from images import write_layout
from volume_fixture import VolumeTest

MIB = 1 << 20
QUICK = {"minReadySeconds": 0, "portDefinitions": [], "backoffSeconds": 0.2,
         "backoffFactor": 1}


def fill(disk, mib):
    """Adds a file, so that this much of the disk is used."""
    missing = mib * MIB - shutil.disk_usage(disk).used
    (disk / f"filler{mib}").write_bytes(bytes(missing))


class SpaceTest(VolumeTest):
    def findings(self, check):
        found = json.loads(self.agora("doctor", "--output=json", check=False))
        return [f"{one['subject']}: {one['problem']}. {one['remedy']}"
                for one in found["findings"] if one["check"] == check]

    def start_on_small_disk(self, *flags):
        """One agent, whose disk has 100 MiB. Returns its directory."""
        self.start(agents=0)
        disk = self.cluster.directory / "agent1"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100m,mode=755",
                        "tmpfs", disk], check=True)
        self.cluster.add_agent(
            "agent1", "--isolation=strict", "--disk-check-interval=100ms",
            "--sandbox-disk-headroom=0.4", "--sandbox-age=1s", *flags)
        self.addCleanup(subprocess.run, ["umount", "-l", disk])
        return disk

    def run_task(self):
        return self.spawn("run", "--", "true").communicate(timeout=120)[0]

    def await_collection(self):
        """Returns once the agent has scanned its disk and collected garbage."""
        def removals():
            return self.cluster.metric("gc/path_removals_succeeded", "agent1")
        before = removals()
        # It fails if the sandbox is collected before its output was read.
        self.agora("run", "--", "true", check=False)
        eventually(lambda: removals() > before)

    def test_a_full_disk_stops_an_app_and_new_work_but_deletes_no_data(self):
        disk = self.start_on_small_disk()
        self.deploy("/old", volumes={"data": 3}, **QUICK)
        (self.volumes("agent1")[0] / "rows").write_bytes(bytes(2 * MIB))
        self.agora("app", "destroy", "/old", "--wait")
        retained = eventually(lambda: self.volumes("agent1", ".retained"))
        self.deploy("/db", volumes={"data": 10}, **QUICK)
        task = self.await_task("/db")["id"]
        rows = self.volumes("agent1")[0] / "rows"

        rows.write_bytes(bytes(15 * MIB))
        self.await_collection()
        self.assertEqual(self.await_task("/db")["id"], task)
        eventually(lambda: self.cluster.metric("master/volumes_nearly_full"))
        self.assertRegex(*self.findings("volume-size"),
                         "15 of 10 MiB .* Deploy /db with a larger size")
        self.assertIn("volume-size", str(self.cluster.get("/agora/doctor")))

        fill(disk, 65)
        eventually(lambda: "cannot start: its volume data exceeded its size"
                   in self.explain("/db"))
        self.assertIn("nearly full; deploy a larger size", self.explain("/db"))
        for _ in range(2):
            self.await_collection()
        self.assertEqual(self.volumes("agent1", ".retained"), retained)
        self.assertNotIn(str(disk), str(self.findings("disk")))

        fill(disk, 85)
        eventually(lambda: "`agora volume purge`" in self.run_task())
        eventually(lambda: str(disk) in str(self.findings("disk")))
        self.assertRegex(request(self.cluster.http["agent1"], "/metrics").data,
                         rb"\nagora_node_disk_used_ratio 0\.[89]")

        self.deploy("/db", volumes={"data": 20}, **QUICK)
        self.assertEqual(rows.stat().st_size, 15 * MIB)
        self.assertEqual(self.volumes("agent1", ".retained"), retained)
        self.agora("volume", "purge", "services", "all")
        eventually(lambda: "`agora volume purge`" not in self.run_task())
        self.assertFalse(self.volumes("agent1", ".retained"))

    def test_a_log_that_fills_the_disk_costs_no_other_app_its_data(self):
        disk = self.start_on_small_disk()
        self.deploy("/old", volumes={"data": 1}, **QUICK)
        (self.volumes("agent1")[0] / "rows").write_text("row")
        self.agora("app", "destroy", "/old", "--wait")
        eventually(lambda: self.volumes("agent1", ".retained"))
        self.deploy("/quiet", **QUICK)
        task = self.await_task("/quiet")["id"]
        # The files of a tmpfs count as the writer's memory.
        writer = self.spawn("run", "--mem", "256", "--", "sh", "-c",
                            "head -c 70M /dev/zero >>app.log; sleep 30")
        self.assertIn("requests no disk", writer.communicate(timeout=120)[0])
        eventually(lambda: shutil.disk_usage(disk).used < 50 * MIB)
        self.agora("app", "restore", "/old", "--wait")
        self.assertEqual((self.volumes("agent1")[0] / "rows").read_text(),
                         "row")
        self.assertEqual(self.await_task("/quiet")["id"], task)

    def test_a_full_disk_spares_an_images_data_and_needs_no_vain_purge(self):
        place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        place.chmod(0o755)
        disk = self.start_on_small_disk("--allowed-host-paths", place)
        self.deploy("/old", volumes={"data": 1}, **QUICK)
        (self.volumes("agent1")[0] / "rows").write_text("row")
        self.agora("app", "destroy", "/old", "--wait")
        eventually(lambda: self.volumes("agent1", ".retained"))
        self.deploy("/db", image=write_layout(place, Volumes={"/db": {}}),
                    cmd="exec sleep 600", **QUICK,
                    upgradeStrategy={"maximumOverCapacity": 0.5})
        task = self.await_task("/db")["id"]
        self.agora("exec", "/db", "--", "sh", "-c",
                   "head -c 3000000 /dev/zero >/db/rows")
        fill(disk, 85)
        for _ in range(2):
            self.await_collection()
        self.assertEqual(self.await_task("/db")["id"], task)
        self.deploy("/new", **QUICK)
        self.await_task("/new")

    def test_a_volume_without_its_data_is_critical(self):
        self.start(agents=1)
        self.deploy("/db", volumes={"data": 5}, **QUICK)
        shutil.rmtree(*self.volumes("agent1"))
        self.agora("app", "restart", "/db")
        [finding] = eventually(lambda: self.findings("volume-data"))
        self.assertIn("`agora volume restore /db`", finding)
        self.assertEqual(self.cluster.metric("master/volumes_awaiting_data"), 1)
        [listed] = self.cluster.get("/agora/reservations")["volumes"]
        self.assertIn("awaits its data", listed["state"])
        self.agora(*re.search("volume forget [^`]*", finding)[0].split())
        eventually(lambda: not self.findings("volume-data"))

    def start_with_image(self):
        """Returns an image with the VOLUMEs /db/data and /db/unused."""
        self.start(agents=0)
        place = self.cluster.directory / "image"
        place.mkdir()
        self.cluster.add_agent("agent1", "--allowed-host-paths", place)
        return write_layout(place, Volumes={"/db/data": {}, "/db/unused": {}})

    def test_data_in_an_uncovered_volume_of_the_image_is_reported(self):
        image = self.start_with_image()
        app = {"image": image, "cpus": 0.1, "mem": 32, **QUICK,
               "cmd": "cd /db; touch unused/lock; mkdir data/base; "
                      "echo row >data/base/1; exec sleep 600",
               "healthChecks": [{
                   "protocol": "COMMAND", "intervalSeconds": 1,
                   "delaySeconds": 0,
                   "command": {"value": "test -s /db/data/base/1"}}]}
        file = self.cluster.directory / "apps.json"
        file.write_text(json.dumps([
            {**app, "id": "/typo", "volumes": {"/db/date": 5}},
            {**app, "id": "/right", "volumes": {"/db/data": 5}},
            {**app, "id": "/cache", "discardVolumes": True}]))
        tool = self.spawn("app", "deploy", file, "--wait")
        said = tool.communicate(timeout=120)[0]
        self.assertEqual((tool.returncode, said.count("VOLUME")), (0, 1), said)
        warning = "writes to /db/data, a VOLUME"
        self.assertIn(f"/typo: it {warning}", said)
        self.assertIn(warning, self.explain("/typo"))
        for node in "agent1", "services":
            self.cluster.kill(node)
            self.cluster.start(node)
        [finding] = eventually(lambda: self.findings("image-volume"))
        self.assertIn(f"app /typo: it {warning}", finding)
