# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`echo_server.py PORT [NAME HOST]` answers on all addresses, IPv6 included.

It echoes datagrams, and the kernel accepts TCP connections. The other arguments
tell tests which task this is. It imports only built-in modules, so that it runs
in an image without Python's library.
"""
import _socket
import _thread
import sys


def bound(kind):
    link = _socket.socket(_socket.AF_INET6, kind)
    link.setsockopt(_socket.IPPROTO_IPV6, _socket.IPV6_V6ONLY, 0)
    link.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
    link.bind(("::", int(sys.argv[1])))
    return link


def hang_up(listener):
    while True:
        _socket.close(listener._accept()[0])


datagrams, listener = bound(_socket.SOCK_DGRAM), bound(_socket.SOCK_STREAM)
listener.listen()
_thread.start_new_thread(hang_up, (listener,))
while True:
    datagrams.sendto(*datagrams.recvfrom(65536))
