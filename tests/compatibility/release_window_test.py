# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Programs that are too many releases away, and data of an old release."""
import json
import os
import pathlib
import subprocess

from client import ApiTest
from cluster import Cluster, eventually, request
from installation import RELEASE, Installation

HERE = pathlib.Path(__file__).parent
TOO_OLD = RELEASE - 2


def refusal(release):
    return f"a node of release 0.{RELEASE} refuses release 0.{release}"


class ReleaseWindowTest(ApiTest):
    def setUp(self):
        self.programs = Installation(self)
        self.programs.install()
        super().setUp()

    def tool(self, *arguments):
        return subprocess.run(
            [self.programs.folder / "agora", "--master",
             self.cluster.master_list, *arguments], text=True,
            capture_output=True, timeout=120)

    def test_an_old_agent_is_refused_and_its_task_goes_on(self):
        starts = self.cluster.directory / "starts"
        gate = self.cluster.directory / "gate"
        os.mkfifo(gate)
        framework = self.scheduler(checkpoint=True)
        framework.launch("kept", f"echo start >>{starts}; cat {gate}")
        framework.status("kept", "TASK_RUNNING")
        self.cluster.kill("agent1")
        self.cluster.kill("master1")
        self.programs.install_as(TOO_OLD)
        earlier = len(self.cluster.log("agent1"))
        self.cluster.start("agent1")
        eventually(lambda: "master not reached"
                   in self.cluster.log("agent1")[earlier:])
        self.programs.install()
        self.cluster.start("master1")
        eventually(lambda: refusal(TOO_OLD) in self.cluster.log("agent1"))
        framework = self.scheduler(checkpoint=True, id=framework.id)
        self.assertEqual(self.cluster.metric("master/slaves_active"), 0)

        self.cluster.kill("agent1")
        self.cluster.start("agent1")
        self.cluster.await_ready()
        # This fails unless the task still reads the other end.
        os.close(os.open(gate, os.O_WRONLY | os.O_NONBLOCK))
        framework.status("kept", "TASK_FINISHED")
        self.assertEqual(starts.read_text(), "start\n")

    def test_the_tool_works_with_neighbouring_releases_only(self):
        services = "http://" + self.cluster.start_services()
        self.addCleanup(self.programs.install)
        for release in range(TOO_OLD, RELEASE + 3):
            self.programs.install_as(release)
            for command in ["agents"], ["--services", services, "app", "list"]:
                with self.subTest(release=release, command=command):
                    done = self.tool(*command)
                    if abs(release - RELEASE) <= 1:
                        self.assertEqual(done.returncode, 0, done.stderr)
                    else:
                        self.assertNotEqual(done.returncode, 0)
                        self.assertEqual(done.stderr.count(refusal(release)),
                                         1, done.stderr)

    def test_an_old_scheduler_exits_before_it_subscribes(self):
        self.programs.install_as(TOO_OLD)
        self.cluster.start("services", "services", "--master",
                           self.cluster.master_list, "--listen", "127.0.0.1:0")
        self.assertNotEqual(self.cluster.process("services").wait(120), 0)
        self.assertIn(refusal(TOO_OLD), self.cluster.log("services"))
        self.assertEqual(self.cluster.get("/frameworks")["frameworks"], [])

    def test_a_refused_tenant_restarts_from_the_new_program(self):
        self.cluster.start_services("--root")
        self.programs.install_as(TOO_OLD)
        self.programs.install(names=["agora"])
        self.cluster.agora("tenant", "create", "team", "--no-wait")
        eventually(lambda: any(
            refusal(TOO_OLD) in output.read_text() for output
            in self.cluster.directory.glob("agent1/sandboxes/*/*/*/*/stderr")))
        self.programs.install()
        eventually(lambda: self.tool(
            "--tenant", "team", "app", "list").returncode == 0)

    def test_an_old_balancer_is_refused_and_an_unnamed_one_is_served(self):
        services = self.cluster.start_services()

        def report(user_agent, **fields):
            return request(
                services, "/agora/balancers/edge",
                json.dumps({"findings": {}, **fields}),
                {"User-Agent": user_agent}, "PUT")

        refused = report(f"agorad 0.{TOO_OLD}.0")
        self.assertRefused(refused, 409, refusal(TOO_OLD))
        self.assertEqual(refused.getheader("Agora-Code"), "unsupported_release")
        self.assertRefused(
            report("agora", software="agorad 0.1.0 (commit 455746dd0000, "
                                     "cluster version 22) committed 1"),
            409, "a build from before 0.24")
        self.assertNotIn("edge", self.cluster.agora("endpoints"))
        self.assertEqual(report("agora").status, 200)
        self.assertIn("edge", self.cluster.agora("endpoints"))

    def test_an_old_master_does_not_join_the_log(self):
        cluster = self.enterContext(Cluster(masters=3, agents=0))
        cluster.kill("master3")
        self.programs.install_as(TOO_OLD)
        cluster.start("master3")
        self.programs.install()
        eventually(lambda: refusal(TOO_OLD) in cluster.log("master3"))
        cluster.agora("weight", "set", "late", "2")
        self.assertLess(cluster.metric("master/log_applied_index", "master3"),
                        cluster.metric("master/log_applied_index"))

    def test_old_data_is_served_only_after_its_backup(self):
        cluster = self.cluster
        cluster.kill("agent1")
        archive = cluster.directory / "archive"
        archive.mkdir()
        subprocess.run(["tar", "--extract", "--directory", archive, "--file",
                        HERE / "data/cluster-10.tar.xz", "backup"], check=True)
        obstacle = cluster.directory / "obstacle"
        obstacle.touch()
        cluster.add_flags("master1", "--backup-dir", obstacle / "backups")
        cluster.restore(archive / "backup", waits=False)
        eventually(lambda: "backup failed" in cluster.log("master1"))
        self.assertIn("an upgrade waits for a backup",
                      self.tool("weight", "set", "early", "2").stderr)
        obstacle.unlink()
        obstacle.mkdir()
        cluster.leader()
        self.assertIn("finished", cluster.agora("task", "quick.1"))
        self.assertTrue([*obstacle.glob(
            f"backups/*-before-version-{RELEASE}.backup")])
