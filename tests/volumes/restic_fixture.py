# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs `agora-fetch volume` as an agent without namespaces does."""
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from cluster import BIN

STORED = pathlib.Path(__file__).resolve().parents[1] / "compatibility/volumes"
PASSWORD = "correct horse"


def unpack_repository(directory, name="repository-1.tar.xz"):
    """Returns the stored repository's path. Its key is cheap to derive."""
    subprocess.run(["tar", "xf", STORED / name, "-C", directory], check=True)
    return pathlib.Path(directory) / "repository"


def restic(repository, *arguments):
    return subprocess.check_output(
        ["restic", "--no-cache", "--no-lock", "-r", repository, *arguments],
        text=True, env={**os.environ, "RESTIC_PASSWORD": PASSWORD})


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.files = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.path = unpack_repository(self.files)
        self.repository = {"url": str(self.path), "password": PASSWORD}
        self.volume = self.new_directory()
        (self.volume / "file").write_text("one")

    def new_directory(self):
        return pathlib.Path(tempfile.mkdtemp(dir=self.files))

    def spawn(self, kind, volume=None, secret=None, data_id=None, **work):
        files = self.new_directory() / "work"
        (files / "volumes").mkdir(parents=True)
        (files / "volumes/data").symlink_to(volume or self.volume)
        if data_id:
            (files / "identities").mkdir()
            (files / "identities/data").symlink_to(data_id)
        for name in ("data", "log"):
            os.mkfifo(files / name)
        work = {"type": kind, "app": "/app", "instance": "0", "lineage": "a",
                "volumes": [{"name": "data"}], **work}
        secret = {**self.repository, **(secret or {})}
        runner = self.enterContext(subprocess.Popen(
            [BIN / "agora-fetch", "volume"], cwd=files.parent, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env={"AGORA_VOLUME_WORK": json.dumps(work),
                 "AGORA_REPOSITORY": json.dumps(secret)}))
        self.addCleanup(runner.kill)
        runner.files = files
        return runner

    def finish(self, runner):
        output, log = runner.communicate(timeout=400)
        self.assertEqual(runner.returncode, 0, log)
        return output

    def work(self, kind, **options):
        return self.finish(self.spawn(kind, **options))

    def assertFails(self, text, kind, **options):
        runner = self.spawn(kind, **options)
        log = runner.communicate(timeout=400)[1]
        self.assertEqual(runner.returncode, 1, log)
        self.assertIn(text, log.splitlines()[-1])

    def backups(self, **options):
        return json.loads(self.work("LIST", **options)).get("backups", [])

    def restore(self, backup, **options):
        target = self.new_directory()
        self.work("RESTORE", volume=target, backup=backup["id"], **options)
        return target
