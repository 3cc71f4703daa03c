# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a tenant's own framework can reach with VolumeWork."""
import json
import os
import pathlib
import subprocess
from urllib.parse import unquote

from client import scalars, task
from cluster import eventually
from images import write_layout
from node import leave_the_host
from restic_fixture import PASSWORD, restic, unpack_repository
from two_tenants import TwoTenantsTest

SHARED = pathlib.Path("/run/backups")
COMMAND = "echo 'this agent is too old for backups' >&2; exit 1"


class TenantFixture(TwoTenantsTest):
    """The app /db of alpha has an image, a user namespace and a volume."""

    shape = {**TwoTenantsTest.shape,
             "agent_flags": [f"--allowed-host-paths={SHARED}"]}

    @classmethod
    def setUpClass(cls):
        leave_the_host()
        SHARED.mkdir()
        cls.path = unpack_repository(SHARED)
        subprocess.run(["chmod", "-R", "a+rwX", SHARED], check=True)
        super().setUpClass()
        image = cls.cluster.directory / "image"
        cls.app = {
            "id": "/db", "mem": 32, "minReadySeconds": 0,
            "image": write_layout(image, User="web"),
            "volumes": {"/data": "10MiB"},
            "cmd": "cd /data; umask 77; ln -sn /etc link; "
                   "echo start >> file; exec sleep 600"}
        cls.agora("policy", "set", "alpha", "--user-namespace",
                  "--users", "nobody",
                  "--host-paths", f"{SHARED},{image}:ro")

    def await_file(self, text):
        return eventually(lambda: [
            path for path in self.cluster.directory.glob(
                "agent1/volumes/alpha/*/file")
            if path.read_text() == text])[0]

    def launch(self, tenant, kind, **work):
        secret = json.dumps({"url": str(self.path), "password": PASSWORD})
        self.as_tenant(tenant, "secret", "set", "offsite", stdin=secret)
        scheduler = self.scheduler(self.tokens[tenant], tenant)
        offer = scheduler.offer()
        info = task(offer, "work", COMMAND,
                    resources=scalars(cpus=0.1, mem=256),
                    volume_work={"type": kind, "app": "/db",
                                 "app_has_image": True, **work})
        info["command"]["environment"] = {"variables": [{
            "name": "AGORA_REPOSITORY", "type": "SECRET", "secret": {
                "type": "REFERENCE", "reference": {"name": "offsite"}}}]}
        scheduler.call("SUPPRESS", {})
        scheduler.accept(
            offer, {"type": "LAUNCH", "launch": {"task_infos": [info]}})
        return scheduler

    def expect(self, state, text, tenant, kind, **work):
        scheduler = self.launch(tenant, kind, **work)
        self.assertIn(text, scheduler.status("work", state)["message"])
        scheduler.call("TEARDOWN")


class VolumeWorkTest(TenantFixture):
    def test_tenant_reaches_only_its_own(self):
        self.deploy("alpha", self.app)
        volume = self.await_file("start\n").parent
        running, = eventually(lambda: [
            one for one in self.cluster.get("/tasks")["tasks"]
            if one["role"] == "alpha" and one["state"] == "TASK_RUNNING"])
        files = {"volumes": [{"name": "data", "role": "alpha",
                              "persistence_id": unquote(volume.name)}]}
        dump = {"form": "COMMAND", "task_id": {"value": running["id"]},
                "framework_id": {"value": running["framework_id"]}}

        self.expect("TASK_ERROR", "has no volume", "bravo", "BACKUP", **files)
        self.expect("TASK_LOST", "has no task", "bravo", "BACKUP",
                    command="id", **dump)
        self.expect("TASK_FAILED", "the host path", "bravo", "LIST")
        self.expect("TASK_ERROR", "has no volume", "alpha", "RESTORE",
                    backup="0", **files)

        self.expect("TASK_FINISHED", "", "alpha", "BACKUP", **files)
        nodes = restic(self.path, "ls", "--json", "--tag=app=/db", "latest")
        self.assertEqual(
            {one["path"]: one["uid"]
             for one in map(json.loads, nodes.splitlines()[1:])},
            {"/data": 1234, "/data/file": 1234, "/data/link": 1234})

        self.expect("TASK_FINISHED", "", "alpha", "BACKUP",
                    command="id -un; cat /data/file", **dump)
        # It prints more than a pipe holds, so restic has begun to read.
        self.expect("TASK_FAILED", "no table", "alpha", "BACKUP", keep=1,
                    command="seq 99999; echo no table >&2; exit 3", **dump)
        self.expect("TASK_FAILED", "printed nothing", "alpha", "BACKUP",
                    command="true", **dump)
        _, last = json.loads(
            restic(self.path, "snapshots", "--json", "--tag=app=/db"))
        self.expect("TASK_FINISHED", "", "alpha", "FEED", backup=last["id"],
                    command="cat > /data/fed", **dump)
        self.assertEqual((volume / "fed").read_text(), "web\nstart\n")
        eventually(lambda: not os.listdir(
            self.cluster.directory / "agent1/volume-work"))
