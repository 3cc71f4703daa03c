# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""curl releases a project, which can read nothing else on the master."""
import io
import json
import ssl
import subprocess
import tarfile

from cluster import eventually
from images import entry, link
from project_settings import SettingsCases
from projects import ProjectsBase
from secure import dial


class ProjectUploadsTest(SettingsCases, ProjectsBase):
    def begin(self, name, *flags):
        self.name = name
        self.token = self.create_token("--project", name, "--name", "ci",
                                       *flags)
        self.addCleanup(self.tool, "down", "-p", name, token=self.token)

    def compose(self, command="exec sleep 900", top=(), **keys):
        return json.dumps({**dict(top), "services": {"web": {
            "image": self.image, "network_mode": "none",
            "stop_grace_period": "0s", "command": ["sh", "-c", command],
            "x-agora": {"minReadySeconds": 1, "backoffSeconds": 0.1},
            **keys}}}).encode()

    def archive(self, compose, *entries, mode="w", **options):
        data = io.BytesIO()
        with tarfile.open(fileobj=data, mode=mode, **options) as tar:
            for info, content in entry("compose.yaml", compose), *entries:
                tar.addfile(info, io.BytesIO(content))
        return data.getvalue()

    def curl(self, body, query="", token=None, source="-"):
        done = subprocess.run(
            ["curl", "-sS", "--fail-with-body", "--cacert",
             self.cluster.ca_file, "--oauth2-bearer", token or self.token, "-T",
             source, f"https://{self.master}/agora/v1/projects/{self.name}"
             + query], input=body, capture_output=True, timeout=100)
        return done.returncode, (done.stdout + done.stderr).decode()

    def assertReleases(self, *arguments, **options):
        status, said = self.curl(*arguments, **options)
        self.assertEqual(status, 0, said)

    def assertRefuses(self, text, *arguments, **options):
        status, said = self.curl(*arguments, **options)
        self.assertEqual(status, 22, said)
        self.assertRegex(said, text)
        return said

    def inside(self, command):
        return self.agora("exec", f"/{self.name}/web", "--", "sh", "-c",
                          command)

    def test_an_archive_is_released_with_the_stored_variables(self):
        self.begin("blog")
        value = 'a "b" $c \\n\nd'
        self.agora("project", "set", "blog", f"KEY={value}", "TAG=7",
                   token=self.token)
        self.assertEqual(self.agora("project", "variables", "blog"),
                         "KEY\nTAG\n")
        self.assertFails("operate", "project", "variables", "shop",
                         token=self.viewer)
        compose = self.compose(
            env_file=".env", volumes=["./conf:/conf:ro"],
            environment={"V": "v${TAG:?}", "LEAK": "${AGORA_TOKEN:-none}"})
        self.assertReleases(self.archive(
            compose, entry("conf/page", b"one"),
            pax_headers={"comment": "ab" * 20}), "?message=Fix%20it")
        self.assertEqual(self.inside('echo $V $LEAK; cat /conf/*; echo "$KEY"'),
                         f"v7 none\none{value}\n")
        self.assertRegex(self.agora("project", "releases", "blog"),
                         "abababa +Fix it +ci ")
        self.assertRefuses("rolled back to release 1", self.archive(
            self.compose("exit 3"), mode="w:gz"), "?wait_timeout=8")
        self.assertEqual(self.inside("echo $V"), "v7\n")

        # The tool gets the same, and not what a developer has in .env.
        (folder := self.cluster.directory / "blog").mkdir()
        (folder / ".env").write_text("TAG=dev")
        (file := folder / "compose.yaml").write_bytes(
            self.compose(environment={"V": "w$TAG"}, env_file=".env"))
        self.agora("up", "-f", file, "--wait", token=self.token)
        self.assertEqual(self.inside("echo $V $TAG"), "w7 7\n")
        self.assertReleases(subprocess.check_output(
            ["tar", "-cC", folder.parent, "blog/compose.yaml"]))
        self.agora("project", "unset", "blog", "TAG")
        self.assertReleases(b"", source=file)
        self.assertEqual(self.inside("echo $V"), "w\n")
        self.assertEqual(
            list(self.cluster.directory.glob("master1/uploads/*")), [])

    def test_nothing_outside_of_the_upload_is_read_or_written(self):
        self.begin("nosy")
        (outside := self.cluster.directory / "outside.env").write_text(
            "X: sesame")
        (other := self.cluster.directory / "other.yaml").write_bytes(
            self.compose(environment={"X": "sesame"}))
        planted = self.cluster.directory / "planted"
        for compose, *entries in [
            (self.compose(env_file=str(outside)),),
            (self.compose(env_file="../../../../../outside.env"),),
            (self.compose(env_file="a"), link("a", str(outside))),
            (self.compose(env_file="a"),
             link("a", str(outside), tarfile.LNKTYPE)),
            (self.compose(), link(".env", str(outside))),
            (self.compose(volumes=[f"{outside}:/x:ro"]),),
            (self.compose(top={"secrets": {"s": {"file": str(outside)}}},
                          secrets=["s"]),),
            (json.dumps({"include": [str(other)]}).encode(),),
            (self.compose(), entry("disk", type=tarfile.BLKTYPE)),
            (self.compose(), entry("../../../../../planted")),
            (self.compose(), link("a", str(planted.parent)),
             entry("a/planted")),
        ]:
            with self.subTest(compose=compose, entries=entries):
                said = self.assertRefuses("denied|cannot",
                                          self.archive(compose, *entries))
                self.assertNotIn("sesame", said)
        self.assertFalse(planted.exists())
        self.assertNotIn("nosy", self.agora("app", "list"))

    def test_bad_requests_change_nothing(self):
        self.begin("wrong")
        whole = self.archive(self.compose(), entry("big", bytes(9000)))
        self.assertRefuses("only for the project", whole, token=self.victim)
        self.assertRefuses("operate", whole, token=self.viewer)
        self.assertRefuses("401", whole, token="wrong")
        self.assertRefuses("unknown", whole, "?pul=true")
        self.assertRefuses("wait_timeout", whole, "?wait_timeout=0")
        self.assertRefuses("send a tar file", b"")
        self.assertRefuses("cannot be unpacked", whole[:4000])
        self.assertRefuses("cannot give", self.compose(privileged=True))
        with open(large := self.cluster.directory / "large", "wb") as file:
            file.truncate(129 << 20)
        self.assertRefuses("413", b"", source=large)
        self.send_and_leave(self.compose(), missing=1)
        eventually(lambda: not list(
            self.cluster.directory.glob("master1/uploads/*")))
        self.assertNotIn("wrong", self.agora("app", "list"))

    def send_and_leave(self, body, missing=0):
        context = ssl.create_default_context(cafile=self.cluster.ca_file)
        with context.wrap_socket(dial(self.master),
                                 server_hostname="localhost") as client:
            client.sendall(
                f"PUT /agora/v1/projects/{self.name} HTTP/1.1\r\n"
                f"Host: localhost\r\nAuthorization: Bearer {self.token}\r\n"
                f"Content-Length: {len(body) + missing}\r\n\r\n".encode()
                + body)
            eventually(lambda: list(self.cluster.directory.glob(
                "master1/uploads/*/" + ("files" if missing else "output"))))

    def test_a_closed_connection_abandons_no_release(self):
        self.begin("left")
        self.send_and_leave(self.archive(
            self.compose(environment={"V": "1"}), entry("a", bytes(9 << 20))))
        eventually(lambda: "serving" in self.agora("project", "list",
                                                   token=self.token))
        self.assertEqual(self.inside("echo $V"), "1\n")
