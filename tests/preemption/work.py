# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs `agora run` and `agora batch` beside a test."""
import json
import os
import subprocess
import unittest

from cluster import BIN, eventually

FOREVER = "exec sleep 600"


def app(name, instances, **keys):
    return json.dumps({"id": name, "cmd": FOREVER, "cpus": 1, "mem": 32,
                       "instances": instances, "portDefinitions": [], **keys})


class WorkTest(unittest.TestCase):
    """A subclass sets `cluster`. Flags are one string, split at blanks."""

    def start(self, flags, shell=None, stdin="", token=None):
        source, sink = os.pipe()
        process = self.enterContext(subprocess.Popen(
            [BIN / "agora", *flags.split(),
             *(["--", "sh", "-c", shell] if shell else [])],
            stdin=source, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            text=True, env={**os.environ, **self.cluster.environment,
                            "AGORA_MASTER": self.cluster.master_list,
                            **({"AGORA_TOKEN": token} if token else {})}))
        self.addCleanup(self._stop, process)
        os.close(source)
        with open(sink, "w") as file:
            file.write(stdin)
        return process

    @staticmethod
    def _stop(process):
        if process.poll() is None:
            process.terminate()
            try:
                process.communicate(timeout=60)
            finally:
                process.kill()

    def finish(self, process, code=0):
        """Returns its output, or after an expected failure both streams."""
        out, err = process.communicate(timeout=100)
        self.assertEqual(process.returncode, code, out + err)
        return out + err if code else out

    def do(self, *arguments, code=0, **options):
        return self.finish(self.start(*arguments, **options), code)

    def read(self, flags, *arguments, **options):
        return json.loads(
            self.do(f"--output json {flags}", *arguments, **options))

    def gate(self):
        """A command that waits, and the function that ends the wait."""
        file = self.cluster.directory / self.id()
        return f"until [ -e {file} ]; do sleep 0.2; done", file.touch

    def running(self, prefix=""):
        return [one for one in self.cluster.get("/agora/tasks")["tasks"]
                if one["state"] == "TASK_RUNNING"
                and one["id"].startswith(prefix)]

    def await_running(self, count, prefix=""):
        eventually(lambda: len(self.running(prefix)) == count)

    def fill(self, count, flags="", command=FOREVER, **options):
        """Returns a preemptible batch once its jobs of one cpu run."""
        batch = self.start(
            f"--output json batch - -q --preemptible --cpus 1 {flags}",
            stdin=f"{command}\n" * count, **options)
        self.await_running(count, "job-")
        return batch

    def demands(self):
        return self.cluster.get("/agora/demands")["demands"]

    def preemptions(self):
        return self.cluster.get("/agora/demands")["preemptions"]
