# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A backup is judged by its pipes, its size and a trial restore."""
import json
import pathlib
import re
import subprocess

import volume_work_test
from backup_jobs_test import DUMP
from cluster import BIN, eventually
from data_fixture import DataTest
from images import entry, write_layout
from restic_fixture import PASSWORD


class SizeTest(DataTest):
    def test_a_bad_dump_displaces_no_good_one(self):
        large = "row\n" * 1000
        self.install({**DUMP, "keep": 1})
        self.back_up(large)
        self.install({**DUMP, "keep": 1, "command": "cat missing | gzip"})
        self.assertIn("missing", self.refused("volume", "backup", "/db"))
        self.install({**DUMP, "keep": 1})
        for text in "few", "fewer":
            self.rows().write_text(text)
            self.assertIn("--accept", self.refused("volume", "backup", "/db"))
            self.assertEqual(self.stored("/dump"), [large, text])
        self.assertRegex(self.agora("volume", "backups", "/db"),
                         r" 5 B .* far smaller")
        self.assertIn("--backup", self.refused("volume", "restore", "/db"))
        self.back_up("right", "--accept")
        self.back_up("still")
        self.assertEqual(self.stored("/dump"), ["still"])

    def test_a_pipe_that_no_shell_can_check_gives_no_backup(self):
        if subprocess.run(["dash", "-c", "set -o pipefail"],
                          capture_output=True).returncode == 0:
            self.skipTest("this dash has pipefail")
        libraries = re.findall(r"/\S+", subprocess.check_output(
            ["ldd", "/bin/dash"], text=True))
        files = {"/bin/sh": "/bin/dash", **dict(zip(libraries, libraries))}
        self.install(
            {**DUMP, "command": "{ echo half; false; } | cat"},
            image=write_layout(self.place / "image", [
                entry(name[1:], pathlib.Path(source).read_bytes())
                for name, source in files.items()]))
        self.assertIn("pipefail", self.refused("volume", "backup", "/db"))
        self.assertEqual(self.stored("/dump"), [])

    def test_an_empty_backup_is_reported_until_it_is_accepted(self):
        self.install({"keep": 1})
        self.assertIn("empty", self.refused("volume", "backup", "/db"))
        for flags in ["--accept"], [], []:
            self.agora("volume", "backup", "/db", *flags)


class TrialTest(DataTest):
    # The copy has the data, and nothing else of the real app.
    CHECK = ("grep good /data/rows && echo spoilt >/data/rows && "
             "[ $(grep -c : /proc/net/dev) = $(grep -cE 'lo:|tunl0|sit0' "
             "/proc/net/dev) ] && [ ! -e /host/password ] && "
             '[ -z "$AGORA_REPOSITORY" ] && [ "$WORD" = hello ]')

    def check(self, **backup):
        def inside(command):
            return self.agora("exec", "/db", "--", "sh", "-c", command)

        subprocess.run(
            [BIN / "agora", "--master", self.cluster.master_list, "secret",
             "set", "word"], input=b"hello", check=True,
            env=self.cluster.environment)
        self.install(
            {**backup, "keep": 1,
             "verify": {"command": self.CHECK, "waitSeconds": 0}},
            image=write_layout(self.place / "image"),
            env={"WORD": {"secret": "word"}}, volumes=None,
            container={"volumes": [
                {"containerPath": "data", "persistent": {"size": 10}},
                {"containerPath": "/data", "hostPath": "data"},
                {"containerPath": "/host", "hostPath": str(self.place),
                 "mode": "RO"}]})
        task = self.await_task("/db")
        inside("echo good >/data/rows")
        self.agora("volume", "backup", "/db")
        inside("echo bad >/data/rows")
        self.agora("volume", "verify", "/db")
        self.agora("volume", "backup", "/db")
        self.assertIn("has failed its trial",
                      self.refused("volume", "verify", "/db"))
        self.assertEqual([one["has_passed"] for one in json.loads(self.agora(
            "volume", "backups", "/db", "-o", "json"))["backups"]],
            [True, False])
        self.assertIn("has failed its last trial",
                      self.refused("volume", "restore", "/db"))
        self.assertEqual(inside("cat /data/rows"), "bad\n")
        self.assertEqual(self.await_task("/db")["id"], task["id"])
        eventually(lambda: len(self.volumes("agent1")) == 1)
        eventually(lambda: len(self.cluster.get("/containers", "agent1")) == 1)

    def test_files(self):
        self.check()

    def test_a_dump(self):
        self.check(command="cat /data/rows", restore="cat >>/data/rows")

    def try_backup(self, path: str) -> dict:
        """The keys of an app whose trial needs its rows at this path."""
        return {"image": write_layout(self.place / "image"), "backup": {
            "verify": {"command": f"grep good {path}/rows", "waitSeconds": 0}}}

    def test_a_volume_that_was_added_since_stays_empty(self) -> None:
        keys = self.try_backup("/data")
        self.install(**keys, volumes={"/data": 10})
        self.agora("exec", "/db", "--", "sh", "-c", "echo good >/data/rows")
        self.agora("volume", "backup", "/db")
        self.install(**keys, volumes={"/data": 10, "/more": 10})
        eventually(lambda: "more" in self.agora(
            "job", "show", "/db/_verify", "-o", "json"))
        self.agora("volume", "verify", "/db")

    def test_a_shared_volume_may_have_a_new_path(self) -> None:
        def mount_at(path: str) -> None:
            self.install(**self.try_backup(path), volumes=None, container={
                "volumes": [{"shared": "/data", "containerPath": path}]})

        site = self.place / "site.json"
        site.write_text(json.dumps({"kind": "volume", "id": "/data"}))
        self.agora("apply", site)
        mount_at("/first")
        self.agora("exec", "/db", "--", "sh", "-c", "echo good >/first/rows")
        self.agora("volume", "backup", "/db")
        mount_at("/second")
        self.agora("volume", "verify", "/db")


class TenantTrialTest(volume_work_test.TenantFixture):
    tenants = {"alpha": ()}

    def test_the_copy_has_the_user_namespace_and_owners_of_its_app(self):
        self.as_tenant("alpha", "repository", "add", "offsite", self.path,
                       "--password-file", "-", stdin=PASSWORD)
        check = ("[ $(id -un) = web ] && [ $(wc -l </data/file) = 2 ] && "
                 "! grep 4294967295 /proc/self/uid_map")
        for form in {}, {"command": "cat /data/file",
                         "restore": "cat >>/data/file"}:
            self.deploy("alpha", {**self.app, "backup": {
                "to": "offsite", **form,
                "verify": {"command": check, "waitSeconds": 20}}})
            self.await_file("start\n")
            self.as_tenant("alpha", "volume", "backup", "/db")
            self.as_tenant("alpha", "volume", "verify", "/db")
