# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A command that ends without its goal says so, and does not exit with 0."""
import json
import shutil

from cluster import BIN, eventually
from tool_fixture import SLEEPER, ToolTest


class Drains(ToolTest):
    def begin_drain(self, *flags):
        """It waits for a task that may finish."""
        self.start()
        self.begin("run", "--", "sleep", "600")
        eventually(lambda: self.cluster.metric("master/tasks_running"))
        drain = self.begin("drain", "S0", "--wait", *flags)
        self.assertEqual(drain.stderr.readline(), "tasks left: 1\n")
        return drain

    def test_the_agent_is_written_off(self):
        drain = self.begin_drain()
        self.agora("gone", "S0", "--force")
        self.assertEnds(drain, 1, "marked gone during the drain")

    def test_another_drain_replaces_it(self):
        drain = self.begin_drain("--mark-gone", "--wait-timeout=60s")
        self.agora("drain", "S0")
        self.assertEnds(drain, 1, "has replaced this one")

    def test_it_times_out_or_is_cancelled(self):
        drain = self.begin_drain()
        self.assertFails("not drained yet",
                         "drain", "S0", "--wait", "--wait-timeout=1ms")
        self.agora("reactivate", "S0")
        self.assertEnds(drain, 1, "was cancelled")

    def test_a_task_that_is_slow_to_stop_is_waited_for(self):
        self.start()
        run = self.begin("run", "--", "sh", "-c",
                         "trap 'sleep 1; exit 0' TERM; echo up; sleep 600&wait")
        self.assertEqual(run.stdout.readline(), "up\n")
        self.agora("drain", "S0", "--deadline=1ms", "--wait")
        self.assertEqual(self.cluster.metric("master/tasks_killed"), 1)
        # The command has exited with 0, but has not done its work.
        self.assertEnds(run, 143)

    def test_a_batch_without_retries_repeats_a_drained_job(self):
        self.start()
        for number, flags in enumerate(([], ["--durable"])):
            with self.subTest(flags=flags):
                mark = self.cluster.directory / f"started{number}"
                jobs = self.cluster.directory / "jobs"
                jobs.write_text(
                    f"[ -e {mark} ] || {{ touch {mark}; exec sleep 600; }}\n")
                batch = self.begin("batch", *flags, jobs)
                eventually(mark.exists)
                self.agora("drain", "S0", "--deadline=1ms", "--wait")
                self.agora("reactivate", "S0")
                self.assertEnds(batch, 0, "1 of 1 jobs finished")


class Rotations(ToolTest):
    def begin_rotation(self, *flags):
        """It waits for a master that is stopped."""
        self.cluster.stop("master3")
        rotation = self.begin("security", "rotate", "--wait", *flags)
        self.assertIn("distribute", rotation.stderr.readline())
        return rotation

    def setUp(self):
        self.start(secure=True, masters=3, agents=0)
        # The first administrator's token ends with the key.
        self.cluster.token = self.agora(
            "token", "create", "--level=admin").strip()
        self.cluster.environment["AGORA_TOKEN"] = self.cluster.token

    def test_another_command_halts_it(self):
        rotation = self.begin_rotation()
        self.agora("security", "rotate", "--prepare")
        self.cluster.start("master3")
        self.assertEnds(rotation, 1, "the key is not replaced")

    def test_the_new_ca_cannot_be_saved(self):
        copy = self.cluster.directory / "copy.pem"
        shutil.copy(self.cluster.ca_file, copy)
        rotation = self.begin_rotation("--prepare", "--ca-file", copy)
        copy.unlink()
        self.cluster.start("master3")
        self.assertEnds(rotation, 1, "this client keeps the old CA")

    def test_a_misspelt_node_gets_a_warning(self):
        self.assertEnds(self.begin("node", "revoke", "--by-name", "typo"), 0,
                        "has no certificate 'typo'")


class Tenants(ToolTest):
    def setUp(self):
        self.start()

    def test_a_dry_run_fails_where_the_real_one_would(self):
        self.cluster.start_services("--root")
        self.agora("tenant", "create", "shop")
        self.agora("tenant", "create", "shop/search")
        remove = "tenant", "remove", "shop", "--dry-run"
        self.assertIn("search", self.assertFails("use --recursive", *remove))
        self.agora(*remove, "--recursive")

        slow = {"id": "/a", **SLEEPER, "minReadySeconds": 300}
        self.agora("apply", "-", "--wait",
                   stdin=json.dumps({"id": "/a", **SLEEPER}))
        self.agora("apply", "-", stdin=json.dumps({**slow, "cpus": 0.2}))
        site = json.dumps([{"kind": "site", "format": 1}, {**slow, "mem": 64}])
        apply = "apply", "-", "--dry-run"
        self.assertIn("mem: 32 -> 64",
                      self.assertFails("is still running", *apply, stdin=site))
        self.assertFails("needs --yes", *apply, "--force", "--prune",
                         stdin=site)
        self.agora(*apply, "--force", "--prune", "--yes", stdin=site)

    def test_a_tenant_restarts_after_the_programs_have_moved(self):
        old = self.cluster.directory / "old"
        old.mkdir()
        (old / "agorad").symlink_to(BIN / "agorad")
        self.cluster.start_services("--root", "--tenant-program",
                                    old / "agorad")
        self.agora("tenant", "create", "shop")
        shutil.rmtree(old)
        self.agora("framework", "restart", "shop", "--wait",
                   "--wait-timeout=60s")
        self.agora("tenant", "create", "shop/search")
        # No other task gets a program that it has not asked for.
        self.assertFails("cannot execute", "run", "--", old / "agorad",
                         status=125)
