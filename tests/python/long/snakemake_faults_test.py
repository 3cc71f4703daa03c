# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Snakemake through faults, for a tenant, and by its own suite for plugins."""
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from snakemake.common import tests as suite

import agora
from cluster import BIN, eventually
from fault_fixture import FaultsTest
from python_fixture import ClusterTest, running_cluster
from snakemake_executor_plugin_agora import ExecutorSettings
from snakemake_fixture import outcome, snakemake

PRIMES = """
rule total:
    input: expand("primes/{part}", part=range(6))
    output: "total"
    shell: "cat {input} | sha256sum >{output}"
rule primes:
    output: "primes/{part}"
    shell:
        "echo begun >>{output}; echo >>starts; "
        "until [ -e gate ]; do sleep 0.1; done; "
        "seq {wildcards.part}0000 {wildcards.part}9999 | factor "
        "| awk 'NF == 2' >>{output}"
"""
STUCK = """
rule all:
    input: "huge", "slow"
rule huge:
    output: "huge"
    resources: mem="900GB"
    shell: "true"
rule slow:
    output: "slow"
    shell: "sleep 600"
"""
CHAIN = """
rule second:
    input: "first", [f"empty{i}" for i in range(20)]
    output: "second"
    shell: "cat {input} >{output}; pwd >>{output}"
rule first:
    output: "first", [f"empty{i}" for i in range(20)]
    shell: "touch {output}; echo $WORD >{output[0]}"
"""


class SnakemakeFaultsTest(FaultsTest):
    def test_the_result_is_the_local_one(self):
        local, remote = (self.cluster.directory / name for name in "lr")
        local.mkdir()
        (local / "gate").touch()
        code, output = outcome(local, PRIMES, executor="local")
        self.assertEqual(code, 0, output)
        with snakemake(remote, PRIMES, "--agora-definition",
                       "atMostOnce: false") as process:
            starts = remote / "starts"
            eventually(lambda: len(starts.read_text()) == 6, 200)
            self.kill_agent()
            self.kill_leader()
            # Runs end while Snakemake has no stream, so it misses their events.
            process.send_signal(signal.SIGSTOP)
            self.kill_scheduler()
            (remote / "gate").touch()
            client = agora.Client()
            eventually(lambda: not [*client.runs(active=True)], 200)
            process.send_signal(signal.SIGCONT)
            output = process.communicate(timeout=200)[0]
        self.assertEqual(process.returncode, 0, output)
        self.assertEqual(len(starts.read_text()), 8)
        self.assertEqual((remote / "total").read_text(),
                         (local / "total").read_text())
        self.assertEqual([*client.jobs()], [])


class PluginSuite(suite.TestWorkflowsLocalStorageBase):
    def get_executor(self):
        return "agora"

    def get_executor_settings(self):
        return ExecutorSettings()


class SnakemakeTest(ClusterTest):
    def setUp(self):
        self.work = pathlib.Path(tempfile.mkdtemp(dir=self.cluster.directory))

    def test_snakemakes_own_suite_passes(self):
        cases = [name for name in dir(PluginSuite) if name.startswith("test_")]
        self.assertGreaterEqual(len(cases), 2)
        for name in cases:
            with self.subTest(name):
                getattr(PluginSuite(), name)(self.work)

    def test_a_wait_is_explained_and_an_interrupt_kills_the_jobs(self):
        with snakemake(self.work, STUCK) as process:
            self.assertTrue(any("has not started" in line
                                for line in process.stdout))
            eventually(lambda: self.client.tasks(state="active"))
            process.send_signal(signal.SIGINT)
            self.assertIn("mem", process.stdout.read())
        eventually(lambda: not self.client.tasks(state="active"))
        eventually(lambda: not [*self.client.jobs()])

    def test_without_a_shared_file_system_jobs_work_in_their_sandboxes(self):
        store = self.work / "store"
        code, output = outcome(
            self.work / "flow", CHAIN, "--shared-fs-usage", "none",
            "--default-storage-provider", "fs", "--default-storage-prefix",
            store, "--default-resources", "disk_mb=100", "--agora-definition",
            json.dumps({"env": {"PATH": os.environ["PATH"], "WORD": "w"}}))
        self.assertEqual(code, 0, output)
        self.assertRegex((store / "second").read_text(), "w\n.*/agent1/")


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class SnakemakeTenantTest(unittest.TestCase):
    def test_a_tenant_mounts_its_directory_and_names_its_secrets(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        # Snakemake and the tasks have different users here.
        work.chmod(0o777)
        volumes = {str(work): "RW", sys.prefix: "RO"}
        paths = ",".join(volumes)
        cluster = self.enterContext(running_cluster(
            "alpha", agent_flags=["--allowed-host-paths", paths]))
        cluster.agora("policy", "set", "alpha", "--users", "nobody",
                      "--host-paths", paths)
        subprocess.run([BIN / "agora", "--tenant", "alpha", "secret", "set",
                        "word"], input=b"hidden", check=True)
        self.addCleanup(os.umask, os.umask(0))
        self.enterContext(mock.patch.dict(os.environ, WORD="hidden"))
        code, output = outcome(work, CHAIN, "--envvars", "WORD")
        self.assertIn("would store WORD unencrypted", output)
        code, output = outcome(
            work, CHAIN, "--envvars", "WORD", "--agora-definition", json.dumps({
                "env": {"WORD": {"secret": "word"}},
                "container": {"volumes": [
                    {"hostPath": path, "containerPath": path, "mode": mode}
                    for path, mode in volumes.items()]}}))
        self.assertEqual(code, 0, output)
        self.assertEqual((work / "second").read_text(), f"hidden\n{work}\n")
