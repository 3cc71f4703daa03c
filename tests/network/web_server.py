# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`web_server.py NAME [grpc]` echoes requests on port 8080, and UDP on 51820.

It never answers /never.
"""
import concurrent.futures
import http.server
import json
import socket
import sys
import threading

NAME = sys.argv[1]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/never":
            threading.Event().wait()
        left = int(self.headers.get("Content-Length", 0))
        while left:
            left -= len(self.rfile.read(min(left, 1 << 20)))
        body = json.dumps({
            "app": NAME, "path": self.requestline.split()[1],
            "headers": {name.lower(): ", ".join(self.headers.get_all(name))
                        for name in self.headers}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_GET
    # HAProxy compresses no answer of HTTP/1.0.
    protocol_version = "HTTP/1.1"


def echo_datagrams():
    with socket.socket(type=socket.SOCK_DGRAM) as link:
        link.bind(("", 51820))
        own = str(id(link)).encode()
        while True:
            data, client = link.recvfrom(65536)
            link.sendto(own + b" " + data, client)


def serve_grpc():
    import grpc
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(4))
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(
        "Echo", {"Chat": grpc.stream_stream_rpc_method_handler(
            lambda requests, _: (one.upper() for one in requests))})])
    server.add_insecure_port("0.0.0.0:8080")
    server.start()
    server.wait_for_termination()


if sys.argv[2:]:
    serve_grpc()
else:
    threading.Thread(target=echo_datagrams, daemon=True).start()
    http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
