# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: server.py SERVICE HOST ID PORT

An instance. It answers "SERVICE HOST ID", and exits at once on SIGTERM.
Its status is $STATUS, or 200.
"""
import contextlib
import os
import socketserver
import sys

BODY = " ".join(sys.argv[1:4]).encode()
STATUS = int(os.environ.get("STATUS", 200))


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError):
            for line in self.rfile:
                if line == b"\r\n":
                    self.wfile.write(b"HTTP/1.1 %d -\r\nContent-Length: %d"
                                     b"\r\n\r\n%s" % (STATUS, len(BODY), BODY))


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 128


Server(("", int(sys.argv[4])), Handler).serve_forever()
