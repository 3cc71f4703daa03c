# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""How scheduler actors and executors fail, and the messages between them."""
import os
import pathlib
import subprocess
import unittest

from cluster import BIN, Cluster

PROGRAMS = BIN.parent / "tests"
FAILING = PROGRAMS / "failing_framework"
REASONS = {"throws": "exception: the ledger is torn",
           "throws-at-start": "exception: the ledger is torn",
           "fails": "io_failed: the ledger is torn"}


class ExecutorsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = cls.enterClassContext(Cluster(secure=False))

    def run_scheduler(
        self, *words: str | pathlib.Path
    ) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            words, capture_output=True, text=True, timeout=120, check=False,
            cwd=self.cluster.directory,
            env={**os.environ, "AGORA_MASTER": self.cluster.master_list})

    def run_executor(
            self, how: str) -> tuple[subprocess.CompletedProcess[str], str]:
        """Returns its scheduler's run, and its own standard error."""
        errors = self.cluster.directory / how
        done = self.run_scheduler(FAILING, "scheduler", "works",
                                  f"exec {FAILING} executor {how} 2>{errors}")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done, errors.read_text()

    def test_a_scheduler_ends_with_its_reason(self) -> None:
        for how, reason in REASONS.items():
            with self.subTest(how):
                done = self.run_scheduler(FAILING, "scheduler", how, "true")
                self.assertEqual((done.returncode, done.stdout), (1, ""))
                self.assertEqual(done.stderr.splitlines()[-1],
                                 f"error: {reason}")

    def test_an_executor_ends_with_its_reason(self) -> None:
        for how, reason in REASONS.items():
            with self.subTest(how):
                done, errors = self.run_executor(how)
                self.assertEqual(done.stdout, f"wait status {1 << 8}\n")
                self.assertIn(reason, errors.splitlines()[-1])

    def test_an_executor_that_quits_exits_with_0(self) -> None:
        done, _ = self.run_executor("quits")
        self.assertEqual(done.stdout, "wait status 0\n")

    def test_a_message_arrives_or_is_refused(self) -> None:
        done, errors = self.run_executor("works")
        self.assertEqual(done.stdout, "echo of 1048576\n")
        for side in done.stderr, errors:
            self.assertIn("answer: too_large: MESSAGE has 1048577 bytes of "
                          "data; the limit is 1048576", side)

    def test_the_example_gets_its_answer(self) -> None:
        (self.cluster.directory / "shout-executor").symlink_to(
            PROGRAMS / "documented_shout_executor")
        done = self.run_scheduler(PROGRAMS / "documented_asking_framework")
        self.assertEqual((done.returncode, done.stdout),
                         (0, "ANYBODY THERE?\n"), done.stderr)
