# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The command of a worker's task: admits the client, and runs what it sends.

Viewers can read a run and its output, so each side publishes there only the
hash of its secret. This file must run on old Pythons, to report their version.
"""
import hashlib
import os
import socket
import sys
import time

ANNOUNCEMENT = "agora worker listens: "
SECRET_BYTES = 32
CLIENT_WAIT_SECONDS = 60
SECRET_WAIT_SECONDS = 10


def digest(secret: bytes) -> str:
    return hashlib.sha256(secret).hexdigest()


def python_version() -> str:
    return "%s-%d.%d" % (sys.implementation.name, *sys.version_info[:2])


def environment() -> str:
    return digest(os.fsencode(sys.prefix))


def read_exactly(peer: socket.socket, size: int) -> bytearray:
    data = bytearray(size)
    rest = memoryview(data)
    while rest:
        count = peer.recv_into(rest)
        if count == 0:
            raise ConnectionError("the connection has ended")
        rest = rest[count:]
    return data


def listen() -> socket.socket:
    """Takes the port on all addresses, or a neighbour could take it on one."""
    try:
        server = socket.socket(socket.AF_INET6)
        server.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
    except OSError:
        server = socket.socket()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    server.bind(("", int(os.environ.get("PORT_AGORA", 0))))
    server.listen()
    return server


def admit(server: socket.socket, expected: str) -> socket.socket:
    deadline = time.monotonic() + CLIENT_WAIT_SECONDS
    server.settimeout(1)
    while time.monotonic() < deadline:
        try:
            peer, address = server.accept()
            with peer:
                peer.settimeout(SECRET_WAIT_SECONDS)
                if (address[0] in ("127.0.0.1", "::ffff:127.0.0.1", "::1")
                        and digest(bytes(read_exactly(peer, SECRET_BYTES)))
                        == expected):
                    peer.settimeout(None)
                    return peer.dup()
        except OSError:
            continue
    sys.exit("the client did not connect")


def main() -> None:
    secret = os.urandom(SECRET_BYTES)
    with listen() as server:
        print("\n%s%d %s %s %s" % (
            ANNOUNCEMENT, server.getsockname()[1], python_version(),
            environment(), digest(secret)))
        peer = admit(server, os.environ["WORKER_CLIENT"])
    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    peer.sendall(secret)
    source = read_exactly(peer, int.from_bytes(read_exactly(peer, 4), "big"))
    module = type(sys)("agora._channel")
    sys.modules[module.__name__] = module
    exec(compile(source, "agora/_channel.py", "exec"), vars(module))
    module.run_worker(peer)


if __name__ == "__main__":
    main()
