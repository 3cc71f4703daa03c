# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster of real processes on loopback.

The programs are those in AGORA_BIN_DIR. With SECURE_CLUSTER=1, clusters are
secure by default, and their tasks run as the user of the tests.
"""
import contextlib
import getpass
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import time

BIN = pathlib.Path(os.environ["AGORA_BIN_DIR"]).resolve()
SECURE_BY_DEFAULT = bool(os.environ.get("SECURE_CLUSTER"))
# On a nearly full disk, agents would remove sandboxes that a test still reads.
NODE_SETTINGS = {"AGORA_SANDBOX_DISK_HEADROOM": "0"}
# The secure cluster that serves each of these addresses.
SECURE_ADDRESSES = {}
TRANSIENT_ERRORS = OSError, http.client.HTTPException
# For programs that get none of the test's other variables.
INHERITED = {name: os.environ[name] for name in ("OPENSSL_CONF", "TSAN_OPTIONS")
             if name in os.environ}


def eventually(condition, timeout=120):
    """Returns the first true result of `condition`, which may raise OSError.

    A timeout reports the last result or exception. That is often just False,
    so it also reports what the functions that `condition` called returned.
    """
    began = time.monotonic()
    while (waited := time.monotonic() - began) < timeout:
        with contextlib.suppress(*TRANSIENT_ERRORS):
            if result := condition():
                return result
        # The pauses grow, because many conditions start a program.
        time.sleep(min(0.02 + waited / 10, 0.2))
    return _try_last_time(condition, timeout)


def _try_last_time(condition, timeout):
    code = getattr(condition, "__code__", None)
    seen = []

    def note(frame, event, value):
        if event == "return" and frame.f_back.f_code is code:
            seen.append(f"{frame.f_code.co_name}() = {value!r:.1000}")

    sys.setprofile(note)
    try:
        if last := condition():
            return last
    except TRANSIENT_ERRORS as error:
        last = error
    finally:
        sys.setprofile(None)
    raise AssertionError("; ".join([
        f"the condition did not hold in {timeout} s: {last!r}", *seen[-3:]]))


def connect(address, headers=None):
    """A connection, and the headers to send.

    On a secure cluster, they have the administrator's token, unless they have
    an Authorization of their own. That may be None.
    """
    cluster = SECURE_ADDRESSES.get(address)
    if not cluster:
        return http.client.HTTPConnection(address, timeout=60), headers or {}
    headers = {"Authorization": f"Bearer {cluster.token}", **(headers or {})}
    return (http.client.HTTPSConnection(address, timeout=60,
                                        context=cluster.tls),
            {name: value for name, value in headers.items() if value})


def request(address, path, body=None, headers=None, method=None):
    """One request. The response's body is in `.data`."""
    connection, headers = connect(address, headers)
    try:
        connection.request(method or ("GET" if body is None else "POST"), path,
                           body, headers)
        response = connection.getresponse()
        response.data = response.read()
        return response
    finally:
        connection.close()


class LeaderAddress:
    """An attribute of a test: the HTTP address of its `cluster`'s leader.

    Each use looks it up, because a busy machine may cause an election.
    """

    def __get__(self, test, owner):
        cluster = (test or owner).cluster
        first, *others = cluster.masters
        return cluster.http[cluster.leader() if others else first]


class Cluster:
    """Nodes are named master1, master2, ..., agent1, ...

    `address` and `http` have each node's HOST:PORT by its name.
    """

    def __init__(self, masters=1, agents=1, resources="cpus:4;mem:4096",
                 master_flags=(), agent_flags=(), secure=None):
        self._temporary = tempfile.TemporaryDirectory(prefix="agora-mesos-")
        self.directory = pathlib.Path(self._temporary.name)
        self.secure = SECURE_BY_DEFAULT if secure is None else secure
        if self.secure and secure is None:
            master_flags = ("--default-user", getpass.getuser(), *master_flags)
        self.token = self.tls = None
        self.ca_file = self.directory / "master1/ca.pem"
        # What programs need to reach it.
        self.environment = {}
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
                      "--resources", self._with_ports(name, resources),
                      *agent_flags)

    def _with_ports(self, agent, resources):
        """The agents share a host, so they must not offer the same ports."""
        index = self.agents.index(agent)
        if index == 0 or "ports" in resources:
            return resources
        first = 20000 - 1000 * index
        return f"{resources};ports:[{first}-{first + 999}]"

    def _add(self, name, *arguments):
        self._commands[name] = [
            *arguments, "--listen", self.address[name], "--http-listen",
            self.http[name], "--work-dir", str(self.directory / name)]

    def add_agent(self, name, *flags):
        """Starts one more agent, and waits until it has attached."""
        self.agents.append(name)
        self.address[name], self.http[name] = self.reserve(), self.reserve()
        self._add(name, "agent", "--master", self.master_list,
                  "--resources", self._with_ports(name, "cpus:4;mem:4096"),
                  *flags)
        (self.make_secure if self.secure else self.start)(name)
        self._await_agents(name)

    def _await_agents(self, *started):
        eventually(lambda: self.metric("master/slaves_active")
                   == len(self.agents))
        # An agent learns of its admission after the leader has counted it.
        for name in started:
            eventually(lambda: self.metric("slave/registered", name))

    def _await_masters(self):
        """A majority elects a leader before the other masters have its log."""
        applied = "master/log_applied_index"
        index = self.metric(applied)
        for name in self.masters:
            eventually(lambda: self.metric(applied, name) >= index)

    def await_ready(self):
        """Waits until the leader has all agents, and all masters its log."""
        self._await_agents(*self.agents)
        if len(self.masters) > 1:
            self._await_masters()
            # An election in the meantime has detached the agents.
            self._await_agents(*self.agents)

    def __enter__(self):
        try:
            for name in self._commands:
                if self.secure:
                    self.make_secure(name)
                else:
                    self.start(name)
            self.await_ready()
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
            for address, cluster in list(SECURE_ADDRESSES.items()):
                if cluster is self:
                    del SECURE_ADDRESSES[address]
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
                if re.fullmatch("slave/(tasks|executors)_.*ing", key)))
            # Shared memory and networks are unmounted after their tasks.
            mount = (re.escape(f" {self.directory / name}/")
                     + r"\S+/(shm|net) ")
            eventually(lambda: not re.search(
                mount, pathlib.Path("/proc/mounts").read_text()))

    def make_secure(self, name, *flags):
        """Starts a node as a secure one; master1 must be the first."""
        log = self.directory / "master1.log"
        if name == "master1":
            self.start(name, more=["--secure", *flags])
            eventually(lambda: "Keep a copy" in log.read_text())
            self.directory.chmod(0o755)
            self.token = self.ca_file.with_name("admin.token").read_text()[:-1]
            self.tls = ssl.create_default_context(cafile=self.ca_file)
            self.environment = {"AGORA_CA_FILE": str(self.ca_file),
                                "AGORA_TOKEN": self.token}
        else:
            tokens = re.findall(r"--join (\S+)", log.read_text())
            self.start(name, more=[
                "--join", tokens[name in self.masters], *flags])
        SECURE_ADDRESSES[self.http[name]] = self

    @contextlib.contextmanager
    def serving(self, address):
        """Has requests to `address` use this cluster's CA and token."""
        SECURE_ADDRESSES[address] = self
        yield
        del SECURE_ADDRESSES[address]

    def start_services(self, *flags):
        """Starts a service framework, and returns its HOST:PORT."""
        address = self.reserve()
        if self.token:
            SECURE_ADDRESSES[address] = self
        self.start("services", "services", "--master", self.master_list,
                   "--listen", address, *flags)
        eventually(lambda: request(address, "/v2/apps").status == 200)
        return address

    def reserve(self):
        """An address that only a server that names it can get."""
        reserved = socket.socket()
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        self._sockets.append(reserved)
        return f"127.0.0.1:{reserved.getsockname()[1]}"

    def start(self, name, *arguments, more=()):
        """Starts a node again, or a new `agorad` with `arguments`.

        The flags in `more` are for this start only.
        """
        arguments = self._commands.setdefault(name, list(arguments))
        with open(self.directory / f"{name}.log", "a") as log:
            self._processes[name] = subprocess.Popen(
                [BIN / "agorad", *arguments, *more, "--end-with-parent",
                 str(os.getpid())], stdout=log, stderr=log,
                env={**NODE_SETTINGS, **os.environ, **self.environment})

    def restore(self, backup, waits=True):
        """Replaces the data of the only master, and starts it again."""
        self.kill("master1")
        data = self.directory / "master1/data"
        shutil.rmtree(data)
        key = ["--key-file", data.with_name("security") / "cluster.key"]
        subprocess.run(
            [BIN / "agorad", "restore", backup, "--data", data,
             "--advertise", self.master_list, *(key if self.secure else [])],
            check=True, stdout=subprocess.DEVNULL)
        self.start("master1")
        if waits:
            self.leader()

    def write_archive(self, archive):
        """Packs the only master's data, and a backup named `backup`."""
        self.agora("backup", self.directory / "backup")
        self.kill("master1")
        subprocess.run(
            ["tar", "--create", "--xz", "--sparse", "--exclude", "LOG*",
             "--file", archive, "--directory", self.directory,
             "master1/data", "backup"], check=True)
        self.start("master1")

    def open_archive(self, archive):
        """Restarts the only master on what write_archive() has packed."""
        self.kill("master1")
        shutil.rmtree(self.directory / "master1")
        subprocess.run(["tar", "--extract", "--file", archive,
                        "--directory", self.directory], check=True)
        self.start("master1")
        self.leader()

    def change_flag(self, name, flag, value):
        """Takes effect at the node's next start."""
        arguments = self._commands[name]
        arguments[arguments.index(flag) + 1] = value

    def add_flags(self, name, *flags):
        """Takes effect at the node's next start."""
        self._commands[name] += flags

    def kill(self, name):
        process = self._processes.pop(name)
        process.kill()
        process.wait()

    def stop(self, name):
        """Stops a node cleanly, and returns its exit code."""
        process = self._processes.pop(name)
        process.terminate()
        return process.wait()

    def process(self, name):
        return self._processes[name]

    def log(self, name):
        return (self.directory / f"{name}.log").read_text()

    def leader(self):
        """The name of the master that leads; waits for one."""
        answers = {}

        def leads(name):
            process = self._processes.get(name)
            assert not process or process.poll() is None, f"{name} has ended"
            try:
                response = request(self.http[name], "/metrics/snapshot")
            except TRANSIENT_ERRORS as error:
                answers[name] = error
                return False
            answers[name] = response.status, response.data[:200]
            return (response.status == 200
                    and json.loads(response.data).get("master/elected"))
        try:
            return eventually(lambda: next(filter(leads, self.masters), None))
        except AssertionError as error:
            error.add_note(f"the masters' last answers: {answers}")
            raise

    def get(self, path, node=None):
        """The JSON at `path`, of the leader unless a node is named."""
        def attempt():
            response = request(self.http[node or self.leader()], path)
            return response.status not in (307, 503) and response
        response = eventually(attempt)
        assert response.status == 200, (path, response.status, response.data)
        return json.loads(response.data)

    def metric(self, name, node=None):
        return self.get("/metrics/snapshot", node).get(name)

    def prepare_for(self, arguments):
        """Lets a new tenant run where no agent can confine, as without root."""
        if not self.token or arguments[:2] != ("tenant", "create"):
            return
        listed = json.loads(self.agora("agents", "--output", "json"))
        lacks = [{"tenants", "ports"} & set(
            one.get("isolation", {}).get("missing", ()))
            for one in listed.get("agents", ())]
        if lacks and all(lacks):
            self.agora("policy", "set", arguments[2], "--any-agent")

    def agora(self, *arguments, check=True, timeout=120):
        """Runs the admin tool, and returns what it prints."""
        self.prepare_for(arguments)
        return subprocess.run(
            [BIN / "agora", *arguments], check=check, text=True,
            timeout=timeout, env={**os.environ, **self.environment,
                                  "AGORA_MASTER": self.master_list},
            stdout=subprocess.PIPE).stdout
