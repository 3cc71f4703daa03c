# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster whose agents have room for volumes, and a service framework."""
import os
import pathlib
import re
import shutil
import signal
import subprocess

from cluster import BIN, eventually
from fixture import ServicesTest


class VolumeTest(ServicesTest):
    def start(self, **options):
        super().start(**{"agents": 2,
                         "resources": "cpus:4;mem:4096;disk:10000", **options})
        self.cluster.directory.chmod(0o755)
        self.agora = self.cluster.agora

    def spawn(self, *arguments):
        """Starts the admin tool. Its errors go to its `stdout` too."""
        tool = self.enterContext(subprocess.Popen(
            [BIN / "agora", *arguments], text=True, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env={**os.environ, **self.cluster.environment,
                 "AGORA_MASTER": self.cluster.master_list}))
        self.addCleanup(tool.kill)
        return tool

    def said(self, *arguments):
        """What a command says that must succeed, with its warnings."""
        tool = self.spawn(*arguments)
        said = tool.communicate(timeout=120)[0]
        self.assertEqual(tool.returncode, 0, said)
        return said

    def refused(self, *arguments):
        """What a command says that must fail."""
        tool = self.spawn(*arguments)
        said = tool.communicate(timeout=120)[0]
        self.assertNotEqual(tool.returncode, 0, said)
        return said

    def agent_id(self, node):
        return eventually(lambda: self.cluster.get("/state", node).get("id"))

    def await_task(self, app, node=None):
        """A running task of the app, on that agent if one is named."""
        wanted = node and self.agent_id(node)
        return eventually(lambda: [task for task in self.tasks(app)
                                   if wanted in (None, task["slaveId"])])[0]

    def node_of(self, app):
        """The name of the agent on which it runs."""
        sandbox = self.sandbox(self.await_task(app))
        return sandbox.relative_to(self.cluster.directory).parts[0]

    def other(self, node):
        return next(name for name in self.cluster.agents if name != node)

    def volumes(self, node, kind="[!.]"):
        """Its volumes' directories, or the ".retained" or ".incoming" ones."""
        root = self.cluster.directory / node / "volumes"
        return sorted(path for path in root.glob(f"{kind}*/[!.]*")
                      if path.is_dir())

    def destroy_machine(self, node):
        agent = self.agent_id(node)
        pids = [one["status"]["executor_pid"]
                for one in self.cluster.get("/containers", node)]
        self.cluster.kill(node)
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        # No agent is left to unmount the networks of its tasks.
        mount = re.escape(f"{self.cluster.directory / node}/") + r"\S+/net(?= )"
        for path in re.findall(mount, pathlib.Path("/proc/mounts").read_text()):
            subprocess.run(["umount", "-l", path], check=True)
        eventually(lambda: not shutil.rmtree(
            self.cluster.directory / node / "volumes"))
        self.agora("gone", agent)
