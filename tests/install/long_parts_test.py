# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Each part of tools/test-long may be the first command on a new machine."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "tools/test-long"
# tools/setup, and the scripts that begin with it.
INSTALLERS = ("setup", "test", "fuzz", "package")


class LongParts(unittest.TestCase):
    def test_each_part_installs_before_it_runs_anything_else(self):
        parts = re.findall(r"^#   (\S+)", SCRIPT.read_text(), re.MULTILINE)
        self.assertIn("machines", parts)
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        tools = root / "tools"
        tools.mkdir()
        script = shutil.copy(SCRIPT, tools)
        for name in ("bash", "dirname", "rm"):
            (tools / name).symlink_to(shutil.which(name))
        for name in INSTALLERS:
            (tools / name).write_text("#!/bin/sh\necho installs >&2; exit 1\n")
            (tools / name).chmod(0o755)
        for part in parts:
            with self.subTest(part):
                ended = subprocess.run([script, part], env={"PATH": tools},
                                       capture_output=True, text=True)
                self.assertEqual(set(ended.stderr.splitlines()), {"installs"})
