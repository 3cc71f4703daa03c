# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A tenant's logs, forwarded port and notifications, through failovers."""
import collections
import contextlib
import http.server
import re
import socket
import threading

import peers
from host import until
from outages import leading_machine, restart
from workload import TENANT

OPERATOR = "10.0.0.100"
COUNTER = "i=0; while :; do i=$((i+1)); echo n=$i >&$((i%2+1)); sleep 0.1; done"


class Receiver(http.server.BaseHTTPRequestHandler):
    bodies = []

    def do_POST(self):
        length = int(self.headers["Content-Length"])
        self.bodies.append(self.rfile.read(length).decode())
        self.send_response(204)
        self.end_headers()


def await_message(*words):
    until(f"a message has {words}", lambda: any(
        all(word in body for word in words) for body in Receiver.bodies), 300)
    Receiver.bodies.clear()


def deploy(cluster, version):
    peers.apply(cluster, peers.app(
        f"{TENANT}:/day/cache", instances=4, port=6379, env={"V": version},
        cmd=f"redis-server --save '' >/dev/null & {COUNTER}"))


@contextlib.contextmanager
def running(cluster, *words):
    """Yields the file with the command's output."""
    path = cluster.directory / f"{words[0]}.out"
    with open(path, "w") as file, cluster.start_tool(
            "--tenant", TENANT, *words, stdout=file) as tool:
        try:
            yield path
            assert tool.poll() is None, f"agora {words[0]} has ended"
        finally:
            tool.kill()


def numbers_in(text):
    found = collections.defaultdict(list)
    for name, number in re.findall(r"(cache\.\w+).*n=(\d+)\n", text):
        found[name].append(int(number))
    return {name: sorted(numbers) for name, numbers in found.items()}


def answers_ping():
    with contextlib.suppress(OSError), socket.create_connection(
            ("127.0.0.1", 6379), timeout=20) as link:
        link.sendall(b"PING\r\n")
        return link.recv(16) == b"+PONG\r\n"


def add_webhook(cluster, kind="crashing"):
    server = http.server.HTTPServer((OPERATOR, 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    cluster.agora("policy", "set", TENANT, "--notify-hosts", OPERATOR)
    cluster.agora("notify", "add", "ops", f"--on={kind}", "--webhook",
                  f"http://{OPERATOR}:{server.server_port}/", tenant=TENANT)


def daily_work(cluster):
    """logs -f, forward and notify through an upgrade and a failover."""
    add_webhook(cluster)
    victim = leading_machine(cluster)
    deploy(cluster, "1")
    with running(cluster, "logs", "/day", "-f") as followed, \
            running(cluster, "forward", "/day/cache", "6379"):
        until("the forwarded port answers", answers_ping)
        peers.apply(cluster, peers.app(f"{TENANT}:/broken", cmd="false"),
                    wait=False)
        cluster.clients.mark_fault("the loss of the leader")
        victim.stop("master", "KILL")
        for host in cluster.hosts:
            restart(host, ["agent"])
        await_message("/broken", "crashing")
        victim.start("master")
        cluster.insist("app", "scale", "/broken", 0, "--force", tenant=TENANT)
        await_message("/broken")
        deploy(cluster, "2")
        until("the forwarded port answers again", answers_ping)
        cluster.agora("app", "scale", "/day/cache", 0, "--wait", tenant=TENANT)
        stored = numbers_in(
            cluster.agora("logs", "/day", "--since=1h", tenant=TENANT))
        assert len(stored) == 8, f"the logs have only {list(stored)}"
        for name, numbers in stored.items():
            assert numbers == list(range(1, len(numbers) + 1)), name
        until("the follower has each line once",
              lambda: numbers_in(followed.read_text()) == stored)
    cluster.notes.append(f"followed {sum(map(len, stored.values()))} lines")
