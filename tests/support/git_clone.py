# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A developer's repository, for real git."""
import subprocess

SETTINGS = ("-c", "user.name=dev", "-c", "user.email=dev@example.com", "-c",
            "init.defaultBranch=main")


class Clone:
    def __init__(self, folder, start=None, **variables):
        """`start` takes the place of subprocess.Popen for pushes."""
        self.folder, self._start = folder, start
        self._variables = {"PATH": "/usr/bin:/bin", "GIT_TERMINAL_PROMPT": "0",
                           **variables}

    def git(self, *words):
        return subprocess.check_output(
            ["git", *SETTINGS, "-C", self.folder, *words], text=True,
            env=self._variables, stderr=subprocess.STDOUT).strip()

    def create(self, url, source=None, *flags):
        self.folder.mkdir()
        if source:
            self.git("clone", *flags, f"file://{source.folder}", ".")
        else:
            self.git("init")
        self.git("remote", "add", "agora", url)
        return self

    def commit(self, message, files):
        for name, content in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_bytes(
                content if isinstance(content, bytes) else content.encode())
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "-m", message)
        return self.git("rev-parse", "HEAD")

    def start_push(self, *words):
        """Its standard output has all that git says."""
        command = ["git", "-C", str(self.folder), "push", "--progress", "agora",
                   *words]
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT,
                   "env": self._variables}
        return (self._start(*command, **options) if self._start
                else subprocess.Popen(command, text=True, **options))

    def push(self, *words):
        """Returns whether it is accepted, and what git has said."""
        return finish(self.start_push(*words))


def finish(push):
    with push:
        try:
            said = push.communicate(timeout=280)[0]
        finally:
            push.kill()
    return push.returncode == 0, said
