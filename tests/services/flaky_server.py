# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: flaky_server.py NAME [error|close|cut|hang] [chunked]

Answers NAME on $PORT0. With a fault, 3 of 10 requests get a 500, a closed
connection, a part of the body, or nothing.
/health always passes, and /slow takes 50 ms.
"""
import contextlib
import itertools
import os
import socketserver
import sys
import time

NAME = sys.argv[1].encode()
FAULTS = itertools.cycle(
    [sys.argv[2:] if turn in (0, 3, 6) else [] for turn in range(10)])


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError):
            for first in self.rfile:
                while self.rfile.readline().strip():
                    pass
                fault = [] if b"/health" in first else next(FAULTS)
                if "close" in fault:
                    return
                if "hang" in fault:
                    self.rfile.read()
                    return
                if "cut" in fault:
                    self.wfile.write(b"HTTP/1.1 200 -\r\n" + (
                        b"Transfer-Encoding: chunked" if "chunked" in fault
                        else b"Content-Length: 99") + b"\r\n\r\n1\r\na\r\n")
                    return
                if b"/slow" in first:
                    time.sleep(0.05)
                self.wfile.write(
                    b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s"
                    % (500 if fault else 200, len(NAME), NAME))


socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer(
    ("127.0.0.1", int(os.environ["PORT0"])), Handler).serve_forever()
