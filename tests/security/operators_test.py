# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The operator of `agora framework new`, managed, on a secure cluster."""
import json
import pathlib
import shutil
import tempfile
import urllib.request

from cluster import BIN, eventually
from secure import IS_ROOT, ROOT, SecureTest


class OperatorsTest(SecureTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        shared = pathlib.Path(cls.enterClassContext(
            tempfile.TemporaryDirectory(dir="/opt" if IS_ROOT else None)))
        shared.chmod(0o755)
        shutil.copy(BIN / "../tests/my-operator", shared)
        shutil.copy(BIN / "agora-postgres", shared)
        cls.programs = shared
        cls.definition = (
            ROOT / "tools/agora/template/operator/framework.json"
        ).read_text().replace("/usr/local/bin", str(shared))
        cls.cluster.start_services("--root")

    def call(self, *words):
        return self.agora("framework", "call", "my-operator", *words)

    def site(self):
        done = self.tool("framework", "call", "my-operator", "GET", "/sites/a")
        site = json.loads(done.stdout or "{}")
        return site.get("ready") and site

    def refuse_upgrade_that_cannot_load(self):
        """Another program cannot read its keys."""
        other = json.loads(self.definition)
        other["args"] = [str(self.programs / "agora-postgres"), "serve"]
        other.pop("cmd", None)
        done = self.tool("framework", "deploy", "-", "--wait",
                         stdin=json.dumps(other))
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("cannot read its key", done.stdout + done.stderr)
        why = json.loads(self.agora("explain", "framework", "my-operator",
                                    "--output", "json"))
        self.assertIn("its parent says", why["general"][0])
        self.assertNotIn("REVIVE", str(why))
        self.agora("framework", "deploy", "-", "--wait", "--force",
                   stdin=self.definition)
        eventually(self.site)

    def test_its_app_serves_survives_a_prune_and_outlives_it(self):
        token = self.agora("token", "create", "--level", "operator")
        self.agora("secret", "set", "apps-token", "--role", "my-operator",
                   stdin=token)
        self.agora("framework", "deploy", "-", "--wait", stdin=self.definition)
        self.call("PUT", "/sites/a", "--json", '"hello"')
        self.assertRegex(self.call("GET", "/metrics"), r"\n# TYPE .*\n\w")
        address = eventually(self.site)["addresses"][0]
        with urllib.request.urlopen(f"http://{address}/", timeout=30) as page:
            self.assertEqual(page.read(), b'"hello"')
        eventually(lambda: "It is served on" in self.agora(
            "explain", "app", "/sites/a"))

        files = self.cluster.directory / "site"
        self.agora("export", "--out", files)
        exported = "".join(one.read_text() for one in files.rglob("*.yaml"))
        self.assertNotIn("/sites/a", exported)
        for group in [*files.rglob("*sites*")]:
            shutil.rmtree(group) if group.is_dir() else group.unlink()
        self.assertNotIn("/sites", self.agora("apply", files, "--prune"))

        self.assertFails("belongs to the framework my-operator", "app",
                         "destroy", "/sites", "--group")
        self.refuse_upgrade_that_cannot_load()

        self.agora("framework", "remove", "my-operator", "--yes")
        with urllib.request.urlopen(f"http://{address}/", timeout=30) as page:
            self.assertEqual(page.status, 200)
        self.assertFails("no managed framework", "framework", "call",
                         "my-operator", "GET", "/sites/a")
