# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The package installs from its path and from a git URL, without a network."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from agora._release import VERSION

SOURCE = pathlib.Path(__file__).resolve().parents[3] / "tools/python"


class InstallTest(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(SOURCE, self.top / "tools/python")

    def call(self, *words):
        return subprocess.check_output(
            words, cwd=self.top, text=True,
            env={**os.environ, "PYTHONPATH": str(self.top / "site")})

    def check_install(self, source):
        pip = [sys.executable, "-m", "pip", "install", "--no-index",
               "--no-build-isolation", source]
        # The pinned environment must satisfy what the package requires.
        self.call(*pip, "--dry-run")
        self.call(*pip, "--no-deps", "--target", "site")
        self.assertTrue((self.top / "site/agora/py.typed").exists())
        self.assertTrue(
            (self.top / f"site/agora_cluster-{VERSION}.dist-info").exists())
        self.call(sys.executable, "-c", "import agora, sys; agora.Executor; "
                  "assert 'distributed' not in sys.modules; agora.dask.Cluster")
        self.assertIn("--agora-definition",
                      self.call(sys.executable, "-m", "snakemake", "--help"))

    def test_from_its_path(self):
        self.check_install("./tools/python[dask,snakemake]")

    def test_from_a_git_url(self):
        self.call("git", "init", "--quiet")
        self.call("git", "add", ".")
        self.call("git", "-c", "user.name=test", "-c", "user.email=t@localhost",
                  "commit", "--message", "test")
        self.check_install("agora-cluster[dask] @ git+file://localhost"
                           f"{self.top}#subdirectory=tools/python")
