# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Compares Agora's running containers with the images of plain BuildKit.

The judge is buildkitd as root, with its defaults, on a machine of its own.
Agora is a cluster of `agorad init`.
"""
import functools
import http.server
import io
import json
import os
import shlex
import subprocess
import tarfile
import threading
import unittest

import images
import internet
from dockerfile_cases import CASES, FILES, LINKS, REFUSED, WAIT
from fixture import Site
from host import CLIENT, REGISTRY, until
from play import BUILD

PROGRAMS = BUILD / "plain-buildkit"
PASSWORD = "open-sesame-7"
BCRYPT = "$2b$04$arh8EK3vWNiKwi.8vYttkO0jmTq8tTesrom5owUGn40kfz8WvZ2Yy"
# What a container gets at its start. Docker has all but the last two, which
# hold the sandbox and the volumes.
MOUNTED = (".dockerenv", "dev", "proc", "sys", "etc/hostname", "etc/hosts",
           "etc/mtab", "etc/resolv.conf", "mnt", "var")


def directory(name, **fields):
    return images.entry(name, type=tarfile.DIRTYPE, **fields)


# agora-fetch unpacks the first two for the builder. The last has no entry for
# its directory, so it goes to BuildKit's own applier.
LAYERS = (
    [directory("top"), directory("top/emptied"), directory("top/gone"),
     *map(images.entry, ("top/emptied/old", "top/gone/old", "top/file")),
     directory("kept", mode=0o750, uid=7, gid=8),
     images.entry("kept/set", b"set", mode=0o6755, uid=7, gid=8),
     images.entry("kept/hard", type=tarfile.LNKTYPE, linkname="kept/set",
                  mode=0o6755, uid=7, gid=8),
     images.link("kept/soft", "../top")],
    [directory("top", mode=0o711), directory("top/emptied"),
     *map(images.entry, ("top/emptied/.wh..wh..opq", "top/emptied/new",
                         "top/.wh.gone")),
     directory("top/file")],
    [images.entry("kept/late", b"late")])


def tree_of(archive):
    """By path: the kind, mode, owner and contents."""
    tree = {}
    with tarfile.open(archive) as tar:
        for entry in tar:
            path = os.path.normpath(entry.name)
            is_file = entry.isfile() or entry.islnk()
            if path != "." and not any(
                    f"{path}/".startswith(f"{top}/") for top in MOUNTED):
                kind, contents = (
                    (b"file", tar.extractfile(entry).read()) if is_file
                    else (entry.type, entry.linkname))
                tree[path] = (kind, oct(entry.mode & 0o7777), entry.uid,
                              entry.gid, contents)
    return tree


class QuietHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class DockerfilesTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        site = cls.site = Site()
        cls.agora, cls.judge = site.masters[0], site.add_host()
        site.init()
        internet.start_registry(site)
        internet.publish_image(site, "base", Cmd=WAIT.split(), Env=["OLD=base"])
        internet.publish_image(site, "base-layered", *LAYERS, Cmd=WAIT.split())
        served = site.directory / "served"
        server = http.server.ThreadingHTTPServer(
            (CLIENT, 0), functools.partial(QuietHandler, directory=served))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.url = f"http://{CLIENT}:{server.server_port}"
        for host in cls.agora, cls.judge:
            cls.write_context(host.disk / "cases")
        cls.write_context(served)
        cls.serve_repository(served)
        (cls.judge.disk / "buildkitd.toml").write_text(f"""
            insecure-entitlements = ["network.host"]
            worker.oci.defaultCgroupParent = "/{cls.judge.cgroups}"
            registry."{REGISTRY}".ca = ["/srv/site.crt"]""")
        cls.judge.shell(f"""{PROGRAMS}/buildkitd --root /srv/buildkit \\
            --config /srv/buildkitd.toml >/srv/logs/buildkitd 2>&1 &""")
        until("buildkitd listens", lambda: cls.judge.shell(
            f"{PROGRAMS}/buildctl debug workers 2>/dev/null || :"))
        site.insist("app", "list")

    @staticmethod
    def write_context(folder):
        for name, text in FILES.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        (folder / "src/main.py").chmod(0o751)
        (folder / "b.md").chmod(0o2644)
        (folder / "src/empty").mkdir()
        (folder / "src/empty").chmod(0o3750)
        for name, target in LINKS.items():
            (folder / name).symlink_to(target)
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w") as tar:
            entry = tarfile.TarInfo("packed/file")
            entry.uid = 9
            tar.addfile(entry)
        (folder / "pack.tar.gz").write_bytes(subprocess.check_output(
            ["gzip", "-n"], input=packed.getvalue()))

    @staticmethod
    def serve_repository(folder):
        subprocess.run("""git init -qb main; git add src a.txt
            git -c user.name=a -c user.email=a@example.com commit -qm first
            git clone -q --bare . repository.git
            git -C repository.git update-server-info""",
                       shell=True, check=True, cwd=folder)

    def filled(self, text):
        text = text.replace("SITE", self.url)
        return text.replace("BASE", f"{REGISTRY}/base")

    @staticmethod
    def attempt(host, command):
        """Returns whether it has succeeded, and its output."""
        output, _, status = host.shell(
            f"cd /srv/cases; set +e; {command} 2>&1; echo @$?").rpartition("@")
        return int(status) == 0, output

    def build_plainly(self, name, keys):
        words = [f"--opt=filename={name}.Dockerfile", "--opt=cmdline=builtin",
                 "--local=context=.", "--local=dockerfile=.",
                 f"--output=type=tar,dest=/srv/{name}.tar",
                 f"--output=type=oci,tar=false,dest=/srv/{name}.oci"]
        if "target" in keys:
            words.append(f"--opt=target={keys['target']}")
        if keys.get("network") == "host":
            words.append("--allow=network.host")
        for key, prefix in ("args", "build-arg"), ("labels", "label"):
            words += (f"--opt={prefix}:{name}={value}"
                      for name, value in keys.get(key, {}).items())
        words += (f"--secret=id={one},src={one}"
                  for one in keys.get("secrets", ()))
        for other, place in keys.get("additional_contexts", {}).items():
            words += [f"--opt=context:{other}={place}"] if ":" in place else [
                f"--opt=context:{other}=local:{other}",
                f"--local={other}={place}"]
        return self.attempt(self.judge, f"{PROGRAMS}/buildctl build "
                            f"--frontend=dockerfile.v0 {shlex.join(words)}")

    def build_both(self, name, text, keys):
        keys = json.loads(self.filled(json.dumps(keys)))
        for host in self.agora, self.judge:
            (host.disk / f"cases/{name}.Dockerfile").write_text(
                self.filled(text))
        (self.agora.disk / "cases/compose.yaml").write_text(json.dumps({
            "secrets": {"token": {"file": "token"}},
            "services": {name: {
                "build": {"dockerfile": f"{name}.Dockerfile", **keys},
                "stop_grace_period": "0s",
                "x-agora": {"minReadySeconds": 0}}}}))
        return self.build_plainly(name, keys), self.attempt(
            self.agora, "agora up --wait --remove-orphans --wait-timeout 60s")

    def inside(self, name, command, flags=""):
        return self.agora.shell(
            f"agora exec {flags} /cases/{name} -- {command}")

    def image_of(self, name):
        """The manifests and configurations: Agora's, and then the judge's."""
        layout = self.judge.disk / f"{name}.oci"
        app = self.agora.shell(f"agora app show /cases/{name} --output json")
        store, = self.agora.disk.glob("data/master/images/*/blobs")
        index = json.loads((layout / "index.json").read_text())
        for blobs, digest in (
                (store, app.partition("@sha256:")[2][:64]),
                (layout / "blobs/sha256", index["manifests"][0]["digest"])):
            manifest = json.loads((blobs / digest[-64:]).read_text())
            yield manifest, json.loads(
                (blobs / manifest["config"]["digest"][-64:]).read_text())

    def assert_process_follows(self, name, config, tree):
        def words(file):
            return self.inside(name, f"cat /proc/1/{file}").split("\0")[:-1]

        def number(word, file):
            rows = (row.split(":") for row in tree[file][-1].decode().split())
            return next((row[2] for row in rows if row[0] == word), word)

        self.assertLessEqual(set(config["Env"]), set(words("environ")))
        self.assertEqual(self.inside(name, "readlink /proc/1/cwd").strip(),
                         config.get("WorkingDir") or "/")
        command = (config.get("Entrypoint") or []) + (config.get("Cmd") or [])
        # The shell replaces itself by a single command.
        self.assertIn(words("cmdline"), (command, command[-1].split()))
        user, _, group = config.get("User", "root").partition(":")
        ids = self.inside(name, "stat -c '%u %g' /proc/1").split()
        self.assertEqual(ids[0], number(user, "etc/passwd"))
        if group:
            self.assertEqual(ids[1], number(group, "etc/group"))

    def compare(self, name, text, keys):
        for has_built, output in self.build_both(name, text, keys):
            self.assertTrue(has_built, output)
        self.inside(name, "sh -c 'cd /; tar c $(ls -A | grep -vxE "
                    f"\"dev|proc|sys\")' >/srv/{name}.tar", "--user 0")
        expected = tree_of(self.judge.disk / f"{name}.tar")
        running = tree_of(self.agora.disk / f"{name}.tar")
        self.assertEqual(*({path: entry for path, entry in tree.items()
                            if other.get(path) != entry} for tree, other in (
            (running, expected), (expected, running))))
        (ours, our_image), (theirs, their_image) = self.image_of(name)
        self.assertEqual(our_image["config"], their_image["config"])
        self.assertEqual(len(ours["layers"]), len(theirs["layers"]))
        if name != "scratch":
            self.assertEqual(ours["layers"][0], theirs["layers"][0])
        self.assert_process_follows(name, their_image["config"], expected)

    def test_both_refuse_the_same(self):
        for text, words in REFUSED.items():
            with self.subTest(text):
                plain, own = self.build_both("refused", text, {})
                self.assertEqual((plain[0], own[0]), (False, False), own[1])
                self.assertIn(words, own[1])
                self.assertIn("nothing was changed", own[1])

    def test_a_private_base_needs_the_services_login(self):
        site, address = self.site, f"{REGISTRY}:444"
        (site.directory / "users").write_text(f"me:{BCRYPT}\n")
        settings = json.loads((site.directory / "registry.yml").read_text())
        settings["http"]["addr"] = f"{CLIENT}:444"
        settings["auth"] = {"htpasswd": {"realm": "test", "path": "users"}}
        (site.directory / "private.yml").write_text(json.dumps(settings))
        internet.serve(site, [444], "docker-registry", "serve", "private.yml")
        self.agora.shell(
            f"install -Dt /etc/containers/certs.d/{address} /srv/site.crt")
        login = {"username": "me", "password": PASSWORD}
        # The agent pulls for a login that is only for one repository.
        for name, key, works in (("other", "other.example", False),
                                 ("whole", address, True),
                                 ("part", f"{address}/base", True)):
            (self.agora.disk / "cases/compose.yaml").write_text(json.dumps({
                "name": name, "services": {"web": {
                    "build": {"dockerfile_inline": f"FROM {address}/base\n"
                              "RUN ! grep -s REGISTRY_LOGI[N] /proc/*/environ"},
                    "scale": 0, "x-agora": {"container": {"docker": {
                        "pullConfig": {"secret": name}}}}}}}))
            has_built, output = self.attempt(
                self.agora, f"printf '{json.dumps({'auths': {key: login}})}' | "
                f"agora secret set {name}; agora up")
            self.assertEqual(has_built, works, output)
            self.assertRegex(output, "is applied" if works else "auth")


for case, value in CASES.items():
    both = (value, {}) if isinstance(value, str) else value
    setattr(DockerfilesTest, f"test_{case.replace('-', '_')}",
            lambda self, case=case, both=both: self.compare(case, *both))
