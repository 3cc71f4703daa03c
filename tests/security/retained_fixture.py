# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Writes a master that has logged a tenant's retained volume.

Usage: WRITE_FIXTURE=ARCHIVE python3 -m unittest retained_fixture.Fixture.write
"""
import os
import subprocess

from cluster import eventually
from policies_test import SLEEP, PoliciesTest, app, write


class Fixture(PoliciesTest):
    def write(self):
        volumes = [{"containerPath": "v", "persistent": {"size": 16}}]
        command = f"{write(14, 'v/x')}; mv v/x v/kept; {SLEEP}"
        self.deploy(
            "alpha", app("/db", command, container={"volumes": volumes}))
        eventually(lambda: self.files("kept"))
        self.as_tenant("alpha", "app", "destroy", "/db", "--wait")
        eventually(lambda: "alpha" in self.agora("volume", "retained", "alpha"))
        # This change commits after the report.
        self.create_token("--level", "viewer")
        self.cluster.kill("master1")
        subprocess.run(
            ["tar", "-cJSf", os.environ["WRITE_FIXTURE"], "--numeric-owner",
             "--exclude=port", "--exclude=LOG*", "-C", self.cluster.directory,
             "master1"], check=True)
        # The cluster needs a leader to end its tasks.
        self.cluster.start("master1")
        self.cluster.leader()
