# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The admin tool's side of a canary."""
import json
import subprocess

from cluster import BIN, eventually
from fixture import SLEEP, ServicesTest


class ReleaseCommandsTest(ServicesTest):
    def app(self, command, *flags):
        return self.cluster.agora("app", command, "/web", *flags)

    def release(self, name):
        self.deploy("/web", wait=name == "first", cmd=f"{SLEEP} # {name}",
                    minReadySeconds=0,
                    canary={"steps": [{"percent": 10}, {"percent": 50}]})

    def await_pause(self):
        eventually(lambda: "agora app promote" in self.app("show"))

    def command(self):
        return json.loads(self.app("show", "--output=json"))["app"]["cmd"]

    def test_promote_and_roll_back(self):
        self.start()
        self.release("first")
        self.release("good")
        self.await_pause()
        self.assertIn("is promoted", self.app("promote", "--full", "--wait"))
        self.release("bad")
        self.await_pause()
        self.app("scale", "2", "--force")
        self.await_pause()
        self.assertIn("without the canary", self.app("rollback", "--dry-run"))
        self.assertIn("bad", self.command())
        with subprocess.Popen(
                [BIN / "agora", "--master", self.cluster.master_list, "app",
                 "promote", "/web", "--wait"], env=self.cluster.environment,
                stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                text=True) as waiting:
            self.assertRegex(waiting.stderr.readline(),
                             "step 2 of 2.*judged by health alone")
            self.app("rollback", "--wait")
            self.assertIn("rolled back at", waiting.stderr.read())
        self.assertEqual(waiting.returncode, 1)
        self.assertIn("good", self.command())
