# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What `agora new` writes and refuses. tests/scaffold builds its templates."""
import json
import os
import pathlib
import resource
import signal
import subprocess
import tempfile
import unittest

from cluster import BIN

WEB = {"Procfile": "web: serve"}
PYTHON = {"requirements.txt": "flask", **WEB}
RUBY = {"Gemfile": "", **WEB}
GO = {"go.mod": "module a.example/shop", "main.go": "package main"}
WRITTEN = {"Dockerfile", ".dockerignore", "compose.yaml"}


def node(**keys):
    return {"package.json": {"scripts": {"start": "node ."}, **keys}}


def python_range(text):
    return {**PYTHON, "pyproject.toml":
            f'[tool.x]\nrequires-python = "2"\n'
            f'[project]\nrequires-python = "{text}"  # why'}


class NewCommandTest(unittest.TestCase):
    def enter(self, files):
        self.folder = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()), "shop")
        self.folder.mkdir()
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            text = json.dumps(text) if isinstance(text, dict) else text
            (self.folder / name).write_bytes(
                text if isinstance(text, bytes) else text.encode())

    def agora(self, *arguments, **options):
        return subprocess.run([BIN / "agora", *arguments], cwd=self.folder,
                              capture_output=True, text=True, **options)

    def new(self, files, *flags):
        """Returns the Dockerfile."""
        self.enter(files)
        done = self.agora("new", *flags)
        self.assertEqual(done.returncode, 0, f"{files}: {done.stderr}")
        self.said = done.stdout
        return (self.folder / "Dockerfile").read_text()

    def services(self):
        done = self.agora("-o", "json", "compose", "config")
        self.assertEqual(done.stderr, "")
        return json.loads(done.stdout.replace("$$", "$"))["services"]

    def contents(self):
        return {path.name: path.is_file() and path.read_bytes()
                for path in self.folder.iterdir()}

    def assert_refused(self, text, *flags, **options):
        before = self.contents()
        done = self.agora("new", *flags, **options)
        self.assertIn(text, done.stderr)
        self.assertIn(done.returncode, (1, 2))
        self.assertEqual(self.contents(), before)

    def test_a_procfile_becomes_services_that_wait_for_its_release(self):
        self.new({**PYTHON, ".env": "DEBUG=1", "Procfile": """# Processes
            web: gunicorn app:app --bind 0.0.0.0:$PORT
            Null : celery -A "shop app" -Q ${QUEUE:-all}

            console: flask shell
            release: flask db upgrade"""})
        services = self.services()
        self.assertEqual(set(services), {"web", "null", "release"})
        self.assertEqual(services["null"]["command"], [
            "sh", "-c", 'exec celery -A "shop app" -Q ${QUEUE:-all}'])
        self.assertEqual(services["release"]["command"],
                         ["flask", "db", "upgrade"])
        for name in "web", "null":
            self.assertEqual(services[name]["depends_on"]["release"][
                "condition"], "service_completed_successfully")
        self.assertEqual(services["web"]["expose"], ["8080"])
        self.assertEqual(services["web"]["environment"], {"PORT": "8080"})
        self.assertIn("console is no service", self.said)

    def test_a_command_means_what_it_means_to_a_shell(self):
        show = 'sh -c \'echo "$A" "$@" $$\' -'
        for line, replaces_shell in {
                "./show a": True, './show "a  b" $B': True,
                "A=1 ./show": True, "cd . && ./show é": True,
                "echo a; ./show ~": True, "A=$B ./show": False,
                "./show 'a; b'": False, "echo a | ./show": False,
                "for a in 1; do ./show; done": False, "! true || ./show": False,
                "(cd . && ./show)": False, "exec ./show": True}.items():
            with self.subTest(line):
                text = self.new({**PYTHON, "Procfile": f"web: {line}",
                                 "show": f'#!/bin/sh\nexec {show} "$@"'})
                (self.folder / "show").chmod(0o755)
                outputs = []
                for words in (["sh", "-c", line],
                              json.loads(text.rpartition("CMD ")[2])):
                    process = subprocess.Popen(
                        words, cwd=self.folder, text=True,
                        stdout=subprocess.PIPE, env={**os.environ, "B": "c d"})
                    output, pid = process.communicate()[0].rsplit(" ", 1)
                    outputs.append(output)
                self.assertEqual(*outputs)
                self.assertTrue(not replaces_shell or int(pid) == process.pid)

    def test_the_base_is_the_latest_that_the_files_admit(self):
        for image, files in [
                ("python:3.15", PYTHON),
                ("python:3.12.4", {**PYTHON, "runtime.txt": "python-3.12.4"}),
                ("python:3.13", {**python_range(">=3.9"),
                                 ".python-version": "# pin\n3.13\n3.12"}),
                ("python:3.15", python_range(">= 3.9, <4.0")),
                ("python:3.12", python_range(">=3.10,<3.13")),
                ("python:3.11", python_range("<=3.12")),
                ("python:3.12", python_range("~=3.12.1")),
                ("python:3.15", python_range("~=3.12")),
                ("python:3.12", python_range("==3.12.*")),
                ("python:3.14", python_range(">3.9,!=3.15.*")),
                ("python:3.16", python_range(">=3.16")),
                ("python:3.11", {**WEB, "pyproject.toml":
                                 "[tool.poetry.dependencies]\npython='~3.11'"}),
                ("python:3.10", {**WEB, "Pipfile":
                                 '[requires]\npython_version = "3.10"'}),
                ("node:26", node()),
                ("node:26", node(engines={"node": "*"})),
                ("node:22", node(engines={"node": "^20.19.0 || 22.x"})),
                ("node:24", node(engines={"node": ">=18 <26"})),
                ("node:20", node(engines={"node": "18 - 20"})),
                ("node:20.11.0", node(engines={"node": "~20.11.0"})),
                ("node:22.3.0", {**node(), ".nvmrc": "v22.3.0"}),
                ("node:iron", {**node(), ".nvmrc": "lts/iron"}),
                ("node:23", {**node(), ".tool-versions": "ruby 3\nnodejs 23"}),
                ("ruby:4.0", RUBY),
                ("ruby:3.4", {**RUBY, "Gemfile": "ruby '~> 3.2'"}),
                ("ruby:3.3.4", {"Gemfile": 'ruby file: ".ruby-version"', **WEB,
                                ".ruby-version": "ruby-3.3.4"}),
                ("ruby:3.2.2", {**RUBY, "Gemfile.lock": "PLATFORMS\n  ruby\n\n"
                                "RUBY VERSION\n   ruby 3.2.2p53"}),
                ("golang:1.27", {**GO, "go.mod": "module a\ngo 1.22.1"}),
                ("golang:1.28.1", {**GO, "go.mod": "module a\ngo 1.22\n"
                                   "toolchain go1.28.1"})]:
            self.assertEqual(self.new(files).split()[1], image, files)
            self.assertIn(image, self.said)

    def test_flags_choose_the_images_and_the_port(self):
        text = self.new({**GO, **node(), ".go-version": "tip"}, "--language=go",
                        "--base=a.example/go", "--final-base=alpine:3",
                        "--port=81")
        self.assertRegex(text, "(?s)^FROM a.example/go AS.*FROM alpine:3\n.*"
                               "adduser.*PORT=81\nEXPOSE 81\n")
        self.assertEqual(self.services()["web"]["expose"], ["81"])

    def test_a_port_in_the_command_is_the_services(self):
        for line, port in {
                "serve --port=3000": 3000, "serve -b 0.0.0.0:5000": 5000,
                "PORT=81 serve": 81, "serve -p $PORT db.example:5432": 8080,
                "serve -p 70000": 8080}.items():
            self.assertIn(f"EXPOSE {port}\n",
                          self.new({**PYTHON, "Procfile": f"web: {line}"}))
        self.assertNotIn("EXPOSE", self.new({**PYTHON, "Procfile": "bot: b"}))

    def test_the_lock_file_decides_what_installs(self):
        for command, files in [
                ("--locked", {**PYTHON, "uv.lock": ""}),
                ("poetry install", {**PYTHON, "poetry.lock": ""}),
                ("pipenv install --deploy", {**PYTHON, "Pipfile.lock": ""}),
                ("-r requirements.txt", {**PYTHON, "pyproject.toml": ""}),
                ("npm ci", {**node(), "package-lock.json": ""}),
                ("RUN npm install\n", node()),
                ("pnpm@8", {**node(),
                            "pnpm-lock.yaml": "lockfileVersion: '6.0'"}),
                ("pnpm@10.4.1\n", {
                    **node(packageManager="pnpm@10.4.1+sha512.0a"),
                    "pnpm-lock.yaml": "", "yarn.lock": ""}),
                ("yarn install --frozen", {**node(), "yarn.lock": ""}),
                ("--immutable", {**node(), "yarn.lock": "#\n__metadata:"}),
                ("BUNDLE_FROZEN", {**RUBY, "Gemfile.lock": ""})]:
            self.assertIn(command, self.new(files))

    def test_an_install_gets_the_sources_only_if_it_may_read_them(self):
        for is_needed, command, files in [
                (False, "pip install", PYTHON),
                (True, "pip install", {**WEB, "requirements.txt": "-e ."}),
                (True, "pip install", {**WEB, "requirements.txt": "-r a.txt"}),
                (False, "npm install", node(main="./index.js")),
                (True, "npm install", node(workspaces=["a"])),
                (True, "npm install", node(dependencies={"a": "file:a"})),
                (True, "npm install", node(devDependencies={"a": "./a"})),
                (True, "npm install", {**WEB, **node(scripts={"prepare": ""})}),
                (False, "bundle install", RUBY),
                (True, "bundle install", {**WEB, "Gemfile": "gemspec"})]:
            text = self.new(files)
            self.assertEqual(text.index(" . .\n") < text.index(command),
                             is_needed, text)

    def test_without_a_procfile_the_language_names_the_command(self):
        for command, files in [
                ('["npm", "start"]', node()),
                ('["node", "a.js"]', {"package.json": {"main": "a.js"},
                                      "a.js": ""}),
                ('"rails", "server"', {"Gemfile": "", "bin/rails": ""}),
                ("rackup", {"Gemfile": "", "config.ru": ""}),
                ('["bin/shop"]', GO),
                ('["bin/api"]', {"go.mod": "module a", "a.go": "package a",
                                 "cmd/api/main.go": "package main // it"}),
                (" public/ /app", {"public/index.html": "", "notes": ""}),
                ("/app/build /app", node(scripts={
                    "start": "react-scripts start",
                    "build": "react-scripts build"}))]:
            self.assertIn(command, self.new(files))

    def test_secrets_are_ignored_in_every_folder_and_language(self):
        login = {".npmrc": "//a.example/:_authToken=x"}
        for files in PYTHON, RUBY, GO, node():
            self.new({**files, **login})
            rules = (self.folder / ".dockerignore").read_text().split()
            self.assertLessEqual(
                {"**/*.env", "**/.envrc", "**/.netrc", "**/.npmrc"}, set(rules))
            self.assertNotIn("!.npmrc", rules)
        self.assertIn(".npmrc", self.new({**node(), ".npmrc": "fund=false"}))
        self.assertRegex((self.folder / ".dockerignore").read_text(),
                         r"(?s)\*\*/\.npmrc\n.*!\.npmrc\n")

    def test_files_are_read_however_they_were_saved(self):
        files = {"requirements.txt": "-r more.txt\n", "Procfile": "web: é\n",
                 ".python-version": "3.12\n"}
        self.assertEqual(self.new(files), self.new({
            name: text.replace("\n", " \r\n").encode("utf-16")
            for name, text in files.items()}))

    def test_what_is_ambiguous_or_broken_is_refused(self):
        for text, files, *flags in [
                ("write a Dockerfile", WEB),
                ("python (requirements.txt) and node", {**PYTHON, **node()}),
                ("write a Procfile", {"requirements.txt": "flask"}),
                ("write a Procfile", node(scripts={"start": "ng serve"})),
                ("write a Procfile", {
                    "go.mod": "module a", "cmd/a/a.go": "package main",
                    "cmd/b/b.go": "package main"}),
                ("rename Procfile.txt", {**node(), "Procfile.txt": ""}),
                ("Procfile:2: expected", {**PYTHON, "Procfile": "\nserve"}),
                ("Procfile:1: expected", {**PYTHON, "Procfile": "web:"}),
                ("Procfile:2: web is", {**PYTHON, "Procfile": "web:a\nWeb:b"}),
                ("next line", {**PYTHON, "Procfile": "web: a \\\n b:c"}),
                ("not UTF-8", {**PYTHON, "Procfile": b"web: \xe9"}),
                ("is empty", {**PYTHON, "Procfile": ""}),
                ("keeps running", {**PYTHON, "Procfile": "release: a"}),
                ("requirements.txt", {**WEB, "requirements.txt": b"a\0b"}),
                ("package.json: ", {"package.json": '{"a": 1,}'}),
                ("JSON object", {"package.json": "[]"}),
                ("several lock", {**node(), "yarn.lock": "",
                                  "package-lock.json": ""}),
                ("bun.lock", {**node(), "bun.lock": ""}),
                ("pdm.lock", {**WEB, "pyproject.toml": "", "pdm.lock": ""}),
                ("packageManager", node(packageManager="pnpm@1; false")),
                ("--base", {**PYTHON, ".python-version": "pypy3.11"}),
                ("--base", python_range(">3.12,<3.11")),
                ("not a static file", {"index.html": "", "login.php": ""}),
                ("no Procfile", {"index.html": "", **WEB}),
                ("is no image", PYTHON, "--base=a\nRUN false"),
                ("only one stage", PYTHON, "--final-base=a"),
                ("1 to 65535", PYTHON, "--port=65536"),
                ("python, node", PYTHON, "--language=php"),
                ("needs a go.mod", PYTHON, "--language=go")]:
            with self.subTest(text, files=files):
                self.enter(files)
                self.assert_refused(text, *flags)

    def test_no_file_is_overwritten_or_hidden(self):
        for name in *WRITTEN, "Containerfile", "docker-compose.yml":
            self.enter({**PYTHON, name: "mine"})
            self.assert_refused(f"this folder has {name};")
        before = self.contents()
        shown = json.loads(self.agora("new", "--dry-run", "-o", "json").stdout)
        self.assertEqual(set(shown["files"]), WRITTEN)
        self.assertEqual(self.contents(), before)
        self.enter(PYTHON)
        (self.folder / "compose.yaml").symlink_to("missing")
        self.assert_refused("compose.yaml")

    def test_a_failed_write_leaves_no_file(self):
        def limit_files():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (1000, 1000))

        self.enter({**PYTHON, "Procfile": "worker: " + "a" * 1000})
        self.assert_refused("cannot write compose.yaml", preexec_fn=limit_files)

    def test_up_names_it(self):
        self.enter(PYTHON)
        self.assertIn("`agora new`", self.agora("up").stderr)
