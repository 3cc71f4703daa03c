# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs a client program that reports its progress as lines of JSON."""
import contextlib
import json
import pathlib
import subprocess
import threading

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TIMEOUT_SECONDS = 240


class Reports:
    """The reports of one client; `seen` has those read so far."""

    def __init__(self, process):
        self._process = process
        self.seen = []

    def expect(self, **fields):
        """The first report, old or new, that has these fields."""
        def matches(report):
            return fields.items() <= report.items()
        while not any(map(matches, self.seen)):
            line = self._process.stdout.readline()
            assert line, f"the client ended without reporting {fields}"
            print(line, end="", flush=True)
            self.seen.append(json.loads(line))
        return next(filter(matches, self.seen))

    def exit_status(self):
        self.seen += map(json.loads, self._process.stdout)
        return self._process.wait()


@contextlib.contextmanager
def run_client(command, **options):
    """Yields the client's `Reports`, and kills it at the end or on timeout."""
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True,
                          **options) as process:
        watchdog = threading.Timer(TIMEOUT_SECONDS, process.kill)
        watchdog.start()
        try:
            yield Reports(process)
        finally:
            watchdog.cancel()
            process.kill()


def standbys_first(cluster):
    """The masters' HTTP addresses, so that a client starts with a redirect."""
    leader = cluster.leader()
    return [cluster.http[name]
            for name in sorted(cluster.masters, key=leader.__eq__)]
