# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Types the commands of docs/tutorial.md into one shell, and checks each block.

The lines of a `text` block must appear, in order, in the output of the `sh`
block before it. A command may fail only if its comment says "exits with N".

The tutorial runs images, so this needs root, and the network that
tests/support/isolated gives it. A registry there stands in for the public one.
"""
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import time
import unittest

import tutorial_images
from cluster import BIN, eventually

ROOT = pathlib.Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"```sh\n(.*?)```\n(?:\n```text\n(.*?)```)?", re.DOTALL)
# A reader takes some seconds between two blocks, in which the cluster settles.
# In place of that, a block that only reads is repeated until it is right.
READ = re.compile(r"curl (?!.*POST)|agora (status|logs|explain|history|doctor"
                  r"|project releases|app list)\b")


def first_missing_line(shown, output):
    """Runs of spaces count as one, and `…` matches any text."""
    lines = iter(" ".join(line.split()) for line in output.splitlines())
    for line in shown.splitlines():
        pattern = ".+".join(map(re.escape, " ".join(line.split()).split("…")))
        if not any(re.fullmatch(pattern, one) for one in lines):
            return line
    return None


def has_own_network():
    return [name for _, name in socket.if_nameindex()] == ["lo"]


class TutorialTest(unittest.TestCase):
    def setUp(self):
        if os.geteuid() != 0 or not has_own_network():
            self.skipTest("this needs root, and a network of its own")
        self.directory = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        (self.directory / "tmp").mkdir()
        settings = self.enterContext(tutorial_images.served(self.directory))
        self.page = (ROOT / "docs/tutorial.md").read_text()
        for documented, actual in {
                "$PWD/build/release/bin": str(BIN),
                " --work-dir": " --end-with-parent $$ --work-dir"}.items():
            self.assertIn(documented, self.page)
            self.page = self.page.replace(documented, actual)
        # After `su`, the PATH lacks /usr/sbin, where HAProxy is.
        self.shell = self.enterContext(subprocess.Popen(
            ["unshare", "--mount", "bash"], cwd=ROOT, stdin=subprocess.PIPE,
            text=True, env={
                **os.environ, "http_proxy": "http://127.0.0.1:0",
                "no_proxy": tutorial_images.REGISTRY_HOST,
                "PATH": "/usr/bin:/bin",
                "TMPDIR": str(self.directory / "tmp")}))
        self.type(f"mount --bind {settings} /etc/containers/registries.conf")
        self.type("trap 'kill $(jobs -p) 2>/dev/null || :; wait' EXIT\n"
                  "trap 'echo \"exits with $?\"' ERR")

    def type(self, text):
        print(text, file=self.shell.stdin, flush=True)

    def output_of(self, commands):
        done, output = self.directory / "done", self.directory / "output"
        for old in done, output:
            old.unlink(missing_ok=True)
        self.type(f"{{\n{commands}}} </dev/null >{output} 2>&1; : >{done}")
        try:
            eventually(done.exists, timeout=120)
        except AssertionError:
            self.fail(f"no end of\n{commands}after\n{output.read_text()}")
        return output.read_text()

    def mistake_in(self, commands, shown):
        output = self.output_of(commands)
        failures = re.compile(r"exits with \d+$", re.MULTILINE)
        if failures.findall(output) != failures.findall(commands):
            return f"wrong exit status of\n{commands}in\n{output}"
        if line := first_missing_line(shown, output):
            return f"no line like\n{line}\nfrom\n{commands}in\n{output}"
        return None

    def test_commands_print_what_the_tutorial_shows(self):
        blocks = BLOCK.findall(self.page)
        self.assertEqual(sum(bool(shown) for _, shown in blocks),
                         self.page.count("```text"))
        for commands, shown in blocks:
            only_reads = all(map(READ.match, commands.splitlines()))
            deadline = time.monotonic() + (60 if only_reads else 0)
            while mistake := self.mistake_in(commands, shown):
                if time.monotonic() >= deadline:
                    self.fail(mistake)
        self.assertEqual(self.output_of("jobs -rp\n"), "")
        self.assertEqual(list((self.directory / "tmp").iterdir()), [])
