# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Members of durable actors as plain processes with TLS, without a cluster."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import urllib.request

from cluster import BIN, eventually


class Member:
    def __init__(self, service, shard, instance):
        self.service, self.shard, self.instance = service, shard, instance
        self.directory = service.directory / f"{shard}-{instance}"
        (self.directory / "data").mkdir(parents=True)
        self.ports = [service.reserve() for _ in range(3)]
        self.process = None

    def environment(self):
        return {
            **self.service.variables, "HOST": "127.0.0.1", "ACTORS_SHARD":
            str(self.shard), "AGORA_INSTANCE": str(self.instance),
            **{f"PORT{i}": str(port)
               for i, port in enumerate(self.ports)}}

    def start(self):
        # A group of its own lets a packet filter tell its sockets.
        group = 50_000 + 3 * self.shard + self.instance
        self.group = group if self.service.has_groups else None
        with open(self.directory / "log", "a") as log:
            self.process = subprocess.Popen([self.service.program, "serve"],
                                            cwd=self.directory, stdout=log,
                                            stderr=log, env=self.environment(),
                                            group=self.group,
                                            start_new_session=True)

    def stop(self, how=signal.SIGKILL):
        self.process.send_signal(how)
        return self.process.wait()

    def wipe(self):
        shutil.rmtree(self.directory / "data/shard")

    def log(self):
        return (self.directory / "log").read_text()

    def status(self):
        url = f"http://127.0.0.1:{self.ports[2]}/status"
        with contextlib.suppress(OSError), urllib.request.urlopen(
                url, timeout=2) as got:
            return json.load(got)
        return {}

    @contextlib.contextmanager
    def paused(self):
        os.killpg(self.process.pid, signal.SIGSTOP)
        yield
        os.killpg(self.process.pid, signal.SIGCONT)

    @contextlib.contextmanager
    def cut_off(self):
        """From the other members, but not from its HTTP clients."""
        subprocess.run([
            "nft", f"""table ip cut {{ chain out {{
            type filter hook output priority 0
            meta skgid {self.group} tcp sport != {self.ports[1]} drop
            }}; }}"""], check=True)
        yield
        subprocess.run(["nft", "delete table ip cut"], check=True)


class Members(contextlib.ExitStack):
    """It starts them as the operator does."""
    def __init__(self, shards=1, size=3, program=BIN / "probe-actors",
                 has_groups=False):
        super().__init__()
        self.program, self.has_groups = program, has_groups
        self.directory = pathlib.Path(
            self.enter_context(
                tempfile.TemporaryDirectory(prefix="agora-actors-")))
        self.shards = [[Member(self, shard, number) for number in range(size)]
                       for shard in range(shards)]
        self.all = sum(self.shards, [])
        lines = [("http", self.shards[0], 1),
                 *(("shard", members, 0) for members in self.shards)]
        self.variables = {
            "ACTORS_KEY":
            "members", "ACTORS_TOKEN":
            "sesame", "MARATHON_APP_RESOURCE_MEM":
            "640.0", "ACTORS_LAYOUT":
            "\n".join(f"{kind} " + ",".join(f"127.0.0.1:{member.ports[port]}"
                                            for member in members)
                      for kind, members, port in lines)}
        self.push(self._stop_all)

    def _stop_all(self, failure, *_):
        for member in self.all:
            if member.process:
                member.stop()
                if failure:
                    print(f"== {member.directory.name}\n{member.log()[-2000:]}")

    def reserve(self):
        reserved = self.enter_context(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        return reserved.getsockname()[1]

    def found(self, backup=None):
        self.start()
        for members in self.shards if backup else ():
            self.command("restore", member=members[0], input=backup)
        self.variables["ACTORS_LOGS"] = ",".join(members[0].status()["log"]
                                                 for members in self.shards)
        for member in self.all:
            member.stop()
        self.start()
        return self

    def start(self):
        for member in self.all:
            member.start()
        self.await_ready()

    def await_ready(self):
        eventually(
            lambda: all(member.status().get("is_ready") for member in self.all))

    def leader(self, shard=0):
        return eventually(lambda: next((member for member in self.shards[
            shard] if member.status().get("leads_in")), None))

    def command(self, *words, member=None, **options):
        return subprocess.run([self.program, *words],
                              env=(member or self.all[0]).environment(),
                              stdout=subprocess.PIPE, check=True,
                              **options).stdout

    def url(self):
        return self.command("url", text=True)
