# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""An ordinary app in short keys, on `agorad local --balancer`."""

import contextlib
import os
import pathlib
import socket
import subprocess
import tempfile
import unittest

from cluster import BIN, eventually, request
from images import copy, write_layout
from node import leave_the_host, own_cgroups_root
from registries import registry

# As stock images do, it starts as root, takes its volume and drops root.
SERVER = """chown web /data && echo $WORD >>/data/index.html &&
exec httpd -f -p 80 -u web -h /data"""
APP = """{id: /web, image: 127.0.0.1:5000/web, port: 80, health: /,
domains: [web.example], volumes: {/data: 10GiB}, env: {WORD: {secret: word}}}"""
JOB = """{id: /job, image: 127.0.0.1:5000/web, env: {WORD: {secret: word}},
cmd: 'grep TestOS /etc/os-release && test $WORD'}"""


class LocalCluster(unittest.TestCase):
    """The ports are those of a network namespace of its own."""

    def setUp(self):
        leave_the_host()
        self.files = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.files.chmod(0o755)
        self.work = self.files / "local"
        self.cgroups = self.enterContext(own_cgroups_root())

    def agora(self, *arguments, stdin=None, code=0):
        login = ["--ca-file", self.work / "ca.pem",
                 "--token-file", self.work / "admin.token"]
        done = subprocess.run(
            [BIN / "agora", "--master=127.0.0.1:7050",
             *(login if login[1].exists() else ()), *arguments],
            input=stdin, text=True, timeout=100, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    @contextlib.contextmanager
    def local(self, *flags):
        log = self.files / "log"
        with log.open("w") as out, subprocess.Popen(
            [BIN / "agorad", "local", "--agents=1", f"--work-dir={self.work}",
             "--resources=cpus:8;mem:4096;disk:50000",
             f"--agent-setting=cgroups-root={self.cgroups}",
             f"--end-with-parent={os.getpid()}", *flags], stderr=out,
        ) as process:
            try:
                eventually(lambda: socket.create_connection(
                    ("127.0.0.1", 8080))).close()
                eventually(lambda: socket.create_connection(
                    ("127.0.0.1", 7050))).close()
                eventually(lambda: "attached" in self.agora("agents"))
                # A deployment can be over before the balancer has started.
                if "--balancer" in flags:
                    eventually(lambda: socket.create_connection(
                        ("127.0.0.1", 8000))).close()
                yield
            finally:
                process.terminate()


class LocalClusterTest(LocalCluster):
    def await_page(self, text):
        eventually(lambda: request(
            "127.0.0.1:8000", "/", headers={"Host": "web.example"}
        ).data == text)

    def test_app_keeps_its_secret_and_data_when_the_cluster_turns_secure(self):
        self.enterContext(registry(self.files, "127.0.0.1:5000"))
        copy(write_layout(self.files / "web", Cmd=["sh", "-c", SERVER]),
             "docker://127.0.0.1:5000/web")
        with self.local():
            self.agora("secret", "set", "word", stdin="xyzzy")
        with self.local("--balancer"):
            self.assertIn("word", self.agora("secret", "list"))
            self.assertNotIn("warning", self.agora(
                "app", "deploy", "-", "--wait", stdin=APP))
            self.await_page(b"xyzzy\n")
            self.agora("job", "deploy", "-", stdin=JOB)
            self.agora("job", "run", "/job", "--wait")
            self.check_export()
            self.agora("app", "scale", "/web", "0", "--wait")
        self.assertEqual(
            [path.name for path in self.work.rglob("*")
             if path.is_file() and b"xyzzy" in path.read_bytes()],
            ["index.html"])
        with self.local("--balancer", "--secure"):
            for role in "*", "services":
                self.agora("policy", "set", role, "--user-namespace")
            self.agora("app", "deploy", "-", "--wait", stdin=APP)
            self.await_page(b"xyzzy\nxyzzy\n")
            self.agora("job", "run", "/job", "--wait")

    def check_export(self):
        site = self.files / "site"
        for flags in [], ["--short"]:
            self.agora("export", "--out", site, "--force", *flags)
            for name in "apps/web.yaml", "jobs/job.yaml":
                text = (site / name).read_text()
                self.assertEqual("docker:" in text, not flags, text)
            self.assertIn("2 unchanged", self.agora("apply", site, "--dry-run"))

    def test_no_secrets_where_other_machines_may_connect(self):
        with self.local("--insecure-listen"):
            self.assertIn("without --secure", self.agora(
                "secret", "set", "word", stdin="x", code=1))
