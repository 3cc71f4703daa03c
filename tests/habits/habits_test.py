# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The admin tool's help, hints, completion, contexts and terminal output."""
import contextlib
import json
import os
import pathlib
import pty
import re
import shlex
import socket
import subprocess
import tempfile
import termios
import unittest

from cluster import BIN, Cluster, eventually
from command_tree import read_command


class ToolTest(unittest.TestCase):
    def setUp(self):
        self.home = self.enterContext(tempfile.TemporaryDirectory())
        self.env = {"HOME": self.home, "NO_COLOR": "1",
                    "PATH": f"{BIN}:{os.environ['PATH']}"}

    def agora(self, line, code=0, stdin="", **env):
        """Both of its streams."""
        done = subprocess.run(
            ["agora", *shlex.split(line)], input=stdin, text=True, timeout=60,
            env={**self.env, **env}, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, (line, done.stdout))
        return done.stdout

    def on_terminal(self, line, columns=80):
        ours, theirs = pty.openpty()
        termios.tcsetwinsize(ours, (24, columns))
        os.write(ours, b"\n")
        shown = b""
        with subprocess.Popen(["setsid", "--ctty", "agora", *line.split()],
                              env=self.env, stdin=theirs, stdout=theirs,
                              stderr=theirs):
            os.close(theirs)
            with contextlib.suppress(OSError):
                while part := os.read(ours, 4096):
                    shown += part
        os.close(ours)
        return shown.decode()

    def complete(self, line):
        return subprocess.check_output(
            ["bash", "-c", 'source <(agora completion bash); COMP_LINE=$0 '
             'COMP_POINT=${#0} _agora; echo "${COMPREPLY[*]}"',
             f"agora {line}"], env=self.env, text=True, timeout=60).split()


class WordsTest(ToolTest):
    def test_a_terminal_does_not_echo_a_secret(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        with Cluster(agents=0, secure=True) as cluster:
            for keys, code in (b"sesame\4\4", 0), (b"ses\3", 130):
                with subprocess.Popen(
                        ["setsid", "--ctty", "agora", "secret", "set", "key",
                         "--master", cluster.master_list], stdin=theirs,
                        env={**self.env, **cluster.environment},
                        stderr=subprocess.PIPE) as tool:
                    tool.stderr.readline()
                    echoes = termios.tcgetattr(ours)[3] & termios.ECHO
                    os.write(ours, keys)
                    self.assertFalse(echoes)
                    self.assertEqual(tool.wait(), code)
                self.assertTrue(termios.tcgetattr(ours)[3] & termios.ECHO)

    def test_each_command_has_a_group_and_an_example_that_parses(self):
        screen = self.agora("--help").splitlines()
        self.assertLess(len(screen), 24)
        self.assertLessEqual(max(map(len, screen)), 80)
        self.assertNotIn("Other commands", self.agora("help --all"))
        examples = set()
        for command in read_command(BIN, ["agora"]).walk():
            own = re.findall(r"^  agora ([^<\n]*)", command.notes, re.M)
            with self.subTest(command.words):
                self.assertTrue(own, "add one to tool_guide.cpp")
            examples.update(own)
        # The context is checked after all parsing, and before the command runs.
        for example in examples:
            with self.subTest(example):
                self.assertIn("a context's name has", self.agora(
                    example.replace("staging", "!"), 2, AGORA_CONTEXT="!"))

    def test_mistakes_get_a_suggestion(self):
        for line, meant in {
                "app lsit": "list", "job delpoy x": "deploy",
                "app deploy --wiat": "--wait", "app deploy x -wait": "--wait",
                "run --imgae x": "--image", "app list --ouput=json": "--output",
                "get apps": "`agora app list`", "jobs": "`agora job list`",
                "get pods": "`agora tasks`", "volume ls": "`agora volumes`",
                "agents ls": "`agora agents`", "join x": "`agorad join`",
                "delete app /web": "`agora app destroy`",
                "scale /web 3": "`agora app scale`"}.items():
            self.assertIn(f"did you mean {meant}?", self.agora(line, 2))

    def test_a_late_f_is_not_dropped(self):
        self.assertIn('no option "-f"', self.agora("app deploy x -f", 2))

    def test_completion_needs_no_answer_of_the_cluster(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.env["AGORA_MASTER"] = f"127.0.0.1:{silent.getsockname()[1]}"
        self.assertEqual(self.complete("--tenant job app sc"), ["scale"])
        self.assertEqual(self.complete("app rm /web --dr"), ["--dry-run"])
        self.assertEqual(self.complete("ps --output=j"), ["json"])
        self.assertEqual(self.complete("--timeout 1h app show "), [])


class ContextsTest(ToolTest):
    def test_stored_contexts_open(self):
        folder = pathlib.Path(self.home, ".config/agora")
        folder.mkdir(parents=True)
        for file in pathlib.Path("../compatibility/contexts").iterdir():
            (folder / file.stem).write_bytes(file.read_bytes())
        listed = self.agora("context ls")
        self.assertEqual(listed.split()[3:], [
            "default", "127.0.0.1:1,127.0.0.1:2", "lab", "*", "127.0.0.1:3"])

    def test_names_are_checked_and_stay_text(self):
        self.agora("context add ls --master 127.0.0.1:1")
        self.agora("context add ls --master 127.0.0.1:2", 1)
        self.agora("context add ../x --master 127.0.0.1:1", 2)
        self.agora("context add x", 2)
        self.agora("context use x", 4)
        pathlib.Path(self.home, ".config/agora/$(id).context").touch()
        self.assertEqual(self.complete("context use "), ["ls"])

    def test_each_cluster_keeps_its_login(self):
        variables = {}
        for name in "first", "second":
            cluster = self.enterContext(Cluster(agents=0, secure=True))
            token = cluster.agora("token", "create", "--level", "viewer",
                                  "--name", name)
            variables[name] = {"AGORA_MASTER": cluster.master_list,
                               "AGORA_CA_FILE": str(cluster.ca_file),
                               "AGORA_TOKEN": token.strip()}
        for name in "first", "second", "first", "second":
            self.agora("login", **variables[name])
            self.assertIn(name, self.agora("whoami"))
        self.assertEqual(self.complete("--context "), ["cluster-2", "default"])
        self.assertIn("first", self.agora("whoami", AGORA_CONTEXT="default"))
        self.assertIn("first", self.agora("--context default whoami",
                                          **variables["second"]))
        self.assertRegex(self.agora("whoami", **variables["first"]),
                         "AGORA_MASTER overrides the context .*\n.*first")
        self.assertIn("is another cluster", self.agora(
            "login", 1, AGORA_CONTEXT="default", **variables["second"]))
        self.agora("login --context staging", **variables["second"])
        self.assertEqual(self.agora("context current"), "staging\n")
        self.agora("logout")
        self.assertIn("no context staging", self.agora("whoami", 2))
        self.agora("context use default")
        self.assertIn("first", self.agora("whoami"))


class TerminalTest(ToolTest):
    def deploy(self, cmd, flags="", ready=0):
        self.agora(f"app deploy -f - {flags}", stdin=json.dumps({
            "id": "/shop/web", "cmd": cmd, "cpus": 0.1, "mem": 32,
            "portDefinitions": [], "minReadySeconds": ready}))

    def test_a_crash_and_its_rollback(self):
        cluster = self.enterContext(Cluster(secure=False))
        cluster.start_services()
        self.agora(f"context add lab --master {cluster.master_list}")
        self.agora("context use lab")
        self.deploy("exec sleep 600", "--wait")
        [task] = re.findall(r"shop_web\S+", self.agora("ps"))
        short = "web." + task.split("-")[1][:6]
        self.assertRegex(self.on_terminal("ps"), f"{short} +/shop/web")
        self.assertIn(task, self.on_terminal("ps -o wide"))
        self.assertIn(task, self.agora(f"history --task {short}"))
        for path in "/shop/web", "shop/web":
            self.assertIn(task, self.agora(f"history --task {path}"))
        for line in "app show /s", "logs -f ", "exec ", "history --app ":
            # Completion offers nothing if the cluster takes over two seconds.
            self.assertEqual(eventually(lambda: self.complete(line)),
                             ["/shop/web"])
        self.assertIn(f"On lab ({cluster.master_list}): Delete 1 app?",
                      self.on_terminal("app rm /shop/web"))

        self.deploy("exit 3", ready=60)
        eventually(lambda: "status 3" in self.agora("history"))
        self.agora("app rollback /shop/web --wait")
        eventually(lambda: "superseded by a rollback" in self.agora("history"))
        brief = self.on_terminal("history", 200)
        self.assertRegex(brief, "failed .* exited with status 3")
        self.assertNotIn("launched", brief)
        self.assertIn("launched", self.on_terminal("history --all"))
        self.assertIn("launched", self.agora("history"))
        self.assertEqual(
            self.on_terminal("history --limit 6", 200).count("\n20"), 6)
        for line in "agents", "frameworks", "ps -a", "app ls", "history":
            shown = self.on_terminal(line, 72)
            # Without root, a sentence below the table says what agents lack.
            rows = [row for row in shown.splitlines() if " lacks " not in row]
            self.assertLessEqual(max(map(len, rows)), 72, shown)
        self.assertIn("superseded by a rollback", shown)
