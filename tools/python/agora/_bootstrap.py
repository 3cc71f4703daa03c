# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The command of a worker's task: admits the client, and runs what it sends.

Viewers can read a run and its output, so each side publishes there only the
hash of its secret. This file must run on old Pythons, to report their version.
"""
import hashlib
import os
import pickle
import socket
import sys
import time

ANNOUNCEMENT = "agora worker listens: "
# Where a worker with requirements mounts the sandboxes of its tenant.
SANDBOXES = ".sandboxes"
SECRET_BYTES = 32
CLIENT_WAIT_SECONDS = 60
SECRET_WAIT_SECONDS = 10


def digest(secret: bytes) -> str:
    return hashlib.sha256(secret).hexdigest()


def python_version() -> str:
    return "%s-%d.%d" % (sys.implementation.name, *sys.version_info[:2])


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


def admit(server: socket.socket, expected: str) -> "socket.socket | None":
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
    return None


def write_files(folder: str, files: "dict[str, bytes]") -> None:
    for name, data in files.items():
        path = os.path.join(folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        if not name.endswith("/"):
            with open(path, "wb") as out:
                out.write(data)
            # It may be a script.
            os.chmod(path, 0o700)


def make_folder() -> str:
    """Operators can read the sandbox, and other tasks of this user /tmp."""
    place = "/dev/shm" if os.access("/dev/shm", os.W_OK) else "/tmp"
    folder = "%s/agora-python-%s" % (place, os.urandom(8).hex())
    os.mkdir(folder, 0o700)
    return folder


def main() -> None:
    secret = os.urandom(SECRET_BYTES)
    server = listen()
    print("\n%s%d %s %s" % (ANNOUNCEMENT, server.getsockname()[1],
                            python_version(), digest(secret)))
    expected = os.environ["WORKER_CLIENT"]

    def greet() -> "socket.socket | None":
        try:
            peer = admit(server, expected)
            if peer:
                peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                peer.sendall(secret)
        except OSError:
            return None
        return peer

    peer = greet() or sys.exit("the client did not connect")
    peer.settimeout(CLIENT_WAIT_SECONDS)
    files, entry, settings = pickle.loads(
        read_exactly(peer, int.from_bytes(read_exactly(peer, 4), "big")))
    folder = make_folder()
    write_files(folder + "/own", files)
    sys.path.insert(0, folder + "/own")
    # Only now can the function be imported that the client has named.
    pickle.loads(entry)(server, peer, greet, folder, settings)


if __name__ == "__main__":
    main()
