# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What all suites rely on: their isolation, and the reports of failures."""
import os
import pathlib
import subprocess
import tempfile
import unittest

from cluster import eventually

HERE = pathlib.Path(__file__).resolve().parent
ISOLATED = HERE / "isolated"
SPACES = "/proc/self/ns/net", "/proc/self/ns/mnt"


class HarnessTest(unittest.TestCase):
    def setUp(self):
        self.work = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))

    def call(self, *command, **variables):
        return subprocess.run(
            command, env={**os.environ, **variables}, cwd=self.work, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def shared_spaces(self, **variables):
        links = self.call(ISOLATED, "readlink", *SPACES, **variables).stdout
        return [os.readlink(space) == link
                for space, link in zip(SPACES, links.split(), strict=True)]

    def ctest(self, tests, **variables):
        (self.work / "CTestTestfile.cmake").write_text(tests)
        return self.call("ctest", "-j2", "--output-on-failure", **variables)

    def test_a_suite_has_its_own_namespaces(self):
        if self.call(ISOLATED, "--available").returncode:
            self.skipTest("no namespaces")
        self.assertEqual(self.shared_spaces(), [False, False])

    def test_without_namespaces_suites_take_turns_on_the_host(self):
        self.assertEqual(self.shared_spaces(TEST_NAMESPACES="off"), [True] * 2)
        done = self.ctest(f"""include("{HERE}/host_ports.cmake")
            add_test(a true)
            add_test(b true)
            set_tests_properties(a b PROPERTIES RESOURCE_GROUPS host_ports:1)
            """, TEST_NAMESPACES="off")
        self.assertRegex(done.stdout, "(?s)Start.*Passed.*Start.*Passed")

    def test_the_status_is_kept_and_the_time_logged(self):
        log = self.work / "cpu"
        done = self.call(ISOLATED, "sh", "-c", "exit 77", TEST_CPU_LOG=log)
        self.assertEqual(done.returncode, 77)
        self.assertRegex(log.read_text(), r"^([\d.,]+ ){3}\S+ sh -c exit 77\n$")

    def test_a_race_in_any_process_fails_the_suite(self):
        report = 'echo "SUMMARY: a race" >"${TSAN_OPTIONS##*log_path=}.1"'
        done = self.call(ISOLATED, "sh", "-c", report, TSAN_OPTIONS="")
        self.assertEqual(done.returncode, 1)
        self.assertEqual(done.stdout, "SUMMARY: a race\n")

    def test_failures_are_listed_with_their_assertions(self):
        (self.work / "log").write_text(self.ctest("""
            add_test(good echo "OSError: harmless")
            add_test(bad sh -c "echo AssertionError: odd && seq 99 && false")
            add_test(ugly sh -c "echo last words && false")
            """).stdout)
        listed = self.call(HERE / "list_failures", "log").stdout
        self.assertRegex(listed, r"bad .*\n +AssertionError: odd\n\S")
        self.assertRegex(listed, r"ugly .*\n +last words\n")
        self.assertRegex(listed, r"\nfailed: (bad ugly|ugly bad)\n$")

    def test_a_timeout_reports_what_was_last_seen(self):
        def agents():
            return 2
        with self.assertRaisesRegex(AssertionError, r"False; agents\(\) = 2"):
            eventually(lambda: agents() == 3, timeout=0)
        with self.assertRaisesRegex(AssertionError, "FileNotFoundError"):
            eventually((self.work / "missing").read_text, timeout=0)
