# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Two tenants with default policies share an agent's files and images."""

import base64
import collections
import functools
import hashlib
import http.server
import itertools
import json
import lzma
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import tarfile
import tempfile
import threading
import unittest
import zlib
from unittest import mock

from cluster import Cluster, eventually, request
from images import MEDIA, SERVERS, entry, write_layout
from secure import IS_ROOT, marathon
from two_tenants import TwoTenantsTest

PASSWORD = "open-sesame-7"
BCRYPT = "$2b$04$arh8EK3vWNiKwi.8vYttkO0jmTq8tTesrom5owUGn40kfz8WvZ2Yy"
NUMBERS = itertools.count()


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def login_file(registry, password=PASSWORD):
    return json.dumps(
        {"auths": {registry: {"auth": encoded(f"me:{password}")}}}
    )


def image(name, login=None, **docker):
    """The fields of an app that prints its image's /mark."""
    fields = {"cmd": "cat /mark"}
    if login:
        docker["pullConfig"] = {"secret": "pull"}
        fields["secrets"] = {"pull": {"source": login}}
    docker["image"] = name
    return {**fields, "container": {"type": "MESOS", "docker": docker}}


class Files(http.server.SimpleHTTPRequestHandler):
    """Serves downloads, and below /v2 an open registry."""

    requests = collections.Counter()
    # A careless registry repeats the login in its errors.
    error_message_format = json.dumps({"errors": [{"message": "echoed"}]})

    def guess_type(self, path):
        return MEDIA + "manifest.v1+json"

    def log_message(self, *_):
        self.requests[getattr(self, "path", "")] += 1


@unittest.skipUnless(IS_ROOT, "tasks need a user other than the agent's")
class DownloadsTest(TwoTenantsTest):
    tenants = {"alpha": ("--limit", "disk:3;mem:4096"), "bravo": ()}

    @classmethod
    def setUpClass(cls):
        scratch = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.files = pathlib.Path(scratch)
        cls.files.chmod(0o755)
        agent_login = cls.files / "agent.json"
        agent_login.touch()
        cls.shape = {
            "resources": "cpus:16;mem:8192;disk:1024",
            "agent_flags": [
                f"--registry-auth-file={agent_login}",
                "--disk-check-interval=200ms",
                "--fetcher-cache-size=1MiB",
            ],
        }
        super().setUpClass()
        cls.work_dir = cls.cluster.directory / "agent1"
        cls.start_servers()
        agent_login.write_text(login_file(cls.registry))
        for tenant in cls.tenants:
            cls.set_secret(tenant, "login", login_file(cls.registry))

    @classmethod
    def start_servers(cls):
        (cls.files / "v2").mkdir()
        handler = functools.partial(Files, directory=cls.files)
        server = cls.enterClassContext(
            http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        )
        threading.Thread(target=server.serve_forever).start()
        cls.addClassCleanup(server.shutdown)
        cls.web = f"127.0.0.1:{server.server_port}"
        cls.registry = cls.cluster.reserve()
        (cls.files / "users").write_text(f"me:{BCRYPT}\n")
        config = {
            "version": "0.1",
            "http": {"addr": cls.registry},
            "auth": {"htpasswd": {"realm": "test", "path": "users"}},
            "storage": {"filesystem": {"rootdirectory": "registry"}},
        }
        (cls.files / "registry.yml").write_text(json.dumps(config))
        registry = subprocess.Popen(
            [SERVERS / "usr/bin/docker-registry", "serve", "registry.yml"],
            cwd=cls.files,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        cls.addClassCleanup(cls.enterClassContext(registry).kill)
        eventually(lambda: request(cls.registry, "/v2/").status == 401)

    @classmethod
    def set_secret(cls, tenant, name, value):
        cls.agora("--tenant", tenant, "secret", "set", name, stdin=value)

    def need(self, feature):
        [agent] = json.loads(self.agora("agents", "--output", "json"))["agents"]
        if reason := agent["isolation"].get("missing", {}).get(feature):
            self.skipTest(reason)

    def layout(self, mark):
        self.need("images")
        return write_layout(self.files / mark, [entry("mark", mark.encode())])

    def push(self, name, mark=None):
        reference = f"{self.registry}/{name}"
        subprocess.check_output(
            ["skopeo", "copy", "--dest-tls-verify=false"]
            + ["--authfile", self.files / "agent.json"]
            + [self.layout(mark or name), f"docker://{reference}"]
        )
        return reference

    def post(self, tenant, kind, definition):
        name = f"/n{next(NUMBERS)}"
        path = f"/tenants/{tenant}/v2/{kind}"
        answer = marathon(self.root, "POST", path, {"id": name, **definition})
        self.assertEqual(answer.status, 201, answer.data)
        self.addCleanup(
            marathon, self.root, "DELETE", f"{path}{name}?force=true"
        )
        return name

    def start(self, tenant, fields):
        app = {"cpus": 0.1, "mem": 32, "backoffSeconds": 300, **fields}
        app["cmd"] = f'echo "<$({app["cmd"]})>"; exec sleep 600'
        return self.post(tenant, "apps", app)

    def outcome(self, tenant, name):
        """What it has printed, or the failure that `explain` shows."""

        def look():
            shown = self.tool("--tenant", tenant, "app", "logs", name).stdout
            if ">" in shown:
                return shown[shown.index("<"):].strip()
            why = self.agora("--tenant", tenant, "explain", "app", name)
            return next(iter(re.findall("Last failure.*", why)), None)

        return eventually(look)

    def expect(self, tenant, fields, pattern):
        name = self.start(tenant, fields)
        self.assertRegex(self.outcome(tenant, name), pattern)

    def allow(self, tenant, *flags):
        self.agora("policy", "set", tenant, "--users", "nobody", *flags)
        self.addCleanup(self.agora, "policy", "remove", tenant)

    def test_cached_files_are_not_shared(self):
        uri = {"uri": f"http://{self.web}/file", "cache": True}
        app = {"cmd": "cat file", "fetch": [uri]}
        (self.files / "file").write_text("first")
        self.expect("bravo", app, "<first>")
        (self.files / "file").write_text("second")
        self.expect("alpha", app, "<second>")
        self.expect("bravo", app, "<first>")
        self.assertEqual(Files.requests["/file"], 2)
        eventually(lambda: self.cluster.get("/metrics/snapshot", "agent1")[
            "slave/cache_downloads_entries"] >= 2)

        # As an earlier version leaves it, with tasks that see the whole host.
        cache = self.work_dir / "fetched"
        self.cluster.kill("agent1")
        cache.chmod(0o755)
        old = cache / "65534"
        for partition in list(cache.iterdir()):
            shutil.rmtree(old, ignore_errors=True)
            partition.rename(old)
        self.cluster.start("agent1")
        (self.files / "file").write_text("third")
        self.expect("bravo", app, "<third>")
        listing = subprocess.run(
            ["ls", old], user="nobody", capture_output=True, text=True
        )
        self.assertIn("Permission denied", listing.stderr)

    def test_users_of_a_namespace_share_the_size_of_one_cache(self):
        self.need("userns")
        self.allow("bravo", "--user-namespace")
        (self.files / "large").write_bytes(bytes(600_000))
        app = image(self.push("mapped"), "login")
        app["fetch"] = [{"uri": f"http://{self.web}/large", "cache": True}]
        for user in "root", "web":
            self.expect("bravo", {**app, "user": user}, "<mapped>")
        cached = self.work_dir.glob("fetched/*/*")
        sizes = [file.stat().st_size for file in cached]
        self.assertEqual(sizes.count(600_000), 1)
        eventually(lambda: self.cluster.get("/metrics/snapshot", "agent1")[
            "slave/cache_images_bytes"])

    def test_image_of_127_layers_runs_also_in_a_user_namespace(self):
        self.need("userns")
        self.need("images")
        layers = [[entry(f"many/{n}", uid=n)] for n in range(126)]
        app = image(write_layout(self.files / "many", *layers))
        app["cmd"] = "echo $(ls /many | wc -l) $(stat -c %u /many/[17] /bin/sh)"
        paths = "--host-paths", f"{self.files}/many:ro"
        self.allow("alpha", *paths)
        self.allow("bravo", *paths, "--user-namespace")
        for tenant in "alpha", "bravo":
            self.expect(tenant, app, "<126 1 7 0>")
        self.assertTrue(list(self.work_dir.glob("images/stacked/*/127")))

    def test_links_do_not_lead_out_of_the_host_paths(self):
        self.expect("bravo", {"cmd": "echo hers | tee diary"}, "<hers>")
        allowed = self.files / "allowed"
        allowed.mkdir()
        (allowed / "own").write_text("own")
        (allowed / "in").symlink_to("own")
        # The search fails if the agent removes a directory meanwhile.
        diary = eventually(lambda: next(self.work_dir.rglob("diary")))
        (allowed / "out").symlink_to(diary)
        (allowed / "system").symlink_to("/etc/os-release")
        (allowed / "image").symlink_to(self.files / "local")
        self.allow("alpha", "--host-paths", f"{allowed}:ro")
        cases = {"in": "<own>", "system": "NAME=", "out": "leads out"}
        for name, text in cases.items():
            app = {"cmd": f"cat {name}", "uris": [f"file://{allowed}/{name}"]}
            self.expect("alpha", app, text)

        local = self.layout("local")
        self.allow("bravo", "--host-paths", f"{self.files}/local:ro")
        self.expect("bravo", image(local), "<local>")
        self.expect("alpha", image(local), "does not allow")
        self.expect("alpha", image(f"oci:{allowed}/image:latest"), "leads out")

    def test_downloads_stay_within_the_disk_limit(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        stalled = f"http://127.0.0.1:{silent.getsockname()[1]}/stalled"
        for name in "ab":
            (self.files / name).write_bytes(bytes(2 << 20))
        uris = [f"http://{self.web}/{name}" for name in "ab"] + [stalled]
        for tenant, disk, text in (
            # A scan may see the full file before the fetcher has ended.
            ("bravo", 1, "exceed the task's disk limit|disk limit of 1 MiB"),
            ("bravo", 3, "exceeded its disk limit of 3 MiB"),
            ("alpha", 0, "requests no disk"),
        ):
            app = {"cmd": "true", "disk": disk, "uris": uris}
            self.expect(tenant, app, text)

    def test_extraction_stays_within_the_memory_limit(self):
        self.need("mem")
        # One name, so that little of it is on the disk at a time.
        member = tarfile.TarInfo("zeros")
        member.size = 1 << 19
        tar = (member.tobuf() + bytes(member.size)) * 300 + bytes(1024)
        archive = bytearray(lzma.compress(tar, preset=0))
        # The block's header, as `xz --lzma2=dict=256MiB` writes it.
        archive[16] = 32
        archive[20:24] = zlib.crc32(archive[12:20]).to_bytes(4, "little")
        (self.files / "wide.txz").write_bytes(archive)
        app = {"cmd": "ls zeros", "uris": [f"http://{self.web}/wide.txz"]}
        self.expect("alpha", app, "needs more memory than the task has")
        # The thread sanitizer's shadow memory counts too.
        enough = 1536 if "TSAN_OPTIONS" in os.environ else 256
        self.expect("alpha", {**app, "mem": enough}, "<zeros>")

    def test_private_image_is_not_served_from_the_cache(self):
        name = self.push("private")
        self.expect("bravo", image(name, "login"), "<private>")
        headers = {
            "Accept": MEDIA + "manifest.v1+json",
            "Authorization": "Basic " + encoded(f"me:{PASSWORD}"),
        }
        path = "/v2/private/manifests/latest"
        manifest = request(self.registry, path, headers=headers).data
        digest = "sha256:" + hashlib.sha256(manifest).hexdigest()
        for reference in name, f"{name}@{digest}":
            self.expect("alpha", image(reference), "no login in pullConfig")

        # Another registry has all of the image but its last layer.
        blobs = self.files / "v2/copy/blobs"
        blobs.mkdir(parents=True)
        blobs.with_name("manifests").mkdir()
        (blobs.with_name("manifests") / digest).write_bytes(manifest)
        for blob in (self.files / "private/blobs/sha256").iterdir():
            shutil.copy(blob, blobs / f"sha256:{blob.name}")
        (blobs / json.loads(manifest)["layers"][-1]["digest"]).unlink()
        self.expect("alpha", image(f"{self.web}/copy@{digest}"), "reading blob")

    def test_tags_resolve_for_each_tenant_and_images_are_stored_once(self):
        name = self.push("moving", "one")
        for tenant in "alpha", "bravo":
            self.expect(tenant, image(name, "login"), "<one>")
        marks = self.work_dir.glob("images/*/*/rootfs/mark")
        self.assertEqual([mark.read_text() for mark in marks].count("one"), 1)
        self.push("moving", "two")
        self.expect("alpha", image(name, "login", forcePullImage=True), "<two>")
        # Without a login, its own cache stands in for the registry.
        self.expect("bravo", image(name), "<one>")
        self.expect("bravo", image(name, "login"), "<two>")

    def test_login_of_the_agent_needs_a_policy(self):
        app = image(self.push("site"))
        self.allow("alpha", "--agent-registry-login")
        self.expect("alpha", app, "<site>")
        self.expect("bravo", app, "does not allow the agent's")
        self.doCleanups()
        self.expect("alpha", app, "does not allow the agent's")

    def test_bad_logins_are_explained(self):
        app = image(self.push("locked"), "bad")
        for value, text in (
            (login_file(self.registry, "wrong"), "registry refuses access"),
            (login_file("other.example"), "logins for 'other.example'"),
            (f"me:{PASSWORD}", "is not JSON"),
        ):
            self.set_secret("alpha", "bad", value)
            self.expect("alpha", app, text)
        self.set_secret("alpha", "bad", login_file(self.web, "echoed"))
        self.expect("alpha", image(f"{self.web}/none", "bad"), "withheld")
        # Without an entry, pullConfig names the secret itself.
        del app["secrets"]
        app["container"]["docker"]["pullConfig"]["secret"] = "bad"
        self.expect("alpha", app, "logins for")

    def test_pods_have_logins(self):
        pulled = {"id": self.push("pod"), "pullConfig": {"secret": "pull"}}
        container = {
            "name": "c",
            "resources": {"cpus": 0.1, "mem": 32},
            "image": {"kind": "DOCKER", **pulled},
            "exec": {"command": {"shell": 'echo "<$(cat /mark)>"; sleep 600'}},
        }
        pod = {"containers": [container]}
        answer = marathon(self.root, "POST", "/v2/pods", {"id": "/x", **pod})
        self.assertRefused(answer, 422, "/image/pullConfig")
        pod["secrets"] = {"pull": {"source": "login"}}
        name = self.post("bravo", "pods", pod)
        self.assertEqual(self.outcome("bravo", name), "<pod>")
        shown = marathon(self.root, "GET", f"/tenants/bravo/v2/pods{name}")
        [stored] = json.loads(shown.data)["containers"]
        self.assertEqual(stored["image"], container["image"])

    def test_stalled_pulls_hold_up_nobody_else_and_show_no_login(self):
        inline = encoded(login_file(self.registry))
        docker = {
            "name": self.push("mesos"),
            "config": {"type": "VALUE", "value": {"data": inline}},
        }
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(60)
        for digit in "0123":
            name = f"127.0.0.1:{silent.getsockname()[1]}/x@sha256:{digit * 64}"
            self.start("alpha", image(name, "login"))
            self.enterContext(silent.accept()[0])
        token = self.create_token("--tenant", "bravo")
        scheduler = self.scheduler(token, "bravo")
        mesos = {"image": {"type": "DOCKER", "docker": docker}}
        scheduler.launch("t", container={"type": "MESOS", "mesos": mesos})
        scheduler.status("t", "TASK_RUNNING")

        shown = [
            subprocess.check_output(
                ["pgrep", "-af", f"(skopeo|agora-fetch) .*{self.work_dir}"]
            ),
            self.agora("task", "t", "--output", "json").encode(),
            request(self.master, "/state").data,
            request(self.agent, "/state").data,
            request(self.root, "/tenants/alpha/v2/apps").data,
        ]
        self.assertEqual(shown[0].count(b"/skopeo "), 4)
        for text in PASSWORD, encoded(f"me:{PASSWORD}"), inline:
            self.assertFalse([one for one in shown if text.encode() in one])
            found = subprocess.run(
                ["grep", "-rlsF", text, self.cluster.directory],
                capture_output=True,
            )
            self.assertEqual(found.stdout, b"")


class Redirects(http.server.BaseHTTPRequestHandler):
    """Sends /to/URL on to that URL, and notes every other path."""

    def do_GET(self):
        target = self.path.partition("/to/")[2]
        self.server.served += [] if target else [self.path]
        self.send_response(302 if target else 200)
        self.send_header("Location", target)
        self.end_headers()

    def log_message(self, *_):
        pass


class RedirectTest(unittest.TestCase):
    def serve(self, tls=None):
        server = self.enterContext(
            http.server.HTTPServer(("127.0.0.1", 0), Redirects))
        server.served = self.served
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"

    def test_a_download_by_https_does_not_go_on_without_tls(self):
        cluster = Cluster()
        cert, key = cluster.directory / "cert", cluster.directory / "key"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj",
             "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-out", cert,
             "-keyout", key], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(cert, key)
        self.served = []
        secure, plain = self.serve(tls), self.serve()
        self.enterContext(mock.patch.dict(
            os.environ, SSL_CERT_FILE=str(cert), no_proxy="127.0.0.1"))
        self.enterContext(cluster).start_services()
        file = cluster.directory / "job.json"
        file.write_text(json.dumps({"id": "/j", "cmd": "true", "fetch": [
            {"uri": f"{secure}/to/{secure}/safe"},
            {"uri": f"{secure}/to/{plain}/unsafe"}]}))
        cluster.agora("job", "deploy", file)
        cluster.agora("job", "run", "/j", "--wait", check=False)
        self.assertEqual(self.served, ["/safe"])
