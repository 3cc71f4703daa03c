# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""SeaweedFS at the client's address, as a bucket outside of us-east-1.

SeaweedFS checks signatures, but takes any region. So a proxy in front of it
refuses other regions, and names its own, as AWS does.
"""
import http.client
import http.server
import json
import ssl
import subprocess
import threading

import internet
from host import CLIENT, HERE, until

PORT, BACKEND_PORT, FILER_PORT = 9000, 8333, 8888
URL = f"s3:https://{CLIENT}:{PORT}/backups"
REGION = "eu-central-1"


def ask(port, method, path, body=None, headers=()):
    link = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    link.request(method, path, body, dict(headers))
    answer = link.getresponse()
    return answer.status, dict(answer.getheaders()), answer.read()


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        asks_region = self.path.endswith("?location=")
        status, headers, body = (
            ask(BACKEND_PORT, self.command, self.path, body, self.headers)
            if asks_region or f"/{REGION}/" in self.headers["Authorization"]
            else (400, {}, b"<Code>AuthorizationHeaderMalformed</Code>"))
        if asks_region and status == 200:
            body = f"<LocationConstraint>{REGION}</LocationConstraint>".encode()
        headers.pop("Transfer-Encoding", None)
        if self.command != "HEAD":
            headers["Content-Length"] = len(body)
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward


def has_bucket():
    try:
        ask(FILER_PORT, "POST", "/buckets/backups/")
        return ask(BACKEND_PORT, "GET", "/backups")[0] == 403
    except OSError:
        return False


def start(cluster):
    """Its key is "me", with the secret "sesame"."""
    home = cluster.directory / "s3"
    home.mkdir()
    (home / "s3.json").write_text(json.dumps({"identities": [{
        "name": "test", "actions": ["Admin"],
        "credentials": [{"accessKey": "me", "secretKey": "sesame"}]}]}))
    with open(cluster.directory / "weed.log", "w") as log:
        # Its parts meet at fixed sockets in /tmp, as another server's would.
        subprocess.Popen(
            ["unshare", "--mount", "sh", "-ec",
             'exec 9<"$0"; mount --bind . /tmp; cd /tmp; exec /dev/fd/9 "$@"',
             HERE.parents[1] / "build/seaweedfs/bin/weed", "server",
             "-ip=127.0.0.1", "-master.telemetry=false", "-dir=/tmp",
             "-master.volumeSizeLimitMB=64", "-volume.max=200",
             "-volume.minFreeSpace=100MiB", "-s3", "-s3.port.iceberg=0",
             "-s3.config=s3.json"], cwd=home, stdout=log, stderr=log)
    until("the bucket exists", has_bucket)
    certificate = internet.site_certificate(cluster)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, certificate.with_suffix(".key"))
    proxy = http.server.ThreadingHTTPServer((CLIENT, PORT), Proxy)
    proxy.socket = tls.wrap_socket(proxy.socket, server_side=True,
                                   do_handshake_on_connect=False)
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
