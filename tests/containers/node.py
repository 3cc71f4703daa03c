# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of containers: one cluster for each class.

The tests get mount and network namespaces of their own, so that nothing they
start can change the host's firewall or leave a mount on it.
"""

import contextlib
import ctypes
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from cluster import BIN, Cluster, eventually, request
from images import write_layout

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def leave_the_host():
    if os.geteuid() != 0:
        raise unittest.SkipTest("containers need root")
    if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise unittest.SkipTest("this host allows no namespaces")
    subprocess.run(
        "mount --make-rprivate / && mount -t tmpfs tmpfs /run && "
        "ip link set lo up",
        shell=True,
        check=True,
    )


def output_of(command):
    return subprocess.check_output(command, shell=True, text=True)


def cgroups_below(root):
    top = pathlib.Path("/sys/fs/cgroup")
    return [*top.glob(f"{root}/*/"), *top.glob(f"*/{root}/*/")]


@contextlib.contextmanager
def own_cgroups_root():
    root = f"agora-test-{os.getpid()}"
    yield root
    top = pathlib.Path("/sys/fs/cgroup")
    for path in (*top.glob(root), *top.glob(f"*/{root}")):
        with contextlib.suppress(OSError):
            path.rmdir()


class ContainerTest(unittest.TestCase):
    agent_flags = ()
    master_flags = ()
    has_services = False
    kill_grace = "1s"

    @classmethod
    def write_files(cls):
        """Fills `cls.files` with what the agent needs at its start."""

    @classmethod
    def setUpClass(cls):
        leave_the_host()
        cls.files = pathlib.Path(
            cls.enterClassContext(tempfile.TemporaryDirectory())
        )
        cls.files.chmod(0o755)
        cls.write_files()
        cls.cgroups_root = cls.enterClassContext(own_cgroups_root())
        cls.cluster = Cluster(
            resources="cpus:64;mem:16384",
            master_flags=cls.master_flags,
            agent_flags=[
                "--cgroups-root",
                cls.cgroups_root,
                "--kill-grace",
                cls.kill_grace,
                *(flag.format(files=cls.files) for flag in cls.agent_flags),
            ],
        )
        cls.cluster.directory.chmod(0o755)
        cls.enterClassContext(cls.cluster)
        cls.work_dir = cls.cluster.directory / "agent1"
        cls.agent = cls.cluster.http["agent1"]
        cls.image = write_layout(cls.files / "base")
        if cls.has_services:
            cls.services = cls.cluster.reserve()
            cls.cluster.start(
                "services",
                "services",
                "--master",
                cls.cluster.master_list,
                "--listen",
                cls.services,
            )
            eventually(lambda: request(cls.services, "/v2/apps").status == 200)

    def spawn(self, *arguments, **options):
        """The admin tool, which is stopped at the end of the test."""
        process = subprocess.Popen(
            [BIN / "agora", "--master", self.cluster.master_list, *arguments],
            **{
                "stdin": subprocess.PIPE,
                "stdout": subprocess.PIPE,
                "stderr": subprocess.PIPE,
                "text": True,
                **options,
            },
        )
        self.enterContext(process)
        self.addCleanup(process.terminate)
        return process

    def agora(self, *arguments, code=0, stdin=None):
        """What the admin tool prints: on stderr too, if it is to fail."""
        process = self.spawn(*arguments)
        out, err = process.communicate(stdin, timeout=100)
        self.assertEqual(process.returncode, code, out[-2000:] + err)
        return out if code == 0 else out + err

    def shell(self, script, *flags, **expected):
        return self.agora("run", *flags, "--", "sh", "-c", script, **expected)

    def start(self, script, *flags):
        """Returns the id of a task once it has printed a line, and its tool."""
        process = self.spawn("run", *flags, "--", "sh", "-c", script)
        task = process.stderr.readline().split()[1]
        self.assertTrue(process.stdout.readline())
        return task, process

    def restart_agent(self):
        self.cluster.kill("agent1")
        self.cluster.start("agent1")
        eventually(
            lambda: self.cluster.get("/metrics/snapshot", "agent1")[
                "slave/registered"
            ]
        )

    def marathon(self, method, path, body=None):
        response = request(
            self.services,
            path,
            body and json.dumps(body),
            {"Content-Type": "application/json"},
            method,
        )
        self.assertLess(response.status, 300, response.data)
        return json.loads(response.data or "null")

    def deploy(self, kind, definition):
        self.marathon("POST", f"/v2/{kind}", definition)
        self.addCleanup(
            request,
            self.services,
            f"/v2/{kind}/{definition['id']}?force=true",
            method="DELETE",
        )
        self.await_deployments()

    def await_deployments(self):
        eventually(lambda: not self.marathon("GET", "/v2/deployments"))

    def leftovers(self):
        """What the host has of containers."""
        return [
            *cgroups_below(self.cgroups_root),
            *(
                path
                for pattern in (
                    "containers/*",
                    "groups/*",
                    "run/*",
                    "images/staging/*",
                )
                for path in self.work_dir.glob(pattern)
            ),
            *pathlib.Path("/run/agora/cni/agora").glob("172.*"),
            *(
                line
                for line in output_of("cat /proc/mounts").splitlines()
                if str(self.work_dir) in line
            ),
            *output_of("ip -oneline link show type veth").splitlines(),
            *(
                line
                for line in output_of("iptables -t nat -S").splitlines()
                if "172.27." in line
            ),
        ]

    def assertNothingIsLeft(self):
        with contextlib.suppress(AssertionError):
            eventually(lambda: not self.leftovers())
        self.assertEqual(self.leftovers(), [])
