# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A folder of programs that a test replaces, as a package manager would."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest.mock

from cluster import BIN as CURRENT

PROGRAMS = "agora", "agorad", "agora-shim", "agora-fetch"
RELEASE = int(re.match(r"agorad 0\.(\d+)\.", subprocess.check_output(
    [CURRENT / "agorad", "--version"], text=True))[1])


class Installation:
    """The clusters of `test` run the programs that were installed last."""

    def __init__(self, test):
        self.folder = pathlib.Path(test.enterContext(
            tempfile.TemporaryDirectory(prefix="agora-programs-")))
        self.folder.chmod(0o755)
        test.enterContext(unittest.mock.patch("cluster.BIN", self.folder))

    def install(self, programs=CURRENT, renamed=(), names=PROGRAMS):
        """`renamed` has pairs of texts to replace in the programs."""
        for name in names:
            if not (programs / name).exists():
                continue
            content = (programs / name).read_bytes()
            for old, new in renamed:
                content = content.replace(old.encode(), new.encode())
            # A running program cannot be written to.
            (self.folder / name).unlink(missing_ok=True)
            (self.folder / name).write_bytes(content)
            shutil.copymode(programs / name, self.folder / name)

    def install_as(self, release):
        """Today's programs, which claim to be of release 0.`release`."""
        self.install(renamed=[(f" 0.{RELEASE}.", f" 0.{release}.")])
        assert f" 0.{release}." in subprocess.check_output(
            [self.folder / "agorad", "--version"], text=True)
