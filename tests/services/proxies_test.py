# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Discovery and its proxies through silent machines and restarts."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import threading

import dns.message
import dns.query
from cluster import BIN, Cluster, eventually, request
from fixture import ServicesTest

HERE = pathlib.Path(__file__).resolve().parent
SERVERS = HERE.parents[1] / "build/servers/usr"
FRONT = "127.0.0.2"


def port_of(address):
    return int(address.split(":")[1])


def fetch(address, headers=(), method="GET", source="127.0.0.1", timeout=60):
    with contextlib.closing(http.client.HTTPConnection(
            address, timeout=timeout, source_address=(source, 0))) as client:
        client.request(method, "/", None, {"Host": "web", **dict(headers)})
        response = client.getresponse()
        body = response.read()
        response.echo = json.loads(body) if response.status == 200 else {}
        return response


def server_in(sandbox):
    """Its pid here: the one that it knows is of its own namespace."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (sandbox.samefile(process / "cwd")
                    and (process / "comm").read_text() == "python3\n"):
                return int(process.name)
    raise AssertionError(f"no server runs in {sandbox}")


@contextlib.contextmanager
def frozen(pid):
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGCONT)


class ProxiesTest(ServicesTest):
    """/web has an instance on each of two agents, behind both proxies."""

    def start(self, *services_flags, **options):
        cluster = self.cluster = Cluster(agents=2, **options)
        self.agent_at = {}
        for agent in cluster.agents:
            ports = [port_of(cluster.reserve()) for _ in range(3)]
            self.agent_at.update(dict.fromkeys(ports, agent))
            command = cluster._commands[agent]
            old = command[command.index("--resources") + 1]
            cluster.change_flag(agent, "--resources", "{};ports:[{}]".format(
                old.partition(";ports:")[0],
                ",".join(f"{port}-{port}" for port in ports)))
            command += ["--attributes", f"name:{agent}"]
        self.enterContext(cluster)
        self.services = cluster.start_services(*services_flags)
        self.api, self.dns, *self.proxies = (
            cluster.reserve() for _ in range(4))
        self.addCleanup(self.kill_proxies)
        self.deploy_echo("web", 2)
        self.pid_at = {task["ports"][0]: server_in(self.sandbox(task))
                       for task in self.tasks("/web")}
        self.ports = set(self.pid_at)

    def deploy_echo(self, name, instances, labels=(), **fields):
        fields.setdefault("constraints", [["name", "UNIQUE"]])
        self.deploy(
            f"/{name}", cmd=f"exec python3 {HERE}/echo_server.py",
            instances=instances, **fields,
            labels={"HAPROXY_0_VHOST": name, "HAPROXY_0_PORT": "0",
                    **dict(labels)},
            healthChecks=[{"protocol": "COMMAND", "command": "test -e up",
                           "delaySeconds": 0, "intervalSeconds": 0.2}])

    def start_discovery(self, *flags, standbys=()):
        scheme = "https" if self.cluster.secure else "http"
        self.cluster.start(
            "discovery", "discovery", "--services", ",".join(
                f"{scheme}://{one}" for one in (*standbys, self.services)),
            "--listen", self.api, "--dns-listen", self.dns, "--dns-ttl", "0s",
            "--haproxy", "--http-listen", self.proxies[0], "--nginx",
            "--nginx-listen", self.proxies[1], "--nginx-program",
            str(SERVERS / "sbin/nginx"),
            "--work-dir", str(self.cluster.directory / "discovery"), more=flags)
        eventually(lambda: request(self.api, "/status").status == 200)

    def stop_discovery(self, by):
        process = self.cluster._processes.pop("discovery")
        process.send_signal(by)
        self.assertEqual(process.wait(60), 0)

    def kill_proxies(self):
        if "discovery" in self.cluster._processes:
            self.cluster.kill("discovery")
        for note in self.cluster.directory.glob("discovery/*/process"):
            pid = int(note.read_text().split()[0])
            with contextlib.suppress(FileNotFoundError):
                if note.parent.samefile(f"/proc/{pid}/cwd"):
                    os.killpg(pid, signal.SIGKILL)

    def freeze(self, node):
        return frozen(self.cluster._processes[node].pid)

    def await_proxies(self, ports):
        """A try that waits for a connection takes longer than `timeout`."""
        for proxy in self.proxies:
            eventually(lambda: ports == {
                fetch(proxy, timeout=1.5).echo.get("port") for _ in range(12)})

    def await_routes(self, ports):
        query = dns.message.make_query("_web._tcp.services.mesos", "SRV")
        eventually(lambda: ports == {
            record.port for records in dns.query.tcp(
                query, "127.0.0.1", 30, port_of(self.dns)).answer
            for record in records}, 30)
        self.await_proxies(ports)

    @contextlib.contextmanager
    def losing_no_request(self):
        done = threading.Event()

        def load(proxy):
            while not done.wait(0.01):
                self.assertEqual(fetch(proxy).status, 200)
        with concurrent.futures.ThreadPoolExecutor() as threads:
            clients = threads.map(load, self.proxies)
            try:
                yield
            finally:
                done.set()
            list(clients)


class Checks(ProxiesTest):
    def start_etcd(self):
        self.etcd, peers = (f"http://{self.cluster.reserve()}" for _ in "12")
        process = self.enterContext(subprocess.Popen(
            [SERVERS / "bin/etcd",
             "--data-dir", self.cluster.directory / "etcd",
             "--listen-client-urls", self.etcd, "--advertise-client-urls",
             self.etcd, "--listen-peer-urls", peers,
             "--initial-advertise-peer-urls", peers, "--initial-cluster",
             f"default={peers}"], stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)

    def await_etcd(self, ports):
        eventually(lambda: ports == set(map(int, re.findall(
            r"127\.0\.0\.1:(\d+)", subprocess.check_output(
                [SERVERS / "bin/etcdctl", "--endpoints", self.etcd, "get",
                 "--prefix", "/agora/"], text=True)))))

    def test_a_frozen_machine_leaves_all_outputs_and_returns(self):
        self.start()
        self.start_etcd()
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.start_discovery(
            "--etcd", f"http://127.0.0.1:{silent.getsockname()[1]},{self.etcd}")
        lost, kept = self.ports
        with self.freeze(self.agent_at[lost]), frozen(self.pid_at[lost]):
            # The other is only slow, because its agent answers.
            with frozen(self.pid_at[kept]):
                eventually(lambda: "does not answer" in self.explain("/web"))
                self.assertIn(b"silent_instances 1\n",
                              request(self.api, "/metrics").data)
            self.await_routes({kept})
            self.await_etcd({kept})
            # HAProxy forgets its own checks in a reload.
            self.deploy_echo("other", 0)
            eventually(lambda: b"reloads_total 1\n"
                       in request(self.api, "/metrics").data)
            for _ in range(4):
                self.assertEqual(fetch(self.proxies[0]).echo["port"], kept)
            self.cluster.kill("services")
        self.await_routes(self.ports)
        self.await_etcd(self.ports)

    def test_unreachable_instances_stay_routed_while_they_answer(self):
        self.start(master_flags=["--agent-timeout", "3s"])
        self.start_discovery()
        ended, kept = self.ports
        with self.freeze(self.agent_at[ended]):
            with self.losing_no_request():
                eventually(lambda: "unreachable"
                           in self.cluster.agora("endpoints"))
                self.await_routes(self.ports)
            os.kill(self.pid_at[ended], signal.SIGKILL)
            self.await_routes({kept})

    def test_proxies_avoid_a_dead_machine_without_discovery(self):
        self.start()
        self.start_discovery()
        self.cluster.kill("discovery")
        lost, kept = self.ports
        with frozen(self.pid_at[lost]):
            # With a full backlog, the kernel drops packets as a dead one would.
            with contextlib.suppress(TimeoutError):
                while True:
                    socket.create_connection(("127.0.0.1", lost), 0.2).close()
            with concurrent.futures.ThreadPoolExecutor(12) as threads:
                for response in threads.map(fetch, self.proxies * 6):
                    self.assertEqual(response.echo["port"], kept)
            self.await_proxies({kept})
        self.await_proxies(self.ports)
        for proxy in self.proxies:
            self.assertEqual(fetch(proxy, method="POST").status, 502)
        self.assertEqual("".join(
            posts.read_text()
            for posts in self.cluster.directory.glob("agent*/**/posts")), "xx")


class Restarts(ProxiesTest):
    def test_an_upgrade_with_a_frozen_scheduler_loses_no_request(self):
        flags = ("--drain-timeout", "10s")
        self.start(*flags)
        standby = self.cluster.reserve()
        self.cluster.start("standby", "services", "--listen", standby,
                           "--master", self.cluster.master_list, *flags)
        self.start_discovery(standbys=[standby])
        with self.losing_no_request():
            self.deploy_echo("web", 2, wait=False, constraints=[])
            with self.freeze("services"):
                eventually(lambda: not any(os.path.exists(f"/proc/{pid}")
                                           for pid in self.pid_at.values()))
                for proxy in self.proxies:
                    self.assertEqual(fetch(proxy).status, 200)

    def test_kept_proxies_lose_no_request_and_get_new_settings(self):
        self.start()
        self.start_discovery("--keep-proxies")
        sent = {"x-forwarded-proto": "https", "x-forwarded-port": "443",
                "x-forwarded-for": "192.0.2.1", "x-forwarded-host": "shop"}

        def seen(proxy, source):
            echo = fetch(proxy, sent, source=source).echo
            return [echo.get(name) for name in sent]
        for proxy in self.proxies:
            self.assertEqual(seen(proxy, FRONT)[0], "http")
        with self.losing_no_request():
            self.stop_discovery(signal.SIGTERM)
            self.await_proxies(self.ports)
            self.assertEqual(len(json.loads(request(
                self.services, "/agora/endpoints").data)["balancers"]), 1)
            self.start_discovery("--keep-proxies", "--trusted-proxies",
                                 f"{FRONT}/32,::1", "--strict-forwarding=false")
            for proxy in self.proxies:
                eventually(lambda: seen(proxy, FRONT) == [
                    "https", "443", f"192.0.2.1, {FRONT}", "shop"])
                eventually(lambda: seen(proxy, "127.0.0.1") == [
                    "http", str(port_of(proxy)), "127.0.0.1", None])
        self.stop_discovery(signal.SIGINT)
        for proxy in self.proxies:
            self.assertRaises(ConnectionRefusedError, fetch, proxy)

    def test_no_client_chooses_its_address(self):
        self.start()
        self.start_discovery("--trusted-proxies", FRONT)
        sent = {"x-forwarded-for": f"198.51.100.7, 192.0.2.1, {FRONT}",
                "x-real-ip": "198.51.100.7", "forwarded": "for=198.51.100.7",
                "x-forwarded-host": "shop", "true-client-ip": "192.0.2.1"}
        for proxy in self.proxies:
            for source, expected in (
                    (FRONT, [*["192.0.2.1"] * 2, None, "shop", "192.0.2.1"]),
                    ("127.0.0.1", ["127.0.0.1"] * 2 + [None] * 3)):
                echo = fetch(proxy, sent, source=source).echo
                self.assertEqual([echo.get(name) for name in sent], expected)

    def test_a_kept_proxy_ends_if_the_next_process_does_not_want_it(self):
        self.start()
        self.start_discovery("--keep-proxies")
        self.stop_discovery(signal.SIGTERM)
        self.cluster._commands["discovery"][5:-2] = []
        self.start_discovery()
        for proxy in self.proxies:
            self.assertRaises(ConnectionRefusedError, fetch, proxy)


class Routing(ProxiesTest):
    def test_a_reload_moves_no_client_and_hosts_may_end_in_a_dot(self):
        self.start()
        self.start_discovery()
        for proxy in self.proxies:
            eventually(lambda: fetch(proxy, {"Host": "Web.:80"}).status == 200)

        def instances():
            return [fetch(self.proxies[0], {"Host": "hashed"},
                          source=f"127.0.1.{i}").echo.get("port")
                    for i in range(1, 100)]
        # One by one, so that they are not added in the order of their names.
        for count in range(1, 5):
            self.deploy_echo("hashed", count, {"HAPROXY_0_BALANCE": "source"},
                             constraints=[])
        ports = {task["ports"][0] for task in self.tasks("/hashed")}
        eventually(lambda: set(instances()) == ports)
        before = instances()
        self.deploy_echo("web", 0)
        self.deploy_echo("other", 1, {"HAPROXY_0_VHOST": "other."})
        eventually(lambda: fetch(self.proxies[0], {"Host": "other."}).echo)
        self.assertEqual(instances(), before)


class TrustedProxies(ProxiesTest):
    def test_tls_that_ends_in_front_causes_no_redirect_loop(self):
        self.start()
        self.start_discovery("--trusted-proxies", FRONT)
        self.deploy_echo("shop", 1, {"HAPROXY_0_REDIRECT_TO_HTTPS": "true",
                                     "HAPROXY_0_USE_HSTS": "true"})

        def ask(proto, source):
            return fetch(self.proxies[0], source=source, headers={
                "Host": "shop", "X-Forwarded-Proto": proto})
        eventually(lambda: ask("https", FRONT).status == 200)
        self.assertIn("Strict-Transport-Security", ask("https", FRONT).headers)
        for response in (ask("http", FRONT), ask("https", "127.0.0.1")):
            self.assertEqual(response.headers["Location"], "https://shop/")
        for flags, reason in ((["front", "--haproxy"], "must be 1 to 50"),
                              ([FRONT], "needs --haproxy")):
            refused = subprocess.run(
                [BIN / "agorad", "discovery", "--trusted-proxies", *flags,
                 "--services", f"http://{self.services}", "--work-dir",
                 self.cluster.directory / "refused"],
                capture_output=True, text=True, timeout=60)
            self.assertEqual(refused.returncode, 2)
            self.assertIn(reason, refused.stderr)
