# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Agents of differing features, `agorad check`, and `agorad local`."""

import contextlib
import ctypes
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest.mock

from cluster import BIN, eventually, request
from images import ARCHITECTURE, FOREIGN_SHELL, write_layout
from node import ContainerTest

VERSION = r"\d+\.\d+\.\d+ \(commit \w+, cluster version \d+\)"
NOBODY = 65534


@contextlib.contextmanager
def as_32_bit_machine():
    """Children see what `linux32` would show them."""
    per_linux32 = 8
    before = ctypes.CDLL(None).personality(per_linux32)
    yield
    ctypes.CDLL(None).personality(before)


class FeaturesTest(ContainerTest):
    """agent1 can do everything. agent2 has no root, and agent3 seems to be of
    another architecture.
    """

    has_services = True
    master_flags = (f"--allow-user={NOBODY}",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The build may be in a directory that only root can enter.
        public = cls.files / "public"
        public.mkdir()
        subprocess.run(["mount", "--bind", BIN, public], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "--lazy", public])
        cls.rootless = cls.files / "agorad"
        cls.rootless.write_text(
            f"#!/bin/sh\nexec setpriv --reuid={NOBODY} --regid={NOBODY} "
            f'--clear-groups {public}/agorad "$@"\n')
        cls.rootless.chmod(0o755)
        cls.own_dir = cls.cluster.directory / "agent2"
        cls.own_dir.mkdir()
        shutil.chown(cls.own_dir, NOBODY)
        with unittest.mock.patch("cluster.BIN", cls.files):
            cls.cluster.add_agent("agent2")
        if ARCHITECTURE == "amd64":
            with as_32_bit_machine():
                cls.cluster.add_agent("agent3", "--cgroups-root",
                                      cls.cgroups_root)

    def check(self, *flags, code=0, program=BIN / "agorad"):
        done = subprocess.run([program, "check", *flags], text=True,
                              capture_output=True, timeout=100)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_a_daemon_app_runs_where_its_image_can(self):
        self.deploy("apps", {
            "id": "shipper", "daemon": True, "cmd": "sleep 600",
            "container": {"docker": {"image": self.image}}})
        # agent3 has a task too, until it has read the image.
        eventually(lambda: ["-S0"] == [
            task["slaveId"][-3:] for task
            in self.marathon("GET", "/v2/apps/shipper/tasks")["tasks"]])
        eventually(lambda: "lacks images: it is not root"
                   in self.agora("explain", "app", "shipper"))

    def test_run_and_batch_find_an_able_agent(self):
        for _ in self.cluster.agents:
            self.assertEqual(self.shell("echo 1", "--image", self.image), "1\n")
        # They are more than the other agents hold at once.
        self.agora("batch", "--cpus=4", "--retries=0", "-", stdin="true\n" * 20)

    def test_run_fails_if_no_agent_has_the_architecture(self):
        image = write_layout(self.files / "foreign", [FOREIGN_SHELL],
                             platform={"architecture": "wasm"})
        self.assertIn("the image is for wasm",
                      self.shell("true", "--image", image, code=125))

    def test_nodes_show_their_versions_and_features(self):
        self.assertRegex(self.agora("--version"), f"^agora {VERSION}$")
        self.assertRegex(self.agora("masters"), f"leader .* {VERSION}")
        self.assertRegex(self.agora("agents"), f" {ARCHITECTURE} .* {VERSION}")
        shown = self.cluster.get("/agora/agents")["agents"]
        self.assertIn("images", shown[0]["features"])
        self.assertEqual(shown[1]["missing"]["users"], "it is not root")

    def test_check_agrees_with_the_running_agent(self):
        text = self.check("--work-dir", self.work_dir, "--cgroups-root",
                          self.cgroups_root, "--require", "images,users")
        # An agent lists this one only while the network is enabled.
        text = re.sub(r"(?m)^network:cluster .*\n", "", text)
        self.assertCountEqual(
            [line.split()[0] for line in text.splitlines() if " yes " in line],
            self.cluster.get("/agora/agents")["agents"][0]["features"])

    def test_check_names_the_remedy_and_leaves_nothing(self):
        empty, root = self.files / "empty", f"{self.cgroups_root}-new"
        empty.mkdir()
        flags = ("--work-dir", empty / "a/b", "--cgroups-root", f"{root}/tasks",
                 "--cni-plugins", empty)
        self.assertRegex(self.check(*flags),
                         "lacks bridge: .*\n  remedy: .*--cni-plugins")
        self.check(*flags, "--require=bridge", code=1)
        self.check(*flags, "--require=brige", code=2)
        self.check(*flags, "--bridge-subnet=none", code=2)
        top = pathlib.Path("/sys/fs/cgroup")
        self.assertEqual(
            [*empty.iterdir(), *top.glob(root), *top.glob(f"*/{root}")], [])

    def test_check_without_root(self):
        self.assertIn("remedy: run the agent as root", self.check(
            "--work-dir", self.own_dir, program=self.rootless))
        self.assertIn("FAILED: cannot write in", self.check(
            "--work-dir", self.files, program=self.rootless, code=1))

    def test_settings_override_those_of_local(self):
        master, agent = self.cluster.reserve(), self.cluster.reserve()
        log = self.files / "services.log"
        command = [
            BIN / "agorad", "local", "--agents=1", "--listen=127.0.0.1:0",
            f"--http-listen={master}", "--services-listen=127.0.0.1:0",
            f"--work-dir={self.files}/local", "--resources=cpus:1",
            f"--end-with-parent={os.getpid()}"]
        refused = subprocess.run([*command, "--master-setting=id=7"], text=True,
                                 capture_output=True, timeout=100)
        self.assertIn("id follows from --masters", refused.stderr)
        local = self.enterContext(subprocess.Popen([
            *command, "--master-setting=log_level=warn",
            f"--services-setting=log-file={log}", "--agent-setting",
            f"http-listen={agent} resources=cpus:7 isolation=none"]))
        self.addCleanup(local.terminate)

        def flags_of(node):
            eventually(lambda: request(node, "/flags").status == 200)
            return json.loads(request(node, "/flags").data)["flags"].values()
        self.assertIn("cpus:7;ports:[31000-31599]", flags_of(agent))
        self.assertIn("warn", flags_of(master))
        eventually(log.exists)
