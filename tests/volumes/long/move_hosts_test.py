# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Moves without root, of a tree that keeps changing, and of a tenant."""
import functools
import json
import pathlib
import shutil
import subprocess
from unittest import mock

from cluster import BIN, eventually
from images import write_layout
from move_fixture import MoveTest
from registries import MockRegistry
from two_tenants import TwoTenantsTest

READ_ONLY = """trap 'chmod u+w d/f; echo two >d/f; chmod a-w d/f; exit' TERM
cd data; mkdir d && echo one >d/f && ln d/f d/g && ln -s /etc d/link
chmod a-w d d/f; touch ready; sleep 600 & wait"""
BUSY = """cd data; mkdir started || exec sleep 600
while :; do
  for i in $(seq 50); do mkdir -p d/$i; head -c 300k /dev/urandom >d/$i/f; done
  rm -rf old; mv d old
done"""


class MoveHostsTest(MoveTest):
    def move_and_compare(self):
        self.agora(*self.move)
        moved = self.await_moved()
        subprocess.run(["diff", "-r", "--no-dereference", moved,
                        *self.volumes(self.source, ".retained")], check=True)
        return moved

    def test_agents_without_root(self):
        self.start(agents=0, master_flags=["--allow-user=65534"])
        programs = self.cluster.directory
        programs.chmod(0o1777)
        for name in "agorad", "agora-shim", "agora-fetch":
            shutil.copy(BIN / name, programs)
        as_nobody = functools.partial(subprocess.Popen, user=65534,
                                      group=65534, extra_groups=[], cwd="/")
        with mock.patch("cluster.BIN", programs), \
                mock.patch("subprocess.Popen", as_nobody):
            self.cluster.add_agent("agent1")
            self.cluster.add_agent("agent2")
        self.deploy_app(cmd=READ_ONLY, user="nobody")
        eventually((self.data / "ready").exists)
        self.assertEqual((self.move_and_compare() / "d/g").read_text(),
                         "two\n")

    def test_files_that_come_and_go(self):
        self.start()
        self.deploy_app(cmd=BUSY, cpus=1, mem=128)
        eventually((self.data / "old").exists)
        self.move_and_compare()

    def test_between_mount_disks_and_the_use_is_listed(self):
        disks = pathlib.Path("/mnt")
        self.mount(disks)
        self.start(agents=0)
        for name in "agent1", "agent2":
            self.mount(disks / name, "100M")
            resources = [{"name": "disk", "type": "SCALAR",
                          "scalar": {"value": 90}, "disk": {"source": {
                              "type": "MOUNT",
                              "mount": {"root": str(disks / name)}}}}]
            with mock.patch.object(self.cluster, "_with_ports",
                                   return_value=json.dumps(resources)):
                self.cluster.add_agent(name)
        self.deploy("/db", container={"volumes": [{
            "containerPath": "data", "mode": "RW",
            "persistent": {"type": "mount", "size": 50}}]})

        def places():
            return list(disks.glob("*/agora-volumes/*/services/*"))
        (old,) = places()
        (old / "f").write_bytes(b"x" * (5 << 20))
        self.agora("volume", "move", "/db")
        eventually(lambda: not old.exists())
        self.assertEqual((places()[0] / "f").stat().st_size, 5 << 20)
        eventually(lambda: str(5 << 20)
                   in self.agora("volumes", "--output", "json"))


class MoveTenantTest(TwoTenantsTest):
    tenants = {"alpha": ()}

    def test_a_program_of_a_containers_root_stays_out_of_reach(self):
        root = self.cluster.directory
        self.agora("policy", "set", "alpha", "--user-namespace")
        registry = self.enterContext(
            MockRegistry(write_layout(root / "image", [])))
        self.as_tenant("alpha", "apply", "-",
                       stdin="{kind: volume, id: /data, size: 10}")
        self.deploy("alpha", {
            "id": "/db", "mem": 32, "user": "root", "minReadySeconds": 0,
            "cmd": "touch /v/new; chmod 4755 /v/new; mv /v/new /v/program; "
                   "exec sleep 600",
            "container": {
                "docker": {"image": f"{registry.address}/db"},
                "volumes": [{"shared": "/data", "containerPath": "/v"}]}})
        eventually(lambda: any(root.glob("agent1/volumes/*/*/program")))
        self.as_tenant("alpha", "app", "destroy", "/db", "--force", "--wait")
        self.cluster.add_agent("agent2")
        self.as_tenant("alpha", "volume", "move", "/data")
        (program,) = root.glob("agent2/volumes/*/*/program")
        self.assertEqual(program.stat().st_mode, 0o104755)
        self.assertEqual(program.parents[1].stat().st_mode, 0o40700)
