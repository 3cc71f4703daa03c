# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: peer.py NAME [PORT]

A task that is both a server and a client. It answers a line by TCP, a datagram
or an HTTP request with "NAME ITS_ADDRESS CLIENT_ADDRESS". A test calls the
methods of Commands through the socket `control` in the sandbox, so that lookups
and connections are the task's own.
"""
import contextlib
import json
import os
import socket
import subprocess
import sys
import threading
import time

KINDS = {"tcp": socket.SOCK_STREAM, "udp": socket.SOCK_DGRAM}
ADDRESS = os.environ.get("MESOS_CONTAINER_IP", "-")


def spawn(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def accept(listener, handle):
    def serve(link, client):
        with contextlib.suppress(OSError), link:
            handle(link, client)
    while True:
        spawn(serve, *listener.accept())


class Server:
    """With $GATED, its HTTP status is 503 until `is_ready` is set."""

    def __init__(self, name):
        self.name, self.datagrams = name, []
        self.is_ready, self.passes = "GATED" not in os.environ, []

    def listen(self, port):
        datagrams = socket.socket(type=socket.SOCK_DGRAM)
        datagrams.bind(("", port))
        spawn(self._serve_udp, datagrams)
        spawn(accept, socket.create_server(("", port)), self._serve_tcp)

    def _answer(self, client):
        return f"{self.name} {ADDRESS} {client[0]}".encode()

    def _serve_udp(self, link):
        while True:
            data, client = link.recvfrom(65536)
            self.datagrams.append(data.decode().strip())
            with contextlib.suppress(OSError):
                link.sendto(self._answer(client), client)

    def _serve_tcp(self, link, client):
        for line in link.makefile("rb"):
            if line == b"\r\n":
                status = 200 if self.is_ready else 503
                if status == 200 and len(self.passes) < 100:
                    self.passes.append(time.monotonic())
                return link.sendall(b"HTTP/1.0 %d -\r\n\r\n%s"
                                    % (status, self._answer(client)))
            if not line.endswith(b"\r\n"):
                link.sendall(self._answer(client))


class Commands:
    def __init__(self, server):
        self._server, self._held = server, {}

    def environment(self):
        return dict(os.environ)

    def received(self):
        return self._server.datagrams

    def become_ready(self):
        self._server.is_ready = True

    def passes(self):
        """The times of its first answers with the status 200."""
        return self._server.passes

    def resolve(self, host):
        with contextlib.suppress(socket.gaierror):
            return socket.getaddrinfo(host, None)[0][4][0]

    def ask(self, host, kind="tcp", port=8080, timeout=10, source=("", 0),
            text="hello"):
        """The words of the answer, or only the name of the error."""
        try:
            with socket.socket(type=KINDS[kind]) as link:
                link.settimeout(timeout)
                link.bind(tuple(source))
                link.connect((host, port))
                link.sendall(f"{text}\n".encode())
                return link.recv(999).decode().split() or ["closed"]
        except OSError as error:
            return [type(error).__name__]

    def ask_all(self, questions):
        """Asks at the same time, so that timeouts do not add up."""
        answers = [None] * len(questions)

        def ask(index):
            answers[index] = self.ask(**questions[index])
        for thread in [spawn(ask, index) for index in range(len(questions))]:
            thread.join()
        return answers

    def ask_held(self, host, timeout=30):
        """Uses one TCP connection for all calls, and never opens it again."""
        if host not in self._held:
            self._held[host] = socket.create_connection((host, 8080), 30)
        self._held[host].settimeout(timeout)
        self._held[host].sendall(b"hello\n")
        return self._held[host].recv(999).decode().split()

    def close_held(self, host):
        self._held.pop(host).close()

    def first_connection(self, address):
        """Tries every 2 ms, and returns the time of the first success."""
        while True:
            with contextlib.suppress(OSError):
                socket.create_connection((address, 8080), 0.005).close()
                return time.monotonic()
            time.sleep(0.002)

    def shell(self, script):
        return subprocess.run(script, shell=True, text=True,
                              stdout=subprocess.PIPE).stdout


def main(name, port=None):
    server = Server(name)
    commands = Commands(server)
    if port:
        server.listen(int(port))

    def obey(link, _):
        method, arguments, options = json.loads(link.makefile().readline())
        try:
            result = getattr(commands, method)(*arguments, **options)
        except OSError as error:
            result = [type(error).__name__]
        link.sendall(json.dumps(result).encode())
    accept(socket.create_server("control", family=socket.AF_UNIX), obey)


if __name__ == "__main__":
    main(*sys.argv[1:])
