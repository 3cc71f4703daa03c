# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Each template of `agora new` builds and serves a real app.

It needs root, the network of tests/support/isolated, and stand_ins.py's files.
"""
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import unittest

import images
import stand_ins
from cluster import BIN, eventually, request
from node import own_cgroups_root
from package_index import TOKEN, PackageIndex
from stand_ins import INDEX, place_of
from tutorial_images import ADDRESS, REGISTRY_HOST, SETTINGS, own_registry
from tutorial_test import has_own_network

FLASK = """import os, flask
app = flask.Flask(__name__)
app.get("/")(lambda: "flask " + os.environ.get("WORD", "unset"))
"""
WORKER = """import signal, sys
signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped in order"))
print("working on", sys.argv[1:])
signal.pause()
"""
PYPROJECT = """[project]
name = "shop"
version = "1"
requires-python = ">=3.11"
dependencies = ["flask", "gunicorn"]
"""
DJANGO = """import os
SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = ["*"]
INSTALLED_APPS = ["django.contrib.staticfiles", "shop"]
MIDDLEWARE = ["whitenoise.middleware.WhiteNoiseMiddleware"]
ROOT_URLCONF = "shop.settings"
STATIC_URL = "/static/"
STATIC_ROOT = "collected"
urlpatterns = []
"""
DJANGO_START = """import os
os.environ["DJANGO_SETTINGS_MODULE"] = "shop.settings"
from django.core import management, wsgi
if __name__ == "__main__":
    management.execute_from_command_line()
application = wsgi.get_wsgi_application()
"""
NODE_SERVER = """const ms = require("ms");
require("http").createServer((_, answer) => answer.end(
  `${ms(60000)} ${process.env.NODE_ENV}`)).listen(process.env.PORT);
"""
NODE_PACKAGE = {"name": "shop", "dependencies": {"ms": "*"}, "scripts": {
    "build": "cp source.js built.js", "start": "node built.js"}}
GO_SERVER = """package main

import (
    "net/http"
    "os"
)

func main() {
    panic(http.ListenAndServe(":"+os.Getenv("PORT"),
        http.FileServer(http.Dir("pages"))))
}
"""


class TemplatesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        assert os.geteuid() == 0 and has_own_network()
        cls.top = pathlib.Path(
            cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.top.chmod(0o755)
        cls.enterClassContext(own_registry(cls.top))
        cls.published = set()
        index = cls.enterClassContext(
            PackageIndex((REGISTRY_HOST, stand_ins.INDEX_PORT)))
        threading.Thread(target=index.serve_forever, daemon=True).start()
        cls.addClassCleanup(index.shutdown)
        (cls.top / "registries.conf").write_text(SETTINGS)
        subprocess.run(["mount", "--bind", cls.top / "registries.conf",
                        "/etc/containers/registries.conf"], check=True)
        cls.environment = {
            "PATH": f"{BIN}:{place_of(stand_ins.wheels)}/tools/bin:"
                    f"{os.environ['PATH']}:/usr/sbin",
            "HOME": str(cls.top), "LANG": "C.UTF-8",
            "TOOLS": str(place_of(stand_ins.tarballs) / "node_modules"),
            **dict(line.split("=") for line in stand_ins.PIP + stand_ins.NPM)}
        cgroups = cls.enterClassContext(own_cgroups_root())
        cluster = cls.enterClassContext(subprocess.Popen(
            [BIN / "agorad", "local", "--agents=1", "--balancer",
             "--resources=cpus:8", f"--work-dir={cls.top}/cluster",
             f"--agent-setting=cgroups-root={cgroups}",
             f"--end-with-parent={os.getpid()}"], env=cls.environment,
            stderr=cls.enterClassContext(open(cls.top / "cluster.log", "w"))))
        cls.addClassCleanup(cluster.terminate)
        eventually(lambda: subprocess.run(
            "agora endpoints 2>&1 | grep -q 'haproxy.* ok'", shell=True,
            env=cls.environment).returncode == 0)

    def enter(self, project, image_names, files):
        """The apps of a language are one project, and so share its cache."""
        for name in set(image_names.split()) - self.published:
            images.copy(f"oci:{place_of(stand_ins.IMAGES[name])}:latest",
                        f"docker://{ADDRESS}/library/{name}")
            self.published.add(name)
        self.folder = self.top / project
        self.folder.mkdir()
        self.addCleanup(shutil.rmtree, self.folder)
        self.addCleanup(self.type, f"agora down -p {project} || :")
        self.write({".env": "WORD=laptop", "config/live.env": "", **files})

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(
                text if isinstance(text, str) else json.dumps(text))

    def type(self, commands, status=0):
        done = subprocess.run(
            ["sh", "-ec", commands], cwd=self.folder, env=self.environment,
            text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, timeout=1200)
        self.assertEqual(done.returncode, status, f"{commands}\n{done.stdout}")
        return done.stdout

    def ship(self, flags=""):
        said = self.type(f"agora new {flags}; agora up --wait "
                         f"--domain {self.folder.name}.example")
        self.assertNotRegex(said, "differs:|agora: warning")
        self.inside("test ! -e /app/.env -a ! -e /app/config/live.env")

    def inside(self, command):
        return self.type(
            f"agora exec /{self.folder.name}/web -- sh -c '{command}'")

    def get(self, path="/"):
        return request("127.0.0.1:8000", path,
                       headers={"Host": f"{self.folder.name}.example"})

    def page(self, path="/"):
        answer = self.get(path)
        self.assertEqual(answer.status, 200, answer.data)
        return answer.data.decode()

    def test_python_with_pip_a_worker_and_a_release(self):
        self.enter("pip", "python:3.15", {
            "requirements.txt": "flask\ngunicorn\n", "app.py": FLASK,
            "worker.py": WORKER, "migrate.py": "print('migrated')",
            "Procfile": "web: gunicorn app:app\nrelease: python migrate.py\n"
                        'worker: cd . && python worker.py "$WORD" \'$5\'\n'})
        self.assertIn("agora new", self.type("agora up", 1))
        self.type("agora project set pip WORD=stored PORT=1")
        self.ship()
        self.assertEqual(self.page(), "flask stored")
        self.assertEqual(self.inside("id -un; touch /app/written"), "app\n")
        self.assertIn("migrated", self.type("agora logs /pip/release"))
        self.assertIn("working on ['stored', '$5']",
                      self.type("agora logs /pip/worker"))
        self.write({"app.py": FLASK.replace('"flask', '"edited'),
                    "migrate.py": "exit('no such table')"})
        said = self.type("agora up --wait", 1)
        self.assertIn("no such table", said)
        self.assertNotIn("Successfully installed", said)
        self.assertEqual(self.page(), "flask stored")
        self.type(": >migrate.py; agora up --wait")
        self.assertEqual(self.page(), "edited stored")
        eventually(lambda: "stopped in order" in self.type(
            "agora logs /pip/worker --previous"))

    def ship_flask(self, files, locking):
        self.enter("python", "python:3.15", {
            "app.py": FLASK, "Procfile": "web: gunicorn app:app", **files})
        self.type(locking)
        self.ship()
        self.assertEqual(self.page(), "flask unset")

    def test_python_with_uv(self):
        self.ship_flask({
            "src/shop/__init__.py": FLASK,
            "Procfile": "web: uv run gunicorn shop:app -b 0.0.0.0:7000",
            "pyproject.toml": PYPROJECT + '[build-system]\nrequires = '
            '["uv_build"]\nbuild-backend = "uv_build"\n'
            '[dependency-groups]\ndev = ["django"]'},
            f"uv lock --python {stand_ins.PYTHON}")
        self.inside("! python -c \"import django\"")

    def test_python_with_poetry(self):
        self.ship_flask({
            "pyproject.toml": PYPROJECT + "[[tool.poetry.source]]\n"
            f'name = "own"\nurl = "{INDEX}/simple"'}, "poetry lock")

    def test_python_with_pipenv(self):
        self.ship_flask({
            "Pipfile": f'[[source]]\nname = "own"\nurl = "{INDEX}/simple"\n'
            'verify_ssl = false\n[packages]\nflask = "*"\ngunicorn = "*"'},
            f"pipenv lock --python {stand_ins.PYTHON}")

    def test_python_with_djangos_static_files(self):
        self.enter("python", "python:3.15", {
            "requirements.txt": "-r needs/all.txt", "manage.py": DJANGO_START,
            "needs/all.txt": "django\nwhitenoise\ngunicorn",
            "shop/settings.py": DJANGO, "shop/static/a.css": "styled",
            "Procfile": "web: SECRET_KEY=real gunicorn manage"})
        self.ship()
        self.assertEqual(self.page("/static/a.css"), "styled")

    def ship_node(self, files, locking):
        self.enter("node", "node:26", {
            "package.json": NODE_PACKAGE, "source.js": NODE_SERVER, **files})
        self.type(locking)
        self.ship()
        self.assertEqual(self.page(), "1m production")

    def test_node_with_npm_and_a_login(self):
        self.ship_node({
            "package.json": {**NODE_PACKAGE, "dependencies": {
                "ms": "*", "@yarnpkg/cli-dist": "*"}},
            ".npmrc": f"@yarnpkg:registry={INDEX}/private/\n"
                      f"{INDEX[5:]}/private/:_authToken={TOKEN}"},
            "npm install; grep private package-lock.json")
        self.inside(f"! grep -rs _authToken={TOKEN} /app /home /run")

    def test_node_with_pnpm(self):
        self.ship_node({".npmrc": f"registry={INDEX}/npm/"},
                       "npm exec --yes pnpm install")

    def test_node_with_yarn_1(self):
        self.ship_node({".npmrc": f"registry={INDEX}/npm/"},
                       "node $TOOLS/yarn/bin/yarn.js install")

    def test_node_with_a_later_yarn(self):
        self.ship_node({".yarnrc.yml": {
            "npmRegistryServer": f"{INDEX}/npm", "enableTelemetry": False,
            "unsafeHttpWhitelist": [REGISTRY_HOST]}},
            "node $TOOLS/@yarnpkg/cli-dist/bin/yarn.js install")

    def test_node_builds_a_site_for_nginx(self):
        self.enter("node", "node:26 nginx:stable-alpine", {
            "package.json": {"devDependencies": {"vite": "*"}, "scripts": {
                "start": "vite", "build": "vite build"}},
            ".env.production": "VITE_TITLE=built",
            "index.html": "<title>%VITE_TITLE%</title>"})
        self.ship()
        self.assertIn("<title>built</title>", self.page("/any/route"))
        self.assertNotIn("vite", self.page("/package.json"))

    def test_ruby_with_sinatra(self):
        gemfile = 'gem "sinatra"\ngem "puma"\n'
        self.enter("ruby", "ruby:4.0", {
            "Gemfile": gemfile, "config.ru": """require "sinatra"
                get("/") { "sinatra #{settings.environment}" }
                run Sinatra::Application"""})
        self.write({"Gemfile.lock": self.type(
            'agora run --image ruby:4.0 --env "GEMS=$(cat Gemfile)" -- sh -c '
            "'cd /tmp; echo \"$GEMS\" >Gemfile; bundle lock --local >/dev/null;"
            " cat Gemfile.lock' 2>/dev/null")})
        self.assertIn("sinatra (", self.type("cat Gemfile.lock"))
        self.ship()
        self.assertEqual(self.page(), "sinatra production")

    def test_go_runs_without_its_compiler(self):
        self.enter("go", "golang:1.27 debian:stable-slim", {
            "go.mod": "module shop.example/shop/v2\n\ngo 1.19\n",
            "main.go": GO_SERVER, "pages/index.html": "compiled"})
        self.ship()
        self.assertEqual(self.page(), "compiled")
        self.inside("! ls /usr/lib/go-*")

    def test_static_files_are_served_and_hidden_ones_are_not(self):
        self.enter("static", "nginx:stable-alpine", {
            "index.html": "first", "docs/index.html": "second", ".git/HEAD": "",
            "docs/.htpasswd": "", ".well-known/security.txt": "known"})
        (self.folder / "index.html").chmod(0o600)
        self.ship("--base docker.io/library/nginx:stable-alpine --port 81")
        self.assertEqual(self.page() + self.page("/docs/"), "firstsecond")
        self.assertEqual(self.page("/.well-known/security.txt"), "known")
        self.assertEqual(self.get("/docs").headers["Location"], "/docs/")
        for path in (".env", ".git/HEAD", "docs/.htpasswd", "Dockerfile",
                     "compose.yaml", "missing"):
            self.assertEqual(self.get(f"/{path}").status, 404, path)
