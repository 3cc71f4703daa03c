# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Reads a machine's link, as somebody on the way between machines could."""
import contextlib
import socket

ALL_PROTOCOLS = 3
SO_RCVBUFFORCE = 33


@contextlib.contextmanager
def captured(host, device):
    """Yields an array, which gets the block's frames when the block ends."""
    with host.entered():
        link = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    with link:
        link.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        link.bind((device, ALL_PROTOCOLS))
        link.setblocking(False)
        frames = bytearray()
        yield frames
        with contextlib.suppress(BlockingIOError):
            while True:
                frames += link.recv(70000)
