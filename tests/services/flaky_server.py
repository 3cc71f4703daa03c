# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: flaky_server.py NAME [FAULT] [chunked]

Answers NAME on $PORT0. With the fault error, close, cut, hang or poll, 3 of 10
requests get a 500, a closed connection, a part of the body, nothing, or their
answer after 12 s. With missing all get a 404, and with slow all take 0.2 s.
With broken all get a 500; only that fault also hits a balancer's probe.
/health always passes, /slow takes 50 ms, and /socket is a WebSocket.
/outage/FILE gets a 500 while that file exists.
"""
import contextlib
import http.client
import itertools
import os
import socketserver
import sys
import time

NAME = sys.argv[1].encode()
FAULTS = itertools.cycle(
    [sys.argv[2:] if turn in (0, 3, 6) or {"missing", "slow"} & {*sys.argv[2:]}
     else [] for turn in range(10)])
# For the key in the example of RFC 6455.
UPGRADED = (b"HTTP/1.1 101 -\r\nConnection: upgrade\r\nUpgrade: websocket\r\n"
            b"Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n")


class Handler(socketserver.StreamRequestHandler):
    def read_request(self):
        headers = http.client.parse_headers(self.rfile)
        if "Expect" in headers:
            self.wfile.write(b"HTTP/1.1 100 -\r\n\r\n")
        self.rfile.read(int(headers.get("Content-Length", 0)))
        return headers

    def handle(self):
        with contextlib.suppress(OSError):
            for first in self.rfile:
                headers = self.read_request()
                is_probe = headers["User-Agent"] == "agora-readiness"
                fault = ([] if b"/health" in first
                         else ["error"] if "broken" in sys.argv[2:]
                         else [] if is_probe else next(FAULTS))
                path = first.split()[1]
                if path == b"/socket":
                    self.wfile.write(UPGRADED)
                    self.rfile.read()
                    return
                if path.startswith(b"/outage/"):
                    fault = os.path.exists(path[len("/outage"):]) * ["error"]
                if "poll" in fault or "slow" in fault:
                    time.sleep(12 if "poll" in fault else 0.2)
                    fault = []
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
                status = 404 if "missing" in fault else 500 if fault else 200
                self.wfile.write(
                    b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s"
                    % (status, len(NAME), NAME))
                if is_probe:
                    return


socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer.request_queue_size = 128
socketserver.ThreadingTCPServer(
    ("127.0.0.1", int(os.environ["PORT0"])), Handler).serve_forever()
