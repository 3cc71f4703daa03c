# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""One Compose project on one engine, and the steps that it goes through."""
import contextlib
import json
import os
import shlex
import signal
import time

from host import REGISTRY

STEPS = ("crash", "restart", "edit", "reboot", "down", "down-volumes")
# A scenario yields this to wait for the reboot that all scenarios share.
REBOOT = object()
START_SECONDS = 90


class Stuck(Exception):
    """The project cannot go on, which is a fact like any other."""


class Project:
    """Its first service is the one that crashes and restarts."""

    def __init__(self, engine, name):
        self.engine, self.name = engine, name
        self.directory = engine.host.disk / "projects" / name
        self.directory.mkdir()
        self.step, self._release = "up", 1
        self._compose = {}

    def define(self, services, files, **sections):
        self._compose = {"services": services, **sections}
        self.write(files)

    @property
    def service(self):
        return next(iter(self._compose["services"]))

    def write(self, files):
        for name, text in files.items():
            (self.directory / name).parent.mkdir(exist_ok=True)
            (self.directory / name).write_text(text)

    def run(self, script, seconds=0):
        """The output, or None if the script still fails after `seconds`."""
        deadline = time.monotonic() + seconds
        while True:
            output = self.engine.run(self.name, f"row={self.step}; {script}")
            if output is not None or time.monotonic() > deadline:
                return output
            time.sleep(1)

    def require(self, script, seconds=0):
        if (output := self.run(script, seconds)) is None:
            raise Stuck(f"`{script.strip()}` fails at the step {self.step}")
        return output

    def inside(self, script):
        """The command that runs a script in the first service."""
        return f"inside {self.service} sh -c {shlex.quote(script)}"

    def up(self):
        services = {
            name: {"restart": "always", **keys,
                   "image": f"{REGISTRY}/{keys['image']}",
                   "environment": {"RELEASE": str(self._release),
                                   **keys.get("environment", {})}}
            for name, keys in self._compose["services"].items()}
        for keys in services.values():
            if keys["restart"] == "unset":
                del keys["restart"]
            elif keys["restart"] == "always":
                keys["x-agora"] = {"minReadySeconds": 0}
        self.write({"compose.yaml":
                    json.dumps({**self._compose, "services": services})})
        self.require("up")

    def start_time(self, other_than="none"):
        """The command that prints when process 1 has started."""
        return self.inside(
            f"cut -d ' ' -f 22 /proc/1/stat | grep -vx {other_than.strip()}")

    def _crash(self):
        """Process 1 ignores a SIGKILL from within its own namespace."""
        namespace = self.require(self.inside("readlink /proc/self/ns/pid"))
        for pid in self.engine.host.processes():
            with contextlib.suppress(OSError), open(
                    f"/proc/{pid}/status") as status:
                if os.readlink(f"/proc/{pid}/ns/pid") == namespace.strip() \
                        and "\t1\nNSpgid" in status.read():
                    return os.kill(pid, signal.SIGKILL)
        raise Stuck("the container has no process 1")

    def take(self, step):
        """A generator, which ends once the first service has started again."""
        before = self.require(self.start_time())
        self.step = step
        if step == "crash":
            self._crash()
        elif step == "restart":
            self.require(f"restart {self.service}")
        elif step == "reboot":
            yield REBOOT
        else:
            if step != "edit":
                self.require(step.replace("-", " --"))
            self._release += 1
            self.up()
        self.require(self.start_time(before), START_SECONDS)
