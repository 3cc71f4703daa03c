# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster from before 0.24 upgrades by stopping all nodes.

One of its three masters stays dead. The shims, the custom executor and the
tenant's scheduler outlive the stop. The old programs are those of the build
directory OLD_BUILD. Run by `tools/test-long agent-upgrade`.
"""
import fcntl
import os
import pathlib
import signal
import subprocess

from client import ApiTest, scalars, task
from cluster import eventually
from installation import RELEASE, Installation

OLD = pathlib.Path(os.environ["OLD_BUILD"]).resolve()
REFUSAL = f"a node of release 0.{RELEASE} refuses a build from before 0.24"


class AgentUpgradeTest(ApiTest):
    shape = {"masters": 3}

    def setUp(self):
        # Heartbeats would keep a stream waiting for a missing update for ever.
        signal.signal(signal.SIGALRM, lambda *_: self.fail("timed out"))
        signal.alarm(120)
        self.addCleanup(signal.alarm, 0)
        self.programs = Installation(self)
        self.programs.install(OLD / "bin")
        super().setUp()
        self.framework = self.scheduler(checkpoint=True)

    def file(self, name, kind):
        return self.cluster.directory / f"{name}.{kind}"

    def command(self, name):
        """Records its start, and exits with the status in its `exit` file.

        It locks its `starts` file while it runs: its pid is of no use outside
        its namespace.
        """
        starts, gate = self.file(name, "starts"), self.file(name, "exit")
        return (f"exec 9>>{starts}; echo start >&9; flock 9; "
                f"while test -e {starts} -a ! -s {gate}; do sleep 0.05; done; "
                f"exit $(cat {gate})")

    def check(self, name):
        return {"type": "COMMAND", "delay_seconds": 0, "interval_seconds": 0.2,
                "grace_period_seconds": 0, "consecutive_failures": 0,
                "command": {"value": f"test ! -e {self.file(name, 'sick')}"}}

    def executor(self, name, **fields):
        return {"framework_id": self.framework.id,
                "executor_id": {"value": name},
                "resources": scalars(cpus=0.1, mem=256, disk=32), **fields}

    def launch(self, name, **fields):
        self.framework.launch(name, self.command(name),
                              health_check=self.check(name), **fields)
        self.await_health(name, True)

    def launch_group(self, *names):
        offer = self.framework.offer()
        self.framework.accept(offer, {"type": "LAUNCH_GROUP", "launch_group": {
            "executor": self.executor(f"of-{names[0]}", type="DEFAULT"),
            "task_group": {"tasks": [
                task(offer, name, self.command(name),
                     health_check=self.check(name))
                for name in names]}}})
        for name in names:
            self.await_health(name, True)

    def launch_custom(self, name, executor):
        self.launch(name, executor=self.executor(executor, command={
            "value": f"{OLD}/tests/gated-executor /dev/null "
                     f"{self.file(executor, 'finish')} & "
                     + self.command(executor)}))

    def starts(self, name):
        return len(eventually(self.file(name, "starts").read_text).split())

    def upgrade_masters(self):
        for name in self.cluster.masters:
            self.cluster.kill(name)
        self.programs.install()
        for name in "master1", "master2":
            self.cluster.start(name)
        self.framework = self.scheduler(checkpoint=True, id=self.framework.id)
        self.assertTrue([*self.cluster.directory.glob(
            f"master?/backups/*-before-version-{RELEASE - 1}.backup")])

    def stop_all_and_upgrade_masters(self):
        self.cluster.kill("agent1")
        self.upgrade_masters()

    def await_health(self, name, healthy):
        eventually(lambda: self.framework.status(name, "TASK_RUNNING").get(
            "healthy") == healthy)

    def assert_checks_run(self, *names):
        for name in names:
            self.file(name, "sick").touch()
            self.await_health(name, False)
            self.file(name, "sick").unlink()
            self.await_health(name, True)

    def assert_ends(self, name, state, text=""):
        status = self.framework.status(name, state)
        self.assertIn(text, status.get("message", ""))
        self.assertEqual(self.starts(name), 1)

    def await_exit(self, name):
        with self.file(name, "starts").open() as starts:
            eventually(lambda: not fcntl.flock(
                starts, fcntl.LOCK_EX | fcntl.LOCK_NB))

    def kill(self, name):
        self.framework.call("KILL", {"task_id": {"value": name}})

    def test_command_tasks(self):
        for name in ("killed", "fails", "unseen"):
            self.launch(name)
        self.stop_all_and_upgrade_masters()
        self.file("unseen", "exit").write_text("0")
        self.await_exit("unseen")
        self.cluster.start("agent1")

        self.assert_ends("unseen", "TASK_FINISHED", "status 0")
        self.assert_checks_run("killed", "fails")
        self.launch("new")
        self.kill("killed")
        self.assert_ends("killed", "TASK_KILLED", "signal 15")
        self.await_exit("killed")
        self.file("fails", "exit").write_text("7")
        self.assert_ends("fails", "TASK_FAILED", "status 7")

    def test_task_groups(self):
        self.launch_group("a1", "a2")
        self.launch_group("b1", "b2")
        self.stop_all_and_upgrade_masters()
        self.cluster.start("agent1")

        self.assert_checks_run("a1", "a2")
        self.file("a1", "exit").write_text("3")
        self.assert_ends("a1", "TASK_FAILED", "status 3")
        self.assert_ends("a2", "TASK_KILLED", "signal 15")
        self.assert_checks_run("b1", "b2")
        self.kill("b2")
        for name in ("b1", "b2"):
            self.assert_ends(name, "TASK_KILLED", "signal 15")

    def test_custom_executors(self):
        names = ("killed", "finishes", "crashes")
        for name in names:
            self.launch_custom(name, executor=name)
        self.stop_all_and_upgrade_masters()
        self.cluster.start("agent1")

        self.assert_checks_run(*names)
        self.kill("killed")
        self.assert_ends("killed", "TASK_KILLED")
        self.launch_custom("new", executor="killed")
        self.assertEqual(self.starts("killed"), 1)
        self.file("finishes", "finish").touch()
        self.assert_ends("finishes", "TASK_FINISHED")
        self.file("crashes", "exit").write_text("5")
        self.assert_ends("crashes", "TASK_FAILED", "5")
        failure = self.framework.expect("FAILURE")
        self.assertEqual(failure["executor_id"]["value"], "crashes")
        self.assertEqual(os.waitstatus_to_exitcode(failure["status"]), 5)

    def test_an_agent_that_was_not_stopped_is_refused_and_keeps_its_task(self):
        self.launch("kept")
        self.upgrade_masters()
        # That agent logs only its first failure to reach each master.
        eventually(lambda: REFUSAL in self.cluster.log("master1"))
        self.assertEqual(self.cluster.metric("master/slaves_active"), 0)
        self.cluster.kill("agent1")
        self.cluster.start("agent1")
        self.assert_checks_run("kept")
        self.file("kept", "exit").write_text("0")
        self.assert_ends("kept", "TASK_FINISHED", "status 0")

    def old_schedulers(self):
        """A replaced program's link in /proc ends with ` (deleted)`."""
        found = subprocess.run(
            ["find", "/proc", "-maxdepth", "2", "-name", "exe", "-lname",
             f"{self.programs.folder}/agorad (deleted)"], capture_output=True)
        return found.stdout.split()

    def test_a_tenant_follows_and_keeps_its_app(self):
        self.framework.close()
        self.cluster.start_services("--root")
        self.cluster.agora("tenant", "create", "team", "--limit", "cpus:1")
        definition = self.file("app", "yaml")
        definition.write_text("{id: /app, cpus: 0.1, mem: 32, ports: [], "
                              f"cmd: '{self.command('app')}'}}")
        tenant = "--tenant", "team", "app"
        eventually(lambda: self.cluster.agora(*tenant, "list", check=False))
        self.cluster.agora(*tenant, "deploy", definition, "--wait")
        self.cluster.kill("services")
        self.stop_all_and_upgrade_masters()
        self.framework.close()
        self.assertTrue(self.old_schedulers())
        self.cluster.start("agent1")
        self.cluster.start("services")

        eventually(lambda: not self.old_schedulers())
        eventually(lambda: "/app" in self.cluster.agora(*tenant, "list",
                                                        check=False))
        self.assertEqual(self.starts("app"), 1)
        self.cluster.agora(*tenant, "scale", "/app", "0", "--wait")
        self.await_exit("app")
