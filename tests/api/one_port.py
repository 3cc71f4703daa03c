# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A computer that reaches one port of the cluster, as through `ssh -L`."""
import concurrent.futures
import contextlib
import ctypes
import os
import socket
import subprocess
import threading

CLONE_NEWNET = 0x40000000


def _copy(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


class OnePort:
    """A network namespace whose `address` leads to HOST:PORT in `target`."""

    def __init__(self, target):
        self.target = target
        with concurrent.futures.ThreadPoolExecutor(1) as own_thread:
            own_thread.submit(self._listen_alone).result()
        self.address = f"localhost:{self._listener.getsockname()[1]}"
        self.enter = ["nsenter",
                      f"--net=/proc/{os.getpid()}/fd/{self._network}"]
        threading.Thread(target=self._accept, daemon=True).start()

    def _listen_alone(self):
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), "no network namespace")
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self._network = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self._listener = socket.create_server(("127.0.0.1", 0))

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._pass, daemon=True,
                                 args=self._listener.accept()[:1]).start()

    def _pass(self, client):
        host, port = self.target.split(":")
        with client, contextlib.suppress(OSError), \
                socket.create_connection((host, int(port))) as server:
            for one in client, server:
                one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            up = threading.Thread(target=_copy, args=(client, server),
                                  daemon=True)
            up.start()
            _copy(server, client)
            up.join()

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        os.close(self._network)
