# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Durable actors on the default cluster, judged by a caller on its network."""
import json
import shutil

from host import HERE, until
from production import printed_tokens
from workload import TENANT

ROOT = HERE.parents[1]
JUDGE = """
import os, pathlib, sys, time
from agora.actors import Service
from bank_judge import Callers, check_sum
service = Service(os.environ["BANK_URL"], timeout=240)
if sys.argv[1] == "sum":
    sys.exit(check_sum(service))
callers = Callers(service, threads=2)
while not pathlib.Path("/srv/stop").exists():
    print(callers.answers, callers.longest_call, flush=True)
    callers.longest_call = 0
    time.sleep(0.5)
callers.check()
"""


def start_plain(cluster):
    """Three servers and a worker, without services or a registry."""
    first, *others = cluster.masters
    cluster.tokens = printed_tokens(
        first.shell(cluster.setup_command(first, "init")))
    cluster.copy_credentials()
    for host in others:
        cluster.join(host, "server")
    cluster.join(cluster.add_host(), "worker")
    cluster.insist("app", "list")


class Bank:
    def __init__(self, cluster, tenant=""):
        self.cluster, self.tenant = cluster, tenant
        self.options = {"token": "tenant"} if tenant else {}

    def tool(self, *words):
        return self.cluster.tool(*words, tenant=self.tenant, **self.options)

    def agora(self, *words):
        return self.cluster.agora(*words, tenant=self.tenant, **self.options)

    def release(self, mark):
        """See tests/durable_actors/probe_program.cpp."""
        program = (self.cluster.options.bin / "probe-actors").read_bytes()
        (self.cluster.directory / "bank").write_bytes(program + mark.encode())
        return "actors", "deploy", "/bank", "bank", "--wait"

    def view(self):
        return self.cluster.read("actors", "show", "/bank", tenant=self.tenant)

    def hosts(self, role=None):
        addresses = [
            member["host"] for member in self.view()["shards"][0]["members"]
            if role in (None, member["role"])]
        return [
            host for host in self.cluster.hosts if host.address in addresses]

    def await_ready(self):
        until("the bank is ready", lambda: self.view()["state"] == "ready", 300)

    def judge(self, verb):
        """The words that run the judge with the service's URL as a secret."""
        (self.cluster.directory / "url").write_text(
            self.agora("actors", "url", "/bank"))
        with open(self.cluster.directory / "url") as url:
            self.cluster.agora("secret", "set", "bank-url", stdin=url,
                               tenant=self.tenant, **self.options)
        return ("--network=cluster", "--secret=BANK_URL=bank-url", "--mem=128",
                "--env=PYTHONPATH=/srv/judge", "--", "/usr/bin/python3", "-B",
                "-c", JUDGE, verb)


def install_judge(host):
    """The rest of the Python package needs libraries that machines lack."""
    package = host.disk / "judge/agora"
    package.mkdir(parents=True)
    (package / "__init__.py").write_text("from ._errors import *\n")
    for name in ("_errors.py", "actors.py"):
        shutil.copy(ROOT / "tools/python/agora" / name, package)
    shutil.copy(ROOT / "tests/durable_actors/bank_judge.py", package.parent)


class Judge:
    """An app on one machine, which prints its count of answers."""
    def __init__(self, bank, host):
        self.cluster, self.host = bank.cluster, host
        words = bank.judge("load")
        (self.cluster.directory / "judge.json").write_text(
            json.dumps({
                "id": "/judge", "network": "cluster", "cpus": 0.1, "user":
                "nobody", "cmd":
                '"$PYTHON" -B -c "$JUDGE" load; echo "ended $?"; sleep 999',
                "constraints": [["hostname", "IS", host.address]], "env": {
                    "BANK_URL": {"secret": "bank-url"}, "JUDGE": words[-2],
                    "PYTHON": "/usr/bin/python3", "PYTHONPATH": "/srv/judge"}}))
        bank.agora("app", "deploy", "judge.json", "--wait")
        self.seen = 0

    def lines(self, stream="stdout"):
        file = next(
            self.host.data.glob(f"agent/sandboxes/*/*/judge*/*/{stream}"))
        return file.read_text().split("\n")[:-1]

    def await_answers(self, after):
        def answers():
            return int((self.lines() or ["0"])[-1].split()[0])

        goal = answers() + 100
        until(f"calls are answered {after}", lambda: answers() > goal)
        lines, self.seen = self.lines()[self.seen:], len(self.lines())
        longest = max(float(line.split()[1]) for line in lines)
        self.cluster.notes.append(f"the longest call {after}: {longest:.1f} s")

    def check(self):
        (self.host.disk / "stop").touch()
        until("the judge has ended", lambda: "ended" in self.lines()[-1], 300)
        assert self.lines()[-1] == "ended 0", self.lines("stderr")


def actors(cluster):
    """Durable actors through a lost machine, an upgrade and a restore."""
    for host in cluster.hosts:
        install_judge(host)
    bank = Bank(cluster)
    bank.agora(*bank.release("1"), "--shards=2", "--replace-after=15s")
    assert len(bank.hosts()) == 3
    assert bank.agora("actors", "call", "/bank", "account/42", "Deposit",
                      '{"amount": 9}') == '{"balance":9}\n'
    victim, = bank.hosts("leader")
    judge = Judge(bank,
                  next(host for host in cluster.hosts if host is not victim))
    judge.await_answers("at first")
    with victim.powered_off():
        judge.await_answers("after a loss of power")
        until("the member is replaced", lambda: victim not in bank.hosts(), 300)
        bank.await_ready()
    cluster.settle()
    judge.await_answers("during a replacement")
    refused = bank.tool(*bank.release("x"))
    assert "misread" in refused.stdout + refused.stderr, refused
    bank.agora(*bank.release("2"))
    judge.await_answers("during an upgrade")
    bank.agora("actors", "backup", "/bank", "bank.backup")
    for host in cluster.masters:
        host.stop("master")
    judge.await_answers("without masters")
    for host in cluster.masters:
        host.start("master")
    judge.check()
    cluster.settle()
    assert "agora actors destroy" in bank.tool("app", "destroy",
                                               "/bank/shard-0").stderr
    cluster.insist("actors", "destroy", "/bank")
    cluster.agora("tenant", "create", TENANT)
    cluster.agora("policy", "set", TENANT, "--user-namespace")
    cluster.tenant_token()
    copy = Bank(cluster, TENANT)
    copy.agora(*copy.release("2"), "--restore=bank.backup")
    copy.agora("run", *copy.judge("sum"))
