# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: web_server.py DIRECTORY NAME

Answers "NAME PORT PATH" on $PORT0, and dies at once on SIGTERM. /health fails
while DIRECTORY has the file sick-PORT. /held makes the file holding, and
answers when there is a file gate.
"""
import http.server
import os
import pathlib
import sys
import time

DIRECTORY = pathlib.Path(sys.argv[1])
PORT = os.environ["PORT0"]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        if self.path == "/held":
            (DIRECTORY / "holding").touch()
            while DIRECTORY.exists() and not (DIRECTORY / "gate").exists():
                time.sleep(0.01)
        # Under load, every instance then has requests in flight.
        time.sleep(0.01)
        sick = self.path == "/health" and (DIRECTORY / f"sick-{PORT}").exists()
        body = f"{sys.argv[2]} {PORT} {self.path}".encode()
        self.send_response(500 if sick else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


Server(("127.0.0.1", int(PORT)), Handler).serve_forever()
