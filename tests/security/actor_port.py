# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The smallest client of the ports on which nodes open sessions."""
import contextlib
import socket
import ssl
import struct

AGENT, SCHEDULER, EXECUTOR, TOOL, REPLICA = range(1, 6)


def dial(address):
    host, port = address.split(":")
    return socket.create_connection((host, int(port)), timeout=30)


def open_session(
    address, kind, ca_file=None, node=None, token="", more=b"", keep=None,
    name="localhost"
):
    """Asks an actor port for a session: returns the refusal, or None.

    `node` is a directory with node.pem and node.key. The connection stays open
    as long as the ExitStack `keep`. The peer's certificate must have `name`.
    """
    connection = dial(address)
    if ca_file:
        context = ssl.create_default_context(cafile=ca_file)
        if node:
            context.load_cert_chain(node / "node.pem", node / "node.key")
        connection = context.wrap_socket(connection, server_hostname=name)
    size = bytes([len(token) & 127 | 128, len(token) >> 7])
    content = bytes([8, 1, 16, kind, 50]) + size + token.encode() + more
    with contextlib.ExitStack() as own, connection.makefile("rb") as reader:
        (keep or own).enter_context(connection)
        connection.sendall(
            b"agora\0\0\1"
            + struct.pack(">IBQ", len(content) + 9, 1, 1)
            + content
        )
        length, answer = struct.unpack(">8xIB", reader.read(13))
        text = reader.read(length - 1)[9:]
        return None if answer == 2 else text.decode()
