# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A new agent takes over the tasks of an old one that was killed.

The master, the shims and the custom executor stay old. They are those of the
build directory OLD_BUILD. Run by `tools/test-long agent-upgrade`.
"""
import fcntl
import os
import pathlib
import signal
import unittest.mock

from client import ApiTest, scalars, task
from cluster import eventually

OLD = pathlib.Path(os.environ["OLD_BUILD"]).resolve()


class AgentUpgradeTest(ApiTest):
    def setUp(self):
        # Heartbeats would keep a stream waiting for a missing update for ever.
        signal.signal(signal.SIGALRM, lambda *_: self.fail("timed out"))
        signal.alarm(120)
        self.addCleanup(signal.alarm, 0)
        with unittest.mock.patch("cluster.BIN", OLD / "bin"):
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

    def kill_old_agent(self):
        self.cluster.kill("agent1")
        eventually(lambda: self.cluster.metric("master/slaves_active") == 0)
        # A new subscription has no rescinded offers in its stream.
        self.framework = self.scheduler(checkpoint=True, id=self.framework.id)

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
        self.kill_old_agent()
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
        self.kill_old_agent()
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
        self.kill_old_agent()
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
