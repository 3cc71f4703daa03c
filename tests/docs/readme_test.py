# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Follows the README: the quickstart, a project, Ctrl-C and a second start.

A registry in the test's own network stands in for the public one.
"""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

import images
from cluster import BIN, eventually
from tutorial_images import ADDRESS, SETTINGS, own_registry
from tutorial_test import BLOCK, ROOT, has_own_network

DATA = "/var/lib/postgresql/data"
# The database serves its files, and the site passes requests on to it.
STAND_INS = {
    "postgres": f"echo $POSTGRES_PASSWORD >{DATA}/index.html; "
                f"exec httpd -f -p 5432 -h {DATA}",
    "adminer": "mkdir /tmp/cgi-bin; cd /tmp; printf '#!/bin/sh\\necho; "
               "wget -qO- db:5432/$QUERY_STRING' >cgi-bin/index.cgi; "
               "chmod +x cgi-bin/*; exec httpd -f -p 8080"}


class ReadmeTest(unittest.TestCase):
    def setUp(self):
        if os.geteuid() != 0 or not has_own_network():
            self.skipTest("this needs root, and a network of its own")
        self.folder = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.page = (ROOT / "README.md").read_text()
        self.project = self.folder / "shop"
        self.project.mkdir()
        example = re.search(r"(?s)```yaml\n(.*?)```", self.page)[1]
        (self.project / "compose.yaml").write_text(example)
        self.enterContext(own_registry(self.folder))
        for name, tag in re.findall(r'image: "(\w+):(\w+)"', example):
            layout = images.write_layout(self.folder / name,
                                         Cmd=["sh", "-c", STAND_INS[name]])
            images.copy(layout, f"docker://{ADDRESS}/library/{name}:{tag}")
        (self.folder / "registries.conf").write_text(SETTINGS)
        self.type(f"mount --bind {self.folder}/registries.conf "
                  "/etc/containers/registries.conf")

    def type(self, commands, check=True):
        done = subprocess.run(
            ["bash", "-ec", commands], cwd=self.project, text=True,
            capture_output=True, timeout=300,
            env={**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}",
                 "no_proxy": "*"})
        if check:
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    @contextlib.contextmanager
    def quickstart(self):
        log = self.folder / "quickstart.log"
        with log.open("w") as output, subprocess.Popen(
                [ROOT / "tools/quickstart"], stdout=output, stderr=output,
                env={**os.environ, "XDG_STATE_HOME": str(self.folder)},
                start_new_session=True,
                # A shell's background job would ignore Ctrl-C.
                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)
        ) as script:
            try:
                eventually(lambda: script.poll() is not None
                           or "runs until Ctrl-C" in log.read_text(), 600)
                self.assertIsNone(script.poll(), log.read_text())
                yield
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(script.pid, signal.SIGINT)

    def test_the_project_runs_and_its_data_outlives_the_quickstart(self):
        commands, _ = BLOCK.findall(self.page)[1]
        with self.quickstart():
            self.assertIn("sesame", self.type(commands))
            self.type(f"agora exec /shop/db -- sh -c 'echo paid >{DATA}/order'"
                      "; agora app scale /web 1 --wait")
        with self.quickstart():
            eventually(lambda: "paid" in self.type(
                "curl http://shop.localhost:8000/?order", check=False))
            self.assertRegex(self.type("agora app list"), r"/web .*\b1/1\b")
