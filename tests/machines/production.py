# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The secure cluster of docs/operating/production.md, and a fourth machine."""
import contextlib
import http.client
import itertools
import json
import logging
import os
import re
import shlex
import shutil
import socket
import ssl
import subprocess
import time

from clients import Clients
from firewalls import DockerRules, Firewalld, NoFirewall, Ufw
from host import CLIENT, HERE, Host, until
from network import Network, run
from outside import Outside
from workload import SERVICES, TENANT

SERVERS = HERE.parents[1] / "build/servers"


def printed_tokens(output):
    """Those of the three commands that `agorad init` prints, and its link."""
    found = {kind: re.search(rf"(?m)^  {command} (\S+)$", output)[1]
             for kind, command in (("server", "agorad join --server"),
                                   ("worker", "agorad join"),
                                   ("login", "agora login"))}
    link = re.search(r"https://\S+#invitation=\w+", output)
    return {**found, **({"link": link[0]} if link else {})}


class Production:
    """This process is the client and the operator, at 10.0.0.100.

    It also has the public addresses of that number, unlike `outside`, which has
    only public ones. The first machines have the `firewalls`, in that order.

    It must be the first of new namespaces, whose end removes the machines.
    `notes` are printed below the table of results.
    """
    firewalls = (Ufw, Firewalld, DockerRules)
    # The operator tries tasks' ports, service ports and DNS.
    agent_settings = (f"task-ports-from={CLIENT}",)

    def __init__(self, directory, programs, options, servers=3):
        assert os.getpid() == 1 and "eth0" not in dict(
            socket.if_nameindex()).values(), "start this with play.py"
        self.directory, self.programs = directory, programs
        self.options = options
        self.tokens, self.notes = {}, []
        self.proxy_settings = {
            "haproxy": "false", "nginx": "true",
            "nginx-program": SERVERS / "usr/sbin/nginx"
        } if options.nginx else {}
        self._tenants = [""]
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        self._network = Network(contextlib.ExitStack())
        self._network.connect(contextlib.ExitStack(), 100, os.getpid())
        self.outside = Outside(self._network)
        self._network.connect_public(contextlib.ExitStack(), 100, routed=False)
        self._numbers = itertools.count(1)
        self._firewalls = iter(self.firewalls)
        self.hosts = []
        self.masters = [self.add_host() for _ in range(servers)]
        self.clients = Clients(host.address for host in self.masters)

    @property
    def master_list(self):
        return ",".join(f"{host.address}:7050" for host in self.masters)

    def start(self, *init_flags, worker_flags=()):
        first, *others = self.masters
        self.tokens = printed_tokens(
            first.shell(self.setup_command(first, "init", *init_flags)))
        self.copy_credentials()
        for host in others:
            self.join(host, "server")
        self.start_services()
        # It comes last, so that each master's machine has every service.
        self.join(self.add_host(), "worker", *worker_flags)
        self.settle()

    def start_services(self):
        self.insist("app", "list")
        self.agora("tenant", "create", TENANT)
        self._tenants.append(TENANT)
        for service in SERVICES:
            self.deploy(service)
        for service in SERVICES:
            self.clients.add(service.name)

    def add_host(self):
        host = Host(self._network, self.directory, next(self._numbers),
                    next(self._firewalls, NoFirewall))
        host.install(self.programs)
        for script in ("server.py", "peer.py"):
            shutil.copy(HERE / script, host.disk)
        self.hosts.append(host)
        return host

    def setup_command(self, host, *words):
        """`agorad init` or `join`, with the flags that these machines need."""
        flags = ["--no-install", f"--agent-setting=cgroups-root={host.cgroups}"]
        flags += [f"--agent-setting={one}" for one in self.agent_settings]
        if "init" in words and not any("--address" in one for one in words):
            flags.append(f"--address={host.address}")
        if "init" in words or "--server" in words:
            flags += [f"--discovery-setting={name}={value}"
                      for name, value in self.proxy_settings.items()]
        return shlex.join(["agorad", *words, *flags])

    def join(self, host, kind, *flags):
        """Makes a machine a "server" or a "worker"."""
        flags += ("--server",) if kind == "server" else ()
        logging.info("%s", host.shell(
            self.setup_command(host, "join", *flags, self.tokens[kind])))

    def copy_credentials(self):
        for name in ("ca.pem", "admin.token"):
            shutil.copy(self.masters[0].data / "master" / name, self.directory)

    def tenant_token(self):
        """Also lets tool() and its kin take token="tenant"."""
        file = self.directory / "tenant.token"
        if not file.exists():
            file.write_text(self.agora("token", "create", tenant=TENANT))
        return file.read_text().strip()

    def _call_tool(self, call, words, token="admin", program="agora",
                   stdin=subprocess.DEVNULL, **options):
        return call(
            [self.programs / program, *words], cwd=self.directory,
            env={"HOME": self.directory, "AGORA_MASTER": self.master_list,
                 "AGORA_CA_FILE": "ca.pem",
                 "AGORA_TOKEN_FILE": f"{token}.token",
                 "TSAN_OPTIONS": os.environ.get("TSAN_OPTIONS", "")},
            stdin=stdin, text=True, **options)

    def start_tool(self, *arguments, **options):
        return self._call_tool(subprocess.Popen, arguments, **options)

    def tool(self, *arguments, tenant="", **options):
        """Runs the admin tool, which may fail."""
        words = [*(["--tenant", tenant] if tenant else []),
                 *map(str, arguments)]
        done = self._call_tool(subprocess.run, words, capture_output=True,
                               timeout=300, **options)
        logging.info("agora %s: status %d %s", " ".join(words), done.returncode,
                     done.stderr.strip())
        assert done.returncode >= 0, f"agora {arguments} has crashed"
        return done

    def agora(self, *arguments, **options):
        done = self.tool(*arguments, **options)
        assert done.returncode == 0, f"agora {arguments}: {done.stderr.strip()}"
        return done.stdout

    def insist(self, *arguments, **options):
        """Repeats a command until it succeeds, and returns its output."""
        def attempt():
            done = self.tool(*arguments, **options)
            return done.returncode == 0 and done
        return until(f"agora {arguments} succeeds", attempt).stdout

    def read(self, *arguments, **options):
        return json.loads(self.insist("--output=json", *arguments, **options))

    def request(self, address, method, path, body=None):
        """Returns the JSON of a successful answer, or None."""
        trust = ssl.create_default_context(cafile=self.directory / "ca.pem")
        token = (self.directory / "admin.token").read_text().strip()
        link = http.client.HTTPSConnection(address, timeout=10, context=trust)
        with contextlib.suppress(OSError), contextlib.closing(link):
            link.request(method, path, body,
                         {"Authorization": f"Bearer {token}",
                          "Content-Type": "application/json"})
            answer = link.getresponse()
            return json.load(answer) if answer.status in (200, 201) else None

    def get(self, path, tenant=""):
        """Reads from the schedulers' API, as soon as that answers."""
        return until(f"GET {path} succeeds", lambda: self.request(
            f"{self.masters[0].address}:8080", "GET",
            (tenant and f"/tenants/{tenant}") + path))

    def deploy(self, service, program="python3"):
        file = self.directory / f"{service.name}.json"
        file.write_text(json.dumps(service.definition(program)))
        self.insist("app", "deploy", "--force", file, tenant=service.tenant)

    def agents(self):
        """By their hosts' addresses."""
        return {agent["info"]["hostname"]: agent
                for agent in self.read("agents")["agents"]}

    def deployments(self):
        return [one for tenant in self._tenants for one
                in self.read("deployments", tenant=tenant)["deployments"]]

    def member_number(self, host):
        return next(one["number"] for one in self.read("masters")["masters"]
                    if one["address"] == f"{host.address}:7050")

    def leader(self):
        number = until("a master leads",
                       lambda: self.read("masters").get("leader"))
        return next(host for host in self.masters
                    if self.member_number(host) == number)

    def active_scheduler(self):
        url, = (one["info"]["webui_url"]
                for one in self.read("frameworks")["frameworks"]
                if one["info"]["name"] == "services")
        return next(host for host in self.masters if host.address in url)

    def lead_from(self, host):
        if self.leader() is not host:
            self.insist("masters", "transfer", self.member_number(host))
            until(f"{host.address} leads", lambda: self.leader() is host)

    def probe_from_outside(self):
        """The public must reach the balancers, and nothing else."""
        for host in self.hosts:
            is_server = host in self.masters
            # Discovery's setting `ipv6` holds only for HAProxy.
            self.outside.probe(host, ["80/tcp"] * is_server,
                               optional=["443/tcp"] * is_server,
                               has_ipv6=not self.options.nginx)

    def settle(self):
        """Waits until the cluster is whole and idle."""
        until("all agents are attached", lambda: len(self.hosts) == sum(
            agent["state"] == "attached" for agent in self.agents().values()))
        until("all deployments have ended", lambda: not self.deployments())
        self.clients.await_steady()

    @contextlib.contextmanager
    def allowing(self, *kinds, service=""):
        """Allows these incidents until the cluster has settled again."""
        allowance = self.clients.allow(*kinds, service=service)
        yield
        self.settle()
        allowance.end = time.monotonic()


class PublicProduction(Production):
    """Its machines advertise their public addresses, and have no firewalls."""
    firewalls = ()
    agent_settings = ()

    def add_host(self) -> Host:
        host = super().add_host()
        host.private, host.address = host.address, host.public
        return host
