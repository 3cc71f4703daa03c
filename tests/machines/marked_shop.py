# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A shop whose pages and private values are marked, so that a leak shows.

Its owner reads no warning: no definition has a key that makes it safer.
"""
import contextlib
import http.client
import json
import ssl
import sys

import compose_images
import internet
from compose_case import UP
from host import HERE, REGISTRY, Host, until
from images import entry
from postgres_site import add_repository
from production import Production

sys.path.append(str(HERE.parent / "volumes"))
from pgbench import SMALL_SERVER  # noqa: E402

PAGE_WORDS = b"page-of-the-shop"
# It fills many packets.
PAGE = PAGE_WORDS * 4000
PASSWORD = "hush-password"
DOMAINS = "store.example", "blog.example"
PROJECT = f"""
name: store
services:
  web:
    image: {REGISTRY}/site
    command: [sh, -c, ": ${{MARK}}command; exec httpd -f -p 8080 -h /www"]
    env_file: .env
    environment: {{URL: "postgres://shop:${{MARK}}environment@db"}}
    labels: {{backup.password: "${{MARK}}label"}}
    healthcheck: {{test: ": ${{MARK}}check"}}
    configs: [conf]
    x-agora: {{port: 8080, domains: [store.example]}}
  report:
    image: {REGISTRY}/site
    command: [sh, -c, ": ${{MARK}}job"]
    env_file: .env
    x-agora: {{schedule: "0 0 1 1 *"}}
  db:
    image: {REGISTRY}/postgres
    command: postgres -h * -c jit=off {SMALL_SERVER}
    environment: {{POSTGRES_PASSWORD_FILE: /run/secrets/password}}
    secrets: [password]
    ports: ["5432:5432"]
    volumes: ["rows:/var/lib/postgresql/data"]
    healthcheck: {{test: pg_isready -U postgres}}
    x-agora: {{backup: {{to: offsite}}}}
configs: {{conf: {{content: "password ${{MARK}}config"}}}}
secrets: {{password: {{environment: PASSWORD}}}}
volumes: {{rows: {{}}}}
"""
# An operator must find each of these, or else the search is blind.
MARKS = {"command", "password", "environment", "label", "check", "job",
         "config", "app"}


def visit(cluster: Production, server: Host, domain: str) -> bytes:
    """The page that a stranger gets by HTTPS, or nothing."""
    trust = ssl.create_default_context(cafile=cluster.directory / "ca.pem")
    link = http.client.HTTPConnection(server.public, 443, timeout=10)
    with contextlib.suppress(OSError, http.client.HTTPException), \
            contextlib.closing(link), cluster.outside.entered():
        link.connect()
        link.sock = trust.wrap_socket(link.sock, server_hostname=domain)
        link.request("GET", "/", headers={"Host": domain})
        return link.getresponse().read()
    return b""


def visit_all(cluster: Production) -> int:
    """Gets each domain's page from each server, and returns their number."""
    for server in cluster.masters:
        for domain in DOMAINS:
            until(f"{server.public} serves {domain}",
                  lambda: visit(cluster, server, domain) == PAGE)
    return len(cluster.masters) * len(DOMAINS)


def open_shop(cluster: Production) -> None:
    """Also lets the cluster's tool take token="viewer"."""
    folder = cluster.directory
    internet.start_registry(cluster)
    compose_images.publish_postgres(cluster)
    internet.publish_image(cluster, "site", [entry("www/index.html", PAGE)],
                           Cmd=["httpd", "-f", "-p", "8080", "-h", "/www"])
    add_repository(cluster)
    cluster.settle()
    (folder / ".env").write_text(f"MARK=hush-\nPASSWORD={PASSWORD}\n")
    (folder / "compose.yaml").write_text(PROJECT)
    cluster.agora(*UP)
    cluster.agora("job", "run", "/store/report", "--wait")
    (folder / "blog.json").write_text(json.dumps({
        "id": "/blog", "image": f"{REGISTRY}/site", "port": 8080,
        "domains": ["blog.example"], "env": {"KEY": "hush-app"},
        "constraints": [["hostname", "IS", cluster.hosts[-1].address]]}))
    cluster.agora("app", "deploy", "blog.json", "--wait")
    (folder / "viewer.token").write_text(
        cluster.agora("token", "create", "--level=viewer"))
    visit_all(cluster)
