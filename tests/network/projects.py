# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Compose projects on a secure cluster of two machines."""
import json
import logging
import shlex

import images
import internet
from fixture import TwoMachinesTest
from host import REGISTRY
from peers import wait

IDLE = {"image": f"{REGISTRY}/idle", "x-agora": {"minReadySeconds": 0}}
LOOP = "until rm /dev/shm/end 2>/dev/null; do sleep 0.1; done; exit 1"


class ProjectTest(TwoMachinesTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        internet.start_registry(cls.site)
        internet.publish_image(cls.site, "idle", [], Cmd=["sh", "-c", LOOP])
        internet.publish_image(cls.site, "store", [], Cmd=["sh", "-c", LOOP],
                               Volumes={"/store": {}}, Env=["HOST=image"])
        internet.publish_image(
            cls.site, "deep", [images.entry("app/lib/code", b"image")],
            Cmd=["sh", "-c", LOOP], Volumes={"/app/lib": {}})

    def enter(self, project, **services):
        self.project = project
        (self.one.disk / project).mkdir(exist_ok=True)
        (self.one.disk / project / "compose.yaml").write_text(
            json.dumps({"services": {
                name: {**IDLE, **keys} for name, keys in services.items()}}))

    def type(self, commands, status=0):
        output, _, ended = self.one.shell(
            f"cd /srv/{self.project}; set +e\n"
            f"sh -ec {shlex.quote(commands)} 2>&1; echo @$?").rpartition("@")
        logging.info("%s\n%s", commands, output)
        if status is not None:
            self.assertEqual(int(ended), status, f"{commands}\n{output}")
        return output

    def up(self, flags="", status=0):
        return self.type(f"agora up --wait --wait-timeout 90s {flags}", status)

    def inside(self, script, service="app", status=0):
        return self.type(f"agora exec /{self.project}/{service} -- "
                         f"sh -c {shlex.quote(script)}", status).strip()

    def await_inside(self, script, wanted):
        wait(f"`{script}` prints {wanted}",
             lambda: self.inside(script, status=None) == wanted)

    def tearDown(self):
        self.type("agora down --volumes")
        super().tearDown()
