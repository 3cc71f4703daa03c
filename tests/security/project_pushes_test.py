# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Real git releases a project. The judge is the file that its task has."""
import json
import os
import re
import shutil
import subprocess

from git_clone import Clone
from projects import ProjectsBase

LFS_POINTER = ("version https://git-lfs.github.com/spec/v1\n"
               f"oid sha256:{'0' * 64}\nsize 9\n")


class ProjectPushesTest(ProjectsBase):
    def begin(self, name, *flags):
        self.name = name
        self.token = self.create_token("--project", name, "--name", "ci",
                                       *flags)
        self.addCleanup(self.tool, "down", "-p", name, token=self.token)
        return self.clone(name)

    def url(self, token=None):
        return f"https://me:{token or self.token}@{self.master}/git/{self.name}"

    def clone(self, folder, *source):
        return Clone(self.cluster.directory / folder,
                     GIT_SSL_CAINFO=self.cluster.ca_file
                     ).create(self.url(), *source)

    def site(self, page, command="exec sleep 900", **keys):
        return {"site/page": page, "compose.yaml": json.dumps({"services": {
            "web": {"image": self.image, "network_mode": "none",
                    "volumes": ["./site:/site:ro"], "stop_grace_period": "0s",
                    "command": ["sh", "-c", command],
                    "x-agora": {"minReadySeconds": 1, "backoffSeconds": 0.1},
                    **keys}}})}

    def ci(self, *words):
        return self.agora(*words, token=self.token)

    def page(self):
        return self.ci("exec", f"/{self.name}/web", "--", "cat", "/site/page")

    def assertAccepted(self, clone, *words):
        is_accepted, said = clone.push(*words)
        self.assertTrue(is_accepted, said)
        return said

    def assertRefused(self, text, clone, *words):
        is_accepted, said = clone.push(*words)
        self.assertFalse(is_accepted, said)
        self.assertRegex(said, text)
        return said

    def test_a_push_is_accepted_exactly_when_its_release_succeeds(self):
        dev = self.begin("blog")
        first = dev.commit("Add a $(page) \u00fc", {
            **self.site("one"), "large": os.urandom(3 << 20),
            ".gitattributes": "site export-ignore"})
        self.assertRegex(self.assertAccepted(dev, "main"),
                         "(?s)remote: main is the production.*release 1")
        self.assertEqual(self.page(), "one")
        self.assertRegex(self.ci("project", "releases", "blog"),
                         rf"{first[:7]} +Add a \$\(page\) \u00fc +ci ")

        dev.commit("Crash", self.site("two", "exit 3"))
        said = self.assertRefused("rolled back to release 1", dev, "main",
                                  "-o", "wait_timeout=8")
        self.assertLess(int(re.search(r"Total (\d+)", said)[1]), 6, said)
        self.assertNotIn("MiB", said)
        self.assertEqual(self.page(), "one")
        self.assertEqual(dev.git("rev-parse", "agora/main"), first)

        dev.commit("Mend", {**self.site("three"), "site/a": bytes(2 << 20)})
        shutil.rmtree(self.cluster.directory / "master1/pushes")
        self.assertAccepted(dev, "main")
        self.assertEqual(self.page(), "three")
        self.ci("project", "rollback", "blog", "--wait")
        self.assertEqual(self.page(), "one")
        self.assertAccepted(dev, "main")
        self.assertEqual(self.page(), "three")
        releases = self.ci("project", "releases", "blog")
        dev.git("tag", "--message=Annotated", "v3")
        self.assertAccepted(dev, "v3:refs/heads/main")
        self.assertEqual(self.ci("project", "releases", "blog"), releases)
        dev.git("fetch", "--all")

        self.ci("project", "remove", "blog", "--yes")
        self.assertFails("no production branch", "project", "branch", "blog",
                         token=self.token)

    def test_a_tenants_teammate_and_pipeline_push_too(self):
        self.agora("policy", "set", "team", "--user-namespace")
        dev = self.begin("wiki", "--tenant", "team")
        dev.commit("First", self.site("one"))
        mate = self.clone("mate", dev)
        dev.commit("Second", self.site("two"))
        self.assertAccepted(dev, "main")

        mate.commit("Without the second", self.site("mine"))
        self.assertRefused("which this branch lacks", mate, "main")
        self.assertEqual(self.page(), "two")
        self.assertAccepted(mate, "main", "-o", "force")
        self.assertEqual(self.page(), "mine")

        mate.commit("Third", self.site("three"))
        pipeline = self.clone("pipeline", mate, "--depth=1")
        pipeline.git("checkout", "--detach")
        self.assertAccepted(pipeline, "HEAD:main")
        self.assertEqual(self.page(), "three")

    def test_only_the_production_branch_is_released(self):
        dev = self.begin("older")
        odd = "f\u00fcr/$(x);'<b>\"#"
        dev.commit("No project", {"README": ""})
        self.assertRefused("Dockerfile", dev, "main:mistake")
        dev.commit("First", self.site("one"))
        self.ci("up", "-f", dev.folder / "compose.yaml", "--wait")
        dev.commit("Second", self.site("two"))
        self.assertRefused("no production branch yet", dev, "main")
        self.assertFails("branch's name", "project", "branch", "older", "a b",
                         token=self.token)
        self.ci("project", "branch", "older", odd)
        self.assertEqual(self.ci("project", "branch", "older"), odd + "\n")
        self.assertRefused("releases only the branch", dev, "main")
        self.assertRefused("cannot be deleted", dev, f":{odd}")
        self.assertEqual(self.page(), "one")
        self.assertAccepted(dev, f"main:{odd}")
        self.assertEqual(self.page(), "two")
        self.ci("project", "branch", "older", "--unset")
        self.assertRefused("no production branch yet", dev, f"main:{odd}")

    def test_bad_pushes_change_nothing(self):
        dev = self.begin("wrong")
        good = dev.commit("First", self.site("one"))
        dev.git("tag", "v1")
        self.assertRefused("is no branch", dev, "v1")
        self.assertRefused("one branch at a time", dev, "main", "main:other")
        self.assertRefused("is unknown", dev, "main", "-o", "dry_run")
        self.assertRefused("wait_timeout", dev, "main", "-o", "wait_timeout=0")
        for token, text in ((self.victim, "only for the project"),
                            (self.viewer, "operate"),
                            ("wrong", "Authentication failed")):
            dev.git("remote", "set-url", "agora", self.url(token))
            self.assertRefused(text, dev, "main")
        dev.git("remote", "set-url", "agora", self.url().replace(
            "/git/wrong", "/git/wrong.git"))

        dev.git("update-index", "--add", "--cacheinfo", f"160000,{good},a/lib")
        dev.git("commit", "-m", "A submodule")
        self.assertRefused("a/lib. is a submodule", dev, "main")
        (outside := self.cluster.directory / "outside.env").write_text("X=key")
        for text, files in (
                ("a.png. is a pointer of Git LFS", {"a.png": LFS_POINTER}),
                ("cannot give", self.site("one", privileged=True)),
                ("denied", self.site("one", env_file=str(outside)))):
            dev.git("reset", "--hard", good)
            dev.commit("Bad", files)
            self.assertRefused(text, dev, "main")
        dev.git("reset", "--hard", good)
        for name in "core", "pack":
            dev.git("config", f"{name}.compression", "0")
        dev.commit("Large", {"large": bytes(129 << 20)})
        self.assertRefused("at most 128 MiB", dev, "main")
        self.assertNotIn("wrong", self.agora("app", "list"))
        self.assertFails("no production branch", "project", "branch", "wrong")

    def post(self, body, token=None):
        return subprocess.run(
            ["curl", "-s", "--cacert", self.cluster.ca_file, "-H",
             "Content-Type: application/x-git-receive-pack-request",
             "--data-binary", "@-", self.url(token) + "/git-receive-pack"],
            input=body, capture_output=True, timeout=100).stdout

    def test_a_token_cannot_release_what_another_has_pushed(self):
        dev = self.begin("private")
        commit = dev.commit("No project", {"README": ""})
        self.assertRefused("Dockerfile", dev, "main")
        line = (f"{'0' * 40} {commit} refs/heads/main\0"
                "report-status side-band-64k").encode()
        commands = b"%04x%s0000" % (len(line) + 4, line)
        empty_pack = subprocess.check_output(
            ["git", "-C", dev.folder, "pack-objects", "--stdout", "-q"],
            input=b"")
        other = self.create_token("--project", "private")
        self.assertIn(b"Dockerfile", self.post(commands + empty_pack))
        self.assertIn(b"cannot unpack", self.post(commands + empty_pack, other))
        self.assertIn(b"ng refs/heads/main", self.post(commands + b"PACK"))
        for body in (b"", b"zzzz", b"0003", b"ffffa", commands[:-4],
                     b"0005a0000"):
            self.assertIn(b"no push of git", self.post(body), body)
