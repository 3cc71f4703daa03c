# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Listing and revoking credentials, and what tenants share of a node."""

import base64
import contextlib
import json
import os
import pathlib
import re
import resource
import shlex
import shutil
import signal
import ssl
import subprocess
import tempfile
import unittest
import urllib.request

from client import Stream, post, scalars, task
from cluster import BIN, connect, eventually, request
from secure import TOOL, SecureTest, bearer, dial, marathon, open_session


class CredentialsCase(SecureTest):
    def listed(self, **fields):
        answer = self.agora("token", "list", "--all", "--output", "json")
        found = (r["token"]["principal"] for r in json.loads(answer)["records"])
        return [one for one in found if fields.items() <= one.items()]


class TenantCredentialsTest(CredentialsCase):
    master_flags = ("--max-sessions", "40")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        program = shutil.copy(BIN / "agorad", cls.cluster.directory)
        cls.root = cls.cluster.start_services(
            "--root", "--tenant-program", program
        )
        cls.alpha, cls.bravo = map(cls.create_tenant, ("alpha", "bravo"))

    @classmethod
    def create_tenant(cls, name):
        cls.agora("tenant", "create", name)
        return cls.create_token("--tenant", name)

    def start_scheduler(self, name, **more):
        """Deploys a managed framework, and returns its scheduler's token."""
        command = f"echo $AGORA_TOKEN >t; mv t {name}.token; exec sleep 600"
        definition = {"id": name, "cmd": command, "mem": 32, **more}
        self.agora("framework", "deploy", "-", stdin=json.dumps(definition))
        found = eventually(
            lambda: list(self.cluster.directory.rglob(f"{name}.token"))
        )
        token = found[0].read_text().strip()
        self.agora("secret", "set", "s", token=token, stdin="v")
        return token

    def test_a_scheduler_is_revoked_with_its_agent(self):
        self.cluster.add_agent("agent2", "--attributes", "lost:yes")
        token = self.start_scheduler("far", constraints=[["lost", "IS", "yes"]])
        agent = self.cluster.get("/state", "agent2")["id"]
        self.agora("node", "revoke", agent)
        refused = self.tool("secret", "set", "s", token=token, stdin="v")

        self.cluster.kill("agent2")
        shutil.rmtree(self.cluster.directory / "agent2/security")
        join = self.create_token("--join", "agent")
        self.cluster.start("agent2", more=["--join", join])
        eventually(lambda: self.cluster.metric("master/slaves_active") == 2)
        self.assertIn("was revoked", refused.stderr)
        self.assertFails("was revoked", "whoami", token=token)
        self.assertEqual(len(self.listed(level="AGENT")), 2)

    def test_a_revoked_scheduler_is_replaced(self):
        [old] = self.listed(name="scheduler/bravo")
        self.agora("token", "revoke", old["id"])
        self.assertEqual(self.listed(id=old["id"]), [])
        eventually(lambda: self.listed(name="scheduler/bravo"))
        path = "/tenants/bravo/v2/apps"
        eventually(lambda: marathon(self.root, "GET", path).status == 200)

    def test_an_executor_ends_with_its_token(self):
        self.expect_revocation(contextlib.nullcontext())

    def test_a_revocation_outlives_the_agent_that_did_not_read_it(self):
        @contextlib.contextmanager
        def agent_hangs_and_restarts():
            self.cluster.process("agent1").send_signal(signal.SIGSTOP)
            yield
            self.cluster.kill("agent1")
            self.cluster.start("agent1")

        self.expect_revocation(agent_hangs_and_restarts())

    def expect_revocation(self, meanwhile):
        scheduler = self.scheduler(self.alpha, "alpha", checkpoint=True)
        executor = {
            "executor_id": {"value": "e"},
            "command": {"value": "echo $AGORA_EXECUTOR_TOKEN >t; "
                        "mv t e.token; exec sleep 600"},
            "resources": scalars(cpus=0.1, mem=32),
        }
        scheduler.launch("t", executor=executor)
        [found] = eventually(lambda: self.listed(name="executor e"))
        home = self.cluster.directory
        [file] = eventually(lambda: list(home.rglob("e.token")))
        # An executor of an earlier test may still be ending.
        eventually(
            lambda: self.cluster.metric("master/credentials_executor") == 1)
        self.addCleanup(file.unlink)
        with meanwhile:
            self.agora("token", "revoke", found["id"])
        agent = self.cluster.http[file.relative_to(home).parts[0]]
        call = agent, "/api/v1/executor", {}, bearer(file.read_text().strip())
        eventually(lambda: post(*call).status == 401)
        self.assertRefused(post(*call), 401, "was revoked")
        eventually(lambda: not self.listed(name="executor e"), 30)

    def test_a_tenant_shuts_down_only_its_own_executor(self):
        executor = {
            "executor_id": {"value": "same"},
            "command": {"value": "exec sleep 600"},
            "resources": scalars(cpus=0.1, mem=32),
        }
        schedulers = []
        agent = {"value": self.cluster.get("/state", "agent1")["id"]}

        def of_agent(event):
            return [one for one in event["offers"] if one["agent_id"] == agent]

        for tenant, token in ("alpha", self.alpha), ("bravo", self.bravo):
            scheduler = self.scheduler(token, tenant)
            schedulers.append(scheduler)
            offer = of_agent(scheduler.expect("OFFERS", of_agent))[0]
            scheduler.call("SUPPRESS")
            launch = {"task_infos": [task(offer, tenant, executor=executor)]}
            scheduler.accept(offer, {"type": "LAUNCH", "launch": launch})
        eventually(lambda: len(self.listed(name="executor same")) == 2)
        order = {"agent_id": agent, "executor_id": executor["executor_id"]}
        schedulers[0].call("SHUTDOWN", order)
        schedulers[0].status("alpha", "TASK_KILLED")
        self.assertNotRegex(self.agora("task", "bravo"), "kill")
        schedulers[1].call("SHUTDOWN", order)
        schedulers[1].status("bravo", "TASK_KILLED")

    def test_only_administrators_list_credentials_over_http(self):
        path = "/agora/credentials?all=true"
        found = self.cluster.get(path)["credentials"]
        self.assertIn("scheduler/alpha", [one["name"] for one in found])
        refusal = request(self.master, path, None, bearer(self.alpha))
        self.assertEqual(refusal.status, 403)

    def test_tokens_and_tickets_end_with_their_tenant(self):
        token = self.create_tenant("alp")
        events = "/tenants/alp/v2/events"
        ticket = eventually(
            lambda: marathon(self.root, "GET", events, token=token).getheader(
                "Agora-Ticket"
            )
        )
        self.agora("tenant", "remove", "alp")
        for gone in token, ticket:
            self.assertFails("was revoked", "whoami", token=gone)
        self.agora("whoami", token=self.alpha)

    def test_refusals_through_the_root_lock_nobody_out(self):
        viewer = self.create_token("--tenant", "alpha", "--level", "viewer")
        apps = "/tenants/alpha/v2/apps"
        for _ in range(30):
            for method, path, token, status in (
                ("DELETE", apps + "/x", viewer, 403),
                ("GET", apps, "agora_1_00", 401),
                ("GET", apps, self.alpha, 200),
            ):
                answer = marathon(self.root, method, path, token=token)
                self.assertEqual(answer.status, status, answer.data)
        marathon(self.root, "GET", apps, token=self.bravo)
        eventually(lambda: self.audit("--refusals", token=self.bravo))

    def test_a_tenant_and_strangers_leave_connections_for_others(self):
        def ping(connection, headers):
            connection.request("GET", "/ping", None, headers)
            answer = connection.getresponse()
            answer.read()
            return answer.status

        def hold(token):
            connection, headers = connect(self.root, bearer(token))
            self.enterContext(contextlib.closing(connection))
            if token == self.alpha:
                # On a slow machine, the first would be closed as idle.
                if len(held) % 50 == 0:
                    for earlier in held:
                        ping(*earlier)
                held.append((connection, headers))
            return ping(connection, headers)

        held = []
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.assertIn(503, (hold(self.alpha) for _ in range(520)))
        for _ in range(520):
            hold(None)
        self.assertEqual(hold(self.bravo), 200)

    def test_a_tenant_leaves_sessions_for_others(self):
        port = self.cluster.address["master1"]
        held = self.enterContext(contextlib.ExitStack())
        # Another session's end can make room, so the last may be admitted.
        refusals = [
            open_session(
                port, TOOL, self.cluster.ca_file, token=self.alpha, keep=held
            )
            for _ in range(40)
        ]
        self.assertIn("alpha has its share", next(filter(None, refusals), ""))
        self.agora("whoami", token=self.bravo)

    def test_text_stays_one_value_in_the_log(self):
        name = 'x" role="bravo'
        self.scheduler(self.alpha, "alpha", name=name)
        log = (self.cluster.directory / "master1.log").read_text()
        [line] = re.findall('audit .*target="x.*', log)
        self.assertIn("target=" + name, shlex.split(line))


class RestoredCredentialsTest(CredentialsCase):
    def test_a_restored_revocation_reaches_an_executor_without_tasks(self):
        cluster, path = self.cluster, "/api/v1/executor"
        scheduler = self.scheduler(
            cluster.token, "any", checkpoint=True, failover_timeout=600
        )
        ids = {"framework_id": scheduler.id, "executor_id": {"value": "e"}}
        command = {"value": "echo $AGORA_EXECUTOR_TOKEN; exec sleep 600"}
        scheduler.launch("t", executor={**ids, "command": command})
        printed = eventually(lambda: self.tool("logs", "t").stdout)
        token = bearer(printed.strip())
        subscribe = {**ids, "type": "SUBSCRIBE", "subscribe": {}}
        stream = Stream(self.agent, path, subscribe, token)
        self.enterContext(contextlib.closing(stream)).expect("LAUNCH")
        status = {
            "task_id": {"value": "t"},
            "state": "TASK_FINISHED",
            "source": "SOURCE_EXECUTOR",
            "uuid": base64.b64encode(os.urandom(16)).decode(),
        }
        update = {**ids, "type": "UPDATE", "update": {"status": status}}
        post(self.agent, path, update, token)
        scheduler.status("t", "TASK_FINISHED")
        [found] = self.listed(name="executor e")

        cluster.process("agent1").send_signal(signal.SIGSTOP)
        self.agora("token", "revoke", found["id"])
        cluster.kill("agent1")
        self.agora("backup", cluster.directory / "backup")
        cluster.restore(cluster.directory / "backup")
        cluster.start(
            "agent1", more=["--executor-reregistration-timeout", "10m"]
        )
        call = cluster.http["agent1"], path, {}, token
        eventually(lambda: post(*call).status == 401)
        self.assertRefused(post(*call), 401, "was revoked")


class ServerCertificatesTest(CredentialsCase):
    master_flags = ("--agent-tls-hosts", "*.example", "--tls-hosts", "m.test")
    shape = {"agent_flags": ("--tls-hosts", "a.example,a.test")}

    def test_an_agent_gets_only_permitted_hosts(self):
        context = self.cluster.tls
        context.wrap_socket(
            dial(self.agent), server_hostname="a.example"
        ).close()
        with self.assertRaisesRegex(ssl.SSLError, "Hostname mismatch"):
            context.wrap_socket(dial(self.agent), server_hostname="a.test")
        [master] = eventually(lambda: self.listed(level="MASTER"))
        self.assertEqual(master["hosts"], [
            "127.0.0.1", "localhost", "m.test", "master.agora.invalid"])

    def test_clients_refuse_a_revoked_agent(self):
        self.cluster.add_agent("stolen")
        # The master counts it before it has learnt its id.
        eventually(lambda: self.cluster.get("/metrics/snapshot", "stolen")[
            "slave/registered"])
        agent = self.cluster.get("/state", "stolen")["id"]
        self.agora("node", "revoke", agent)
        self.cluster.kill("stolen")
        # Its certificate now serves the API of a service framework.
        keys = self.cluster.directory / "stolen/security"
        self.cluster.start_services(
            "--tls-cert", keys / "node.pem", "--tls-key", keys / "node.key"
        )
        self.assertFails("the server's certificate", "app", "list")
        [services] = self.cluster.get("/frameworks")["frameworks"]
        path = f"/agora/services/{services['id']}/v2/apps"
        eventually(lambda: b"was revoked" in request(self.master, path).data)


class MasterCredentialsTest(CredentialsCase):
    shape = {"masters": 3}

    def test_printed_join_tokens_are_listed_and_revoked(self):
        log = (self.cluster.directory / "master1.log").read_text()
        tokens = re.findall(r"--join (\S+)", log)
        for level, token in zip(("JOIN_AGENT", "JOIN_MASTER"), tokens):
            [found] = eventually(lambda: self.listed(level=level))
            self.agora("token", "revoke", found["id"])
            self.assertFails("was revoked", "whoami", token=token)

    def test_revoked_leader_is_cut_off(self):
        old = self.cluster.leader()
        address = self.cluster.address[old]
        viewer = self.create_token("--level", "viewer")
        [found] = eventually(lambda: self.listed(level="MASTER", name=address))
        self.agora("node", "revoke", "--by-name", found["id"])
        eventually(lambda: self.cluster.leader() != old)
        for other in set(self.cluster.masters) - {old}:
            self.cluster.kill(other)
            self.addCleanup(self.cluster.start, other)
        stale = ["--master", address, "--timeout", "1s", "agents"]
        eventually(lambda: self.tool(*stale, token=viewer).stdout)
        self.cluster.kill(old)
        (self.cluster.directory / old / "security/node.key").unlink()
        self.cluster.start(old)
        self.doCleanups()
        # The tool fails at once while no master listens.
        self.cluster.leader()
        eventually(lambda: self.listed(level="MASTER", name=address))


class LocalClusterTest(unittest.TestCase):
    def make_certificate(self, path, days):
        draft = path.with_suffix(".new")
        subprocess.run(
            "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=site -addext "
            f"subjectAltName=DNS:ui.example,IP:127.0.0.1 -days {days}".split()
            + ["-keyout", draft, "-out", draft],
            check=True,
            capture_output=True,
        )
        draft.rename(path)

    def browse(self, address, site, host):
        context = ssl.create_default_context(cafile=site)
        context.set_alpn_protocols(["h2", "http/1.1"])
        with context.wrap_socket(dial(address), server_hostname=host) as tls:
            return ssl.cert_time_to_seconds(tls.getpeercert()["notAfter"])

    def test_it_has_private_logs_and_the_operators_certificate(self):
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        work.chmod(0o755)
        for name in "master.log", "master.log.1", "agent-9.log":
            (work / name).touch()
            (work / name).chmod(0o644)
        site = work / "site.pem"
        self.make_certificate(site, 1)
        local = self.enterContext(
            subprocess.Popen(
                [BIN / "agorad", "local", "--secure", "--agents=1"]
                + [f"--work-dir={work}", f"--http-cert={site}"]
                + [
                    f"--{port}listen=127.0.0.1:0"
                    for port in ("", "http-", "services-")
                ],
                stderr=subprocess.PIPE,
                text=True,
            )
        )
        self.addCleanup(local.terminate)
        master, services, web = (
            re.search(r"127.0.0.1:\d+", local.stderr.readline())[0]
            for _ in range(3)
        )
        token = (work / "admin.token").read_text().strip()
        tool = [BIN / "agora", f"--master={master}", f"--ca-file={work}/ca.pem"]
        for command in ["run", "--", "true"], ["app", "list"]:
            eventually(
                lambda: not subprocess.run(
                    tool + command,
                    env={"AGORA_TOKEN": token},
                    capture_output=True,
                ).returncode
            )
        for path in work, work / "agent-1", *work.glob("*.log*"):
            self.assertFalse(path.stat().st_mode & 0o004, path)

        log = (work / "agent-1.log").read_text()
        agent = re.search(r"http_listen=(\S+)", log)[1]
        first = self.browse(web, site, "127.0.0.1")
        self.make_certificate(site, 2)
        for address in services, agent, web:
            until = eventually(lambda: self.browse(address, site, "ui.example"))
            self.assertGreater(until, first)
        asked = urllib.request.Request(
            f"https://{web}/metrics", headers=bearer(token)
        )
        context = ssl.create_default_context(cafile=work / "ca.pem")
        with urllib.request.urlopen(asked, context=context) as metrics:
            found = re.search(rb'certificate="http"} (\S+)', metrics.read())
        self.assertEqual(float(found[1]), until)
