# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Sites of `agorad init` and `init --restore`, with one repository.

Each machine is a network namespace, and all reach each other.
"""
import contextlib
import itertools
import json
import os
import pathlib
import shutil
import tempfile
import unittest

import setup_test
from cluster import eventually
from network import Network, run
from restic_fixture import PASSWORD, unpack_repository


class Machine(setup_test.Machine):
    def agorad(self, command, *words):
        flags = [] if command == "leave" else [
            "--foreground", "--no-install",
            "--agent-setting=resources=cpus:8;mem:4096;disk:2048"]
        if command == "init":
            flags.append("--master-setting=restore-wait=100ms")
            # Otherwise each stop of an instance waits 5 s for caches of DNS.
            flags.append("--services-setting=drain-timeout=0s")
        return ["agorad", command, f"--prefix={self.root}", *flags, *words]

    def init(self, *flags):
        self.server_token, self.worker_token, _ = self.start("init", *flags)
        return self

    def deploy(self, app, *flags):
        self.agora("app", "deploy", "-", "--wait", *flags, text=json.dumps(app))

    def inside(self, app, command):
        # `volume restore --all` does not wait for the apps to start.
        eventually(lambda: self.run("agora", "exec", app, "--", "true")[0] == 0)
        return self.agora("exec", app, "--", "sh", "-c", command)

    @property
    def key(self):
        return self.root / "var/lib/agora/master/security/cluster.key"


class SiteTest(unittest.TestCase):
    """`repository` is the URL of "offsite", and `access` its flags."""

    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.shared = pathlib.Path(
            self.cleanup.enter_context(tempfile.TemporaryDirectory()))
        self.shared.chmod(0o755)
        self.network = Network(self.cleanup)
        self.numbers = itertools.count(1)
        # The tasks' user may not be able to enter the build directory.
        (self.shared / "bin").mkdir()
        for name in ("agora", "agorad", "agora-fetch", "agora-shim"):
            paths = setup_test.PROGRAMS / name, self.shared / "bin" / name
            try:
                os.link(*paths)
            except OSError:
                shutil.copy(*paths)
        # The stored key saves half a second in each call of restic.
        self.repository = unpack_repository(self.shared)
        unpack_repository(self.repository).rename(
            self.repository / "agora-cluster")
        run("chown", "-R", "nobody", self.repository)
        (self.shared / "password").write_text(PASSWORD)
        self.access = ["--password-file", self.shared / "password"]

    def machine(self):
        new = Machine(self.cleanup, self.network, next(self.numbers))
        new.programs = self.shared / "bin"
        return new

    def found_site(self, *flags):
        """Returns the first server. The flags are those of `init`."""
        first = self.machine().init(*flags)
        first.agora("repository", "add", "offsite", self.repository,
                    *self.access)
        return first

    def join(self, first, *flags):
        new = self.machine()
        new.start("join", *flags, first.server_token if "--server" in flags
                  else first.worker_token)
        return new

    def back_up(self, server):
        """Backs the cluster's state up, and returns the backup's id."""
        return server.read("backup", "--to", "offsite")["newest_id"]

    def restore_flags(self, server):
        return ["--restore", self.repository, "--key-file", server.key,
                *self.access]

    def restore_site(self, server, *flags):
        """Returns the first server of a copy. `server` may be stopped."""
        return self.machine().init(*self.restore_flags(server), *flags)
