# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures a master's CPU time while 1,000 handshakes stay unfinished.

Each client sends nothing or a ClientHello, and redials when it is closed.
"""

import contextlib
import os
import pathlib
import resource
import selectors
import ssl
import time

from cluster import Cluster, eventually
from secure import dial

CLIENTS = 1000
SECONDS = 30


def client_hello(curve):
    sent, context = ssl.MemoryBIO(), ssl.create_default_context()
    context.set_ecdh_curve(curve)
    tls = context.wrap_bio(ssl.MemoryBIO(), sent)
    with contextlib.suppress(ssl.SSLWantReadError):
        tls.do_handshake()
    return sent.read()


def cpu_seconds(pid):
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def measure(cluster, hello):
    address, clients = cluster.address["master1"], selectors.DefaultSelector()
    pid = cluster._processes["master1"].pid
    start, used, joined = time.monotonic(), cpu_seconds(pid), None
    dialed = 0
    while time.monotonic() < start + SECONDS:
        while len(clients.get_map()) < CLIENTS:
            connection = dial(address)
            connection.sendall(hello)
            dialed += 1
            clients.register(connection, selectors.EVENT_READ)
        if joined is None:
            cluster.kill("agent1")
            eventually(lambda: cluster.metric("master/slaves_active") == 0)
            began = time.monotonic()
            cluster.start("agent1")
            eventually(lambda: cluster.metric("master/slaves_active") == 1)
            joined = time.monotonic() - began
        for key, _ in clients.select(1):
            with contextlib.suppress(ConnectionError):
                if key.fileobj.recv(65536):
                    continue
            clients.unregister(key.fileobj).fileobj.close()
    share = (cpu_seconds(pid) - used) / SECONDS
    for key in clients.get_map().values():
        key.fileobj.close()
    return f"{share:.1%} of a core, {dialed} dials, agent in {joined:.2f} s"


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (4 * CLIENTS + 4096,) * 2)
    with Cluster(secure=True) as running:
        print("silent:", measure(running, b""))
        for name in "prime256v1", "secp384r1":
            print(f"{name}:", measure(running, client_hello(name)))
