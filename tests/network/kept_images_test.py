# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Built images on three servers of `agorad init`, with its defaults."""
import hashlib
import http.client
import json
import re
import shutil
import ssl
import subprocess
import unittest

from builds_test import LIFETIME, SERVER, publish_base
from fixture import IdleSite
from host import until
from restic_fixture import PASSWORD, unpack_repository


class Servers(IdleSite):
    firewalls = ()

    def setup_command(self, host, *words):
        return super().setup_command(
            host, *words,
            f"--master-setting=unused-image-lifetime={2 * LIFETIME}s",
            "--master-setting=agent-timeout=10s")


def images_on(host):
    return {one.name for one in host.data.glob("master/images/*/images/*")}


class KeptImagesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = site = Servers(servers=3)
        publish_base(site)
        site.init()
        for host in site.masters[1:]:
            site.join(host, "server")
        site.insist("app", "list")

    def token(self, name, *flags):
        (self.site.directory / f"{name}.token").write_text(
            self.site.agora("token", "create", *flags))
        return name

    def up(self, project, page, *flags, token="admin", server=0):
        """As a pipeline does it, through one port."""
        directory = self.site.directory / project
        directory.mkdir(exist_ok=True)
        (directory / "Dockerfile").write_text(
            SERVER + "RUN cat /proc/[0-9]*/environ >/www/variables; :")
        (directory / "index.html").write_text(page)
        return subprocess.run(
            [self.site.programs / "agora", "up", "--wait", *flags], env={
                "AGORA_MASTER":
                    f"https://{self.site.masters[server].address}:5050",
                "AGORA_CA_FILE": self.site.directory / "ca.pem",
                "AGORA_TOKEN": self.secret(token)},
            cwd=directory, text=True, timeout=200, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def release(self, *arguments, **options):
        done = self.up(*arguments, **options)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def secret(self, token):
        return (self.site.directory / f"{token}.token").read_text().strip()

    def inside(self, app, file, **options):
        return self.site.insist("exec", app, "--", "cat", file, **options)

    def image_of(self, app, **options):
        return re.search(r"images\.agora\.invalid/[\w/]+@sha256:\w+",
                         self.site.agora("-o", "json", "app", "show", app,
                                         **options))[0]

    def status_of(self, token, method, path, body=None):
        link = http.client.HTTPSConnection(
            self.site.leader().address, 5050, timeout=30,
            context=ssl.create_default_context(
                cafile=self.site.directory / "ca.pem"))
        link.request(method, path, body and json.dumps(body), {
            "Authorization": f"Bearer {self.secret(token)}"} if token else {})
        return link.getresponse().status

    def test_a_domain_without_its_certificate_is_not_said_to_answer(self):
        self.site.agora("certificate", "configure", "--private=other.example")
        self.addCleanup(self.site.agora, "certificate", "configure",
                        "--private=*")
        self.assertIn(
            "will answer at https://late.example once it has a certificate",
            self.release("late", "one", "--domain=late.example"))
        self.site.agora("project", "remove", "late")

    def test_a_projects_token_ships_https_and_reaches_no_other_project(self):
        token = self.token("ci", "--project", "shop")
        self.assertIn(" at https://shop.example", self.release(
            "shop", "one", "--domain=shop.example", token=token))

        def get(scheme):
            return subprocess.run(
                ["curl", "-sk", "--noproxy", "*", "-w", " %{http_code}",
                 "--connect-to", f"::{self.site.masters[0].address}:",
                 f"{scheme}://shop.example/"],
                capture_output=True, text=True).stdout
        until("HTTPS answers", lambda: get("https") == "one 200")
        self.assertRegex(get("http"), "30[178]$")
        variables = self.inside("/shop/web", "/www/variables")
        self.assertIn("PATH=", variables)
        self.assertNotIn(self.secret(token), variables)
        (self.site.directory / "shop/index.html").write_text("two")
        subprocess.run(
            "tar cC shop . | curl --fail-with-body -sS --noproxy '*' -T - "
            f"--cacert ca.pem --oauth2-bearer {self.secret(token)} https://"
            f"{self.site.masters[1].address}:5050/agora/v1/projects/shop >out",
            shell=True, check=True, cwd=self.site.directory)
        self.assertEqual(get("https"), "two 200")
        self.assertEqual(self.site.agora(
            "exec", "/shop/web", "--", "stat", "-c%a", "/www/index.html"),
            "644\n")
        for name, status in ("shop/web", 200), ("bank/web", 403):
            self.assertEqual(self.status_of(token, "POST", "/agora/images", {
                "role": "*", "name": name, "source": "x"}), status)

    def test_tenants_build_under_their_policy_and_see_only_their_own(self):
        for tenant in "a", "b":
            self.site.agora("tenant", "create", tenant,
                            "--limit=mem:2048;disk:2048")
            self.token(tenant, "--tenant", tenant)
        refused = self.up("own", "of a", token="a")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("--user-namespace", refused.stdout)
        for tenant in "a", "b":
            self.site.agora("policy", "set", tenant, "--user-namespace")
        self.release("own", "of a", token="a")
        self.assertEqual(
            self.inside("/own/web", "/www/index.html", token="a"), "of a")

        image = self.image_of("/own/web", token="a")
        (self.site.directory / "copy.json").write_text(json.dumps(
            {"id": "/copy", "image": image, "cpus": 0.1}))
        copy = self.site.tool("app", "deploy", "copy.json", "--wait",
                              "--wait-timeout=60s", token="b")
        self.assertIn("keeps no such image", copy.stderr + copy.stdout)
        blob = (f"/agora/image-store/{hashlib.sha256(b'a').hexdigest()}/"
                + image.rpartition(":")[2])
        for token, status in (None, 401), ("b", 403):
            self.assertEqual(self.status_of(token, "GET", blob), status)
        self.assertEqual(self.status_of("b", "POST", "/agora/images", {
            "role": "a", "name": "own/web", "source": "x"}), 403)

    def test_each_service_is_built_where_it_may_run(self):
        folder = self.site.directory / "placed"
        # One build for each release: an unused image expires here in seconds.
        for name, host in zip("ab", self.site.masters):
            (folder / name).mkdir(parents=True)
            (folder / name / "source").write_text(name)
            (folder / name / "Dockerfile").write_text(SERVER)
            (folder / "compose.yaml").write_text(json.dumps({"services": {
                name: {"build": name, "scale": 0, "deploy": {"placement": {
                    "constraints": [f"node.hostname == {host.address}"]}}}}}))
            self.release("placed", "")
            until("its cache has the sources", lambda: list(host.data.glob(
                "agent/builds/*/sources/"
                + hashlib.sha256(name.encode()).hexdigest())))

    def test_the_loss_of_the_builder_loses_no_image_and_stops_no_release(self):
        said = self.release("lost", "one")
        first = self.image_of("/lost/web").rpartition(":")[2]
        for host in self.site.masters:
            self.assertIn(first, images_on(host))
        builder, = (host for host in self.site.masters
                    if f" on {host.address}\n" in said)
        other = self.site.masters.index(builder) - 1
        with builder.powered_off():
            self.site.leader()
            self.assertNotIn(f" on {builder.address}\n", self.release(
                "lost", "two", server=other))
            second = self.image_of("/lost/web").rpartition(":")[2]
            self.assertEqual(sum(second in images_on(host)
                                 for host in self.site.masters), 2)
            shutil.rmtree(builder.data / "master/images")
        until("it has its copies",
              lambda: {first, second} <= images_on(builder))

    def test_a_release_fails_if_no_second_server_can_keep_its_image(self):
        self.release("alone", "one")
        others = [host for host in self.site.masters
                  if host is not self.site.leader()]
        for host in others:
            host.shell("chmod a-w /srv/data/master/images/*/blobs")
        done = self.up("alone", "two")
        for host in others:
            host.shell("chmod u+w /srv/data/master/images/*/blobs")
        self.assertIn("no second server keeps a copy", done.stdout)
        self.assertEqual(self.inside("/alone/web", "/www/index.html"), "one")
        self.assertNotIn("building", self.release("alone", "two"))

    def test_a_restored_site_runs_its_images_without_a_build(self):
        site, shared = self.site, self.site.directory.parent / "offsite"
        self.release("saved", "kept")
        shared.mkdir()
        repository = unpack_repository(shared)
        unpack_repository(repository).rename(repository / "agora-cluster")
        (shared / "password").write_text(PASSWORD)
        subprocess.run(["chmod", "-R", "a+rwX", shared], check=True)
        shared.parent.chmod(0o755)
        access = ("--password-file", str(shared / "password"))
        site.agora("repository", "add", "offsite", repository, *access)
        site.agora("backup", "--to", "offsite")
        spare = site.add_host()
        spare.shell(site.setup_command(
            spare, "init", "--restore", str(repository), *access, "--key-file",
            str(site.masters[0].data / "master/security/cluster.key")))
        until("the app runs there", lambda: spare.shell(
            "agora exec /saved/web -- cat /www/index.html || :") == "kept")
        spare.power_off()
