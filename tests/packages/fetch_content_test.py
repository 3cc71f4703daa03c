# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A framework that takes the last commit of this clone in by FetchContent."""
import pathlib
import subprocess
import tempfile
import unittest

from cluster import Cluster

HERE = pathlib.Path(__file__).resolve().parent


def output(*command):
    return subprocess.check_output(command, text=True, cwd=HERE).strip()


class FetchContent(unittest.TestCase):
    def test_a_framework_builds_and_runs(self):
        build = self.enterContext(tempfile.TemporaryDirectory())
        output("cmake", "-G", "Ninja", "-S", "fetch_content", "-B", build,
               f"-DAGORA_URL=file://{HERE.parents[1]}",
               f"-DAGORA_COMMIT={output('git', 'rev-parse', 'HEAD')}",
               "-DCMAKE_UNITY_BUILD=ON")
        subprocess.run(["ninja", "--quiet", "-C", build, "tally"], check=True)
        tally = f"{build}/tally"
        self.assertEqual(output(tally, "simulate"), "tally 1")
        with Cluster(resources="cpus:2;mem:512") as cluster:
            self.assertEqual(output(tally, "--master", cluster.master_list),
                             "tally 2")
