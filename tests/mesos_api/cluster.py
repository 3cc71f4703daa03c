# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster of real processes on loopback, for tests of Mesos' APIs.

The programs are those in AGORA_BIN_DIR.
"""
import http.client
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time

BIN = pathlib.Path(os.environ["AGORA_BIN_DIR"]).resolve()


def eventually(condition, timeout=60):
    """Returns the first true result of `condition`, which may raise OSError."""
    deadline = time.monotonic() + timeout
    while True:
        try:
            if result := condition():
                return result
        except (OSError, http.client.HTTPException):
            pass
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.02)


def request(address, path, body=None, headers=None, method=None):
    """One request. The response's body is in `.data`."""
    connection = http.client.HTTPConnection(address, timeout=60)
    try:
        connection.request(method or ("GET" if body is None else "POST"), path,
                           body, headers or {})
        response = connection.getresponse()
        response.data = response.read()
        return response
    finally:
        connection.close()


class Cluster:
    """Nodes are named master1, master2, ..., agent1, ...

    `address` and `http` have each node's HOST:PORT by its name.
    """

    def __init__(self, masters=1, agents=1, resources="cpus:4;mem:4096",
                 master_flags=(), agent_flags=()):
        self._temporary = tempfile.TemporaryDirectory(prefix="agora-mesos-")
        self.directory = pathlib.Path(self._temporary.name)
        self._sockets = []
        self._processes = {}
        self._commands = {}
        self.masters = [f"master{i + 1}" for i in range(masters)]
        self.agents = [f"agent{i + 1}" for i in range(agents)]
        nodes = self.masters + self.agents
        self.address = {name: self.reserve() for name in nodes}
        self.http = {name: self.reserve() for name in nodes}
        self.master_list = ",".join(self.address[m] for m in self.masters)
        peers = ",".join(f"{i + 1}={self.address[name]}"
                         for i, name in enumerate(self.masters))
        for i, name in enumerate(self.masters):
            self._add(name, "master", "--id", str(i + 1), "--peers", peers,
                      *(["--bootstrap"] if i == 0 else []), *master_flags)
        for name in self.agents:
            self._add(name, "agent", "--master", self.master_list,
                      "--resources", resources, *agent_flags)

    def _add(self, name, *arguments):
        self._commands[name] = [
            *arguments, "--listen", self.address[name], "--http-listen",
            self.http[name], "--work-dir", str(self.directory / name)]

    def __enter__(self):
        try:
            for name in self._commands:
                self.start(name)
            eventually(lambda: self.metric("master/slaves_active")
                       == len(self.agents))
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, failure, *_):
        try:
            self._end_frameworks()
        except AssertionError as error:
            if not failure:
                failure = error
                raise
        finally:
            for name in list(self._processes):
                self.kill(name)
            for log in sorted(self.directory.glob("*.log")) if failure else ():
                print(f"== {log.name}\n{log.read_text()[-3000:]}")
            for reserved in self._sockets:
                reserved.close()
            self._temporary.cleanup()

    def _end_frameworks(self):
        """Tasks would outlive their agents."""
        running = [name for name in self.agents if name in self._processes]
        if not running or len(self._processes) == len(running):
            return
        for framework in self.get("/frameworks")["frameworks"]:
            self.agora("teardown", "--recursive", framework["id"], check=False)
        for name in running:
            eventually(lambda: not any(
                value for key, value
                in self.get("/metrics/snapshot", name).items()
                if key.startswith(("slave/tasks_", "slave/executors_"))), 20)

    def reserve(self):
        """An address that only a server that names it can get."""
        reserved = socket.socket()
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        self._sockets.append(reserved)
        return f"127.0.0.1:{reserved.getsockname()[1]}"

    def start(self, name, *arguments):
        """Starts a node again, or a new `agorad` with `arguments`."""
        arguments = self._commands.setdefault(name, list(arguments))
        with open(self.directory / f"{name}.log", "a") as log:
            self._processes[name] = subprocess.Popen(
                [BIN / "agorad", *arguments, "--end-with-parent",
                 str(os.getpid())], stdout=log, stderr=log)

    def kill(self, name):
        process = self._processes.pop(name)
        process.kill()
        process.wait()

    def leader(self):
        """The name of the master that leads; waits for one."""
        def leads(name):
            process = self._processes.get(name)
            assert not process or process.poll() is None, f"{name} has ended"
            try:
                response = request(self.http[name], "/metrics/snapshot")
            except OSError:
                return False
            return (response.status == 200
                    and json.loads(response.data).get("master/elected"))
        return eventually(lambda: next(filter(leads, self.masters), None))

    def get(self, path, node=None):
        """The JSON at `path`, of the leader unless a node is named."""
        def attempt():
            response = request(self.http[node or self.leader()], path)
            return response.status not in (307, 503) and response
        response = eventually(attempt)
        assert response.status == 200, (path, response.status, response.data)
        return json.loads(response.data)

    def metric(self, name):
        return self.get("/metrics/snapshot").get(name)

    def agora(self, *arguments, check=True):
        """Runs the admin tool, and returns what it prints."""
        return subprocess.run(
            [BIN / "agora", *arguments], check=check, text=True, timeout=120,
            env={**os.environ, "AGORA_MASTER": self.master_list},
            stdout=subprocess.PIPE).stdout
