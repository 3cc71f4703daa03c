# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Volumes on mount and path disks, with real mounts.

`python3 disks_test.py FILE` writes an archive for tests/compatibility/disks.
"""
import contextlib
import ctypes
import json
import os
import pathlib
import re
import subprocess
import sys
import time
import unittest

from client import Scheduler, scalars, task
from cluster import Cluster, eventually, request
from deletion_test import POD, SMALL, WRITER, DeletionTest
from fixture import SLEEP

ARCHIVES = pathlib.Path(__file__).resolve().parents[1] / "compatibility/disks"
CLONE_NEWNS = 0x20000
MNT_DETACH = 2
# A disk's root is in the stored data, so it must be the same in every run.
MEDIA = pathlib.Path("/media")


def disk(kind, name, size):
    return {**scalars(disk=size)[0], "disk": {"source": {
        "type": kind.upper(), kind: {"root": f"{MEDIA}/{name}"}}}}


SHAPE = {
    "resources": json.dumps([
        *scalars(cpus=4, mem=4096, disk=100), disk("mount", "a", 20),
        disk("mount", "b", 30), disk("path", "p", 200)]),
    "agent_flags": ("--sandbox-disk-headroom", "0"), "secure": False}


def on_disk(**persistent):
    return {"cmd": WRITER, "backoffSeconds": 0.2, "backoffFactor": 1,
            "container": {"volumes": [{"containerPath": "data", "persistent": {
                "type": "mount", "size": 10, **persistent}}]}}


def run(*command):
    subprocess.run(command, check=True)


def mount(name):
    run("mount", "--bind", MEDIA / "devices" / name, MEDIA / name)


def unmount(name):
    run("umount", "--lazy", MEDIA / name)


@contextlib.contextmanager
def hanging(name):
    """Lays a FUSE file system over the disk, whose server never answers."""
    with open("/dev/fuse", "r+b", buffering=0) as server:
        options = f"fd={server.fileno()},rootmode=40000,user_id=0,group_id=0"
        libc = ctypes.CDLL(None)
        assert libc.mount(b"hanging", bytes(MEDIA / name), b"fuse", 0,
                          f"{options},allow_other".encode()) == 0
        try:
            yield
        finally:
            libc.umount2(bytes(MEDIA / name), MNT_DETACH)


def setUpModule():
    if not MEDIA.is_dir() or ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        raise unittest.SkipTest("disks need root and a mount namespace")
    run("mount", "--make-rprivate", "/")


class Disks(DeletionTest):
    def setUp(self):
        run("mount", "-t", "tmpfs", "tmpfs", MEDIA)
        self.addCleanup(unmount, "")
        for name in "abp":
            (MEDIA / name).mkdir()
            (MEDIA / "devices" / name).mkdir(parents=True)
            mount(name)

    def logs(self, roles="[!.]*"):
        """Each begins with the name of its disk."""
        return sorted(
            " ".join([log.parts[3], *log.read_text().split()]) for log
            in MEDIA.glob(f"devices/*/agora-volumes/*/{roles}/*/log"))

    def await_explanation(self, app, text):
        eventually(lambda: text in self.tool("explain", "app", app).stdout)

    def await_unusable(self, count):
        eventually(
            lambda: self.cluster.metric("master/slaves_active") == 1
            and self.cluster.metric("master/unusable_disks") == count)

    def deploy_and_delete(self):
        """Leaves retained data on the disk that is not the best fit."""
        self.start(**SHAPE)
        self.await_unusable(0)
        self.deploy("/first", **on_disk())
        self.deploy("/my.db", **on_disk())
        self.app("deploy", "--wait", self.file({
            **POD, "id": "/pod", "volumes": [{"name": "v", "persistent": {
                "type": "path", "size": 150,
                "constraints": [["path", "LIKE", ".*/p"]]}}]}))
        self.await_logs(["a start", "b start", "p start"])
        for app in "/first", "/my.db":
            self.app("destroy", app, "--wait")
        self.await_logs(["p start"], ["a start", "b start"])

    def test_data_returns_to_its_app_and_reaches_no_other(self):
        foreign = MEDIA / "a/foreign"
        foreign.write_text("kept")
        self.deploy_and_delete()
        self.assertRegex(self.app("deleted"), "/my.db .* 30 MiB")
        self.app("restore", "/my.db", "--wait")
        self.deploy("/next", **{**on_disk(maxSize=25), "cmd": (
            f"echo next $(find data/ {MEDIA}/?/agora-volumes -mindepth 1)"
            f" >seen; cp seen data/log; {SLEEP}")})
        self.await_logs(["a next", "b start start", "p start"], ["a start"])
        self.assertEqual(foreign.read_text(), "kept")
        self.assertRegex(self.cluster.agora("volumes"),
                         "30 MiB .* MOUNT:/media/b")
        site = self.cluster.directory / "site"
        self.cluster.agora("export", "--out", site)
        self.assertIn("[path, LIKE,", (site / "pods/pod.yaml").read_text())
        versions = self.app_json("versions", "/next")
        self.cluster.agora("apply", site, "--wait")
        self.assertEqual(self.app_json("versions", "/next"), versions)
        self.deploy("/sandbox", wait=False, disk=120)
        self.await_explanation("/sandbox", "disk: needs 120, offered 90")
        for key, bad in (("type", {"type": "raw"}), ("maxSize", {"maxSize": 9}),
                         ("constraints", {"constraints": [["path", "UNIQUE"]]}),
                         ("constraints", {"constraints": ["path"]})):
            answer = request(self.services, "/v2/apps", json.dumps(
                {"id": "/bad", **SMALL, **on_disk(**bad)}),
                {"Content-Type": "application/json"})
            self.assertEqual(answer.status, 422)
            self.assertIn(f"/persistent/{key}", answer.data.decode())

    def test_nothing_starts_on_a_disk_that_is_not_mounted(self):
        unmount("b")
        self.start(**SHAPE)
        self.deploy("/db", wait=False,
                    **on_disk(constraints=[["path", "UNLIKE", ".*/a"]]))
        self.await_explanation("/db", "nothing is mounted at /media/b")
        mount("b")
        self.await_logs(["b start"])
        self.app("scale", "/db", "0", "--wait", "--force")
        unmount("b")
        self.app("scale", "/db", "1")
        self.await_explanation("/db", "is missing; mount the disk")
        self.restart("master1", "agent1")
        eventually(lambda: "mount the disk" in self.tool("volumes").stdout)
        self.assertEqual(os.listdir(MEDIA / "b"), [])
        mount("b")
        self.await_logs(["b start start"])

    def volumes_seen_by(self, app, name):
        [one] = eventually(lambda: self.tasks(app))
        return self.cluster.agora(
            "exec", one["id"], "--", "ls", f"{MEDIA}/{name}/agora-volumes")

    def test_a_path_disk_awaits_its_mount_and_is_hidden_from_older_tasks(self):
        units = MEDIA / "etc/systemd/system"
        units.mkdir(parents=True)
        (units / "media-q.mount").write_text("[Mount]\nWhere=/media/q\n")
        (MEDIA / "etc/fstab").write_text(
            "#old /media xfs\n/dev/p\t/media/p/ xfs nofail 0 0\n")
        run("mount", "-t", "overlay", "overlay", "/etc",
            "-o", f"lowerdir={MEDIA}/etc:/etc")
        self.addCleanup(run, "umount", "--lazy", "/etc")
        (MEDIA / "q/below").mkdir(parents=True)
        unmount("p")
        run("mount", "--make-shared", MEDIA)
        self.start(**{**SHAPE, "resources": "cpus:4;mem:4096;disk:100;"
                      "disk[PATH:/media/p]:20;disk[PATH:/media/q/below]:20"})
        self.deploy("/early", minReadySeconds=0)
        self.deploy("/db", wait=False, **on_disk(type="path"))
        for name in "pq":
            self.await_explanation("/db", f"is mounted at /media/{name};")
        self.assertEqual(os.listdir(MEDIA / "p"), [])
        mount("p")
        self.await_logs(["p start"])
        self.assertEqual(self.volumes_seen_by("/early", "p"), "")

    def test_a_hanging_disk_holds_up_only_its_own_volumes(self):
        if not os.path.exists("/dev/fuse"):
            self.skipTest("it needs FUSE")
        run("mount", "--make-rshared", MEDIA)
        self.start(**SHAPE)
        self.await_unusable(0)
        self.deploy("/db", wait=False, **on_disk(type="path"))
        self.await_logs(["p start"])
        self.app("scale", "/db", "0", "--wait", "--force")
        with hanging("p"):
            self.restart("agent1")
            self.app("scale", "/db", "1")
            self.deploy("/plain", minReadySeconds=0)
            self.deploy("/other", wait=False, **on_disk())
            self.await_logs(["a start", "p start"])
            self.await_explanation(
                "/db", "cannot start: the disk /media/p does not respond")
            self.await_unusable(1)
            self.app("destroy", "/other", "--wait", "--force")
        self.await_logs(["p start start"], ["a start"])
        self.assertEqual(self.volumes_seen_by("/plain", "p"), "")

    def test_a_destroy_waits_for_its_disk(self):
        self.cluster = cluster = self.enterContext(Cluster(**SHAPE))
        self.await_unusable(0)
        agent = cluster.get("/slaves")["slaves"][0]["id"]
        reserve = "reserve", agent, "--role", "db"
        self.assert_fails("whole", *reserve, "disk[MOUNT:/media/a]:5")
        cluster.agora(*reserve, "disk[MOUNT:/media/a]:20;disk[PATH:/media/p]:9")
        create = "volume", "create", agent, "--role", "db", "--disk"
        self.assert_fails("divided", *create, "/media/a", "v", "--size", "5")
        cluster.agora(*create, "/media/a", "v")
        cluster.agora(*create, "/media/p", "w", "--size", "5")
        cluster.agora("volume", "resize", agent, "w", "--size", "8")
        cluster.agora("volume", "destroy", agent, "w")
        scheduler = Scheduler(cluster.http["master1"], role="db")
        self.addCleanup(scheduler.close)
        offer = scheduler.offer()
        [volume] = [one for one in offer["resources"]
                    if "persistence" in one.get("disk", {})]
        scheduler.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [
            task(offer, "t", "echo secret >data/log",
                 resources=[*scalars(cpus=1, mem=32), volume])]}})
        scheduler.status("t", "TASK_FINISHED")
        unmount("a")
        self.restart("agent1")
        eventually(lambda: "mount the disk" in cluster.agora("volumes"))
        cluster.agora("volume", "destroy", agent, "v")
        eventually(lambda: "volume not removed" in cluster.log("agent1"))
        self.assert_fails("yet to remove", *create, "/media/a", "v")
        self.await_logs(["a secret"])
        mount("a")
        eventually(lambda: not self.logs("*"))
        cluster.agora("unreserve", agent, "--role", "db", "all")
        self.await_no_reservations()

    def write_archive(self, file):
        self.deploy_and_delete()
        self.app("scale", "/pod", "0", "--wait")
        for node in "services", "master1", "agent1":
            self.cluster.kill(node)
        run("tar", "--create", "--xz", "--sparse", "--numeric-owner",
            "--exclude", "port", "--exclude", "LOG*", "--file", file,
            "--directory", self.cluster.directory, "master1", "agent1",
            "--directory", MEDIA, "devices")

    def test_stored_volumes_are_found_on_their_disks(self):
        cluster = Cluster(**SHAPE)
        archive = ARCHIVES / "disks-1.tar.xz"
        run("tar", "-xf", archive, "-C", cluster.directory, "master1", "agent1")
        run("tar", "-xf", archive, "-C", MEDIA, "devices")
        # Their retention has ended long ago.
        now = str(int(time.time()))
        for kept in list(MEDIA.glob("devices/*/*/*/.retained.*/*")):
            kept.rename(kept.with_name(re.sub(r"\d+", now, kept.name, count=1)))
        self.cluster = self.enterContext(cluster)
        self.services = cluster.start_services()
        self.app("scale", "/pod", "1")
        self.app("restore", "/my.db")
        self.await_logs(["b start start", "p start start"], ["a start"])


if __name__ == "__main__":
    setUpModule()
    test = Disks()
    try:
        test.setUp()
        test.write_archive(sys.argv[1])
    finally:
        test.doCleanups()
