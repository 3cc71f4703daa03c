# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A web server in this process, which tells who has reached it."""
import contextlib
import http.server

from peer import spawn


class Witness(http.server.ThreadingHTTPServer):
    """`visitors` has each path that was fetched, without its slash."""

    def __init__(self, address, host=None):
        """It listens within the machine `host`, or else outside of all."""
        with host.entered() if host else contextlib.nullcontext():
            super().__init__((address, 0), Visit)
        self.visitors = set()
        self.port = self.server_address[1]
        spawn(self.serve_forever)

    def __exit__(self, *error):
        self.shutdown()
        self.server_close()


class Visit(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.visitors.add(self.path[1:])
        self.send_response(200)
        self.end_headers()

    def log_message(self, *arguments):
        """Keeps the suite's output clean."""
