# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Answers with its port and the request's headers, one at a time.

It makes the file up once it listens. A POST is noted in the file posts, and
gets no answer.
"""
import http.server
import json
import os

PORT = int(os.environ["PORT0"])


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({
            "port": PORT,
            **{name.lower(): ", ".join(self.headers.get_all(name))
               for name in self.headers}}).encode())

    def do_POST(self):
        with open("posts", "a") as posts:
            posts.write("x")


server = http.server.HTTPServer(("127.0.0.1", PORT), Handler)
open("up", "w").close()
server.serve_forever()
