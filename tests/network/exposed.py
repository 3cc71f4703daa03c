# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The image, the apps and the questions of the suites on firewalls."""
import contextlib
import encodings
import json
import logging
import os
import pathlib
import re
import shutil
import subprocess
import sys

import images
import internet
import peers
from host import REGISTRY, until
from peer import KINDS
from resolver import OUTSIDE

ECHO_SERVER = pathlib.Path(__file__).with_name("echo_server.py")
LARGE_PAGE_WORDS = b"page-of-the-shop"
# It fills many packets, so it fails on a path whose MTU is wrong.
LARGE_PAGE_BYTES = 64_000
# The last word is the address from which the outside saw the task call.
VISIT = f"""#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
echo $HOST $STARTED $(timeout 2 wget -qO- http://{OUTSIDE}/)
"""
START = """export STARTED=$(cat /proc/sys/kernel/random/uuid)
[ ! -e /echo_server.py ] || /usr/bin/python3 -S /echo_server.py 51820 &
exec httpd -f -p 8080 -h /www"""


def python_layer():
    """As much of this machine's Python as echo_server.py needs."""
    package = pathlib.Path(encodings.__file__).parent
    files = [*re.findall(r"/\S+", subprocess.check_output(
        ["ldd", sys.executable], text=True)), os.__file__,
        *(package / f"{name}.py" for name in ("__init__", "aliases", "utf_8"))]
    sources = {**{str(file): file for file in files},
               "/usr/bin/python3": sys.executable,
               "/echo_server.py": ECHO_SERVER}
    return [images.entry(name[1:], pathlib.Path(source).read_bytes())
            for name, source in sources.items()]


def publish_images(site):
    """`plain` serves HTTP on 8080, and `web` also echoes on 51820."""
    internet.start_registry(site)
    pages = [images.entry("www/index.html", b"home"),
             images.entry("www/admin/index.html", b"admin"),
             images.entry("www/large", LARGE_PAGE_WORDS * (
                 LARGE_PAGE_BYTES // len(LARGE_PAGE_WORDS))),
             images.entry("www/cgi-bin/visit", VISIT.encode())]
    for name, layer in ("plain", pages), ("web", pages + python_layer()):
        internet.publish_image(site, name, layer, User="root",
                               Cmd=["sh", "-c", START])
    for host in site.hosts:
        shutil.copy(ECHO_SERVER, host.disk)


def spread(count):
    return {"instances": count, "constraints": [["hostname", "UNIQUE"]]}


def plain_app(name, **keys):
    """That of production.md, which is on the bridge unless `keys` object."""
    return {"id": f"/{name}", "image": f"{REGISTRY}/plain", "port": 8080,
            "domains": [f"{name}.example"], **keys}


def echo(name, port="$PORT0", **keys):
    """An app or a job, on the host's network unless `keys` object."""
    return {"id": f"/{name}", "cpus": 0.01, "mem": 32, "cmd":
            f"exec python3 -S /srv/echo_server.py {port} {name} $HOST", **keys}


def bridged_echo(name, host_port=0, **keys):
    return echo(name, 8080, networks=[{"mode": "container/bridge"}], container={
        "type": "MESOS", "portMappings": [{
            "containerPort": 8080, "hostPort": host_port,
            "protocol": "udp,tcp"}]}, **keys)


def both(number):
    return [f"{number}/{kind}" for kind in KINDS]


def echo_ports(name, host):
    """Waits for a task of echo() on the host's network."""
    def find():
        for file in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                words = file.read_text().split("\0")
                if words[2:3] + words[4:6] == ["/srv/echo_server.py", name,
                                               host.address]:
                    return both(words[3])
    return peers.wait(f"{name} runs on {host.address}", find)


def host_port(site, name, host):
    number, = peers.wait(f"{name} has a task on {host.address}", lambda: [
        task["ports"][0] for task in site.get(f"/v2/apps/{name}/tasks")["tasks"]
        if task["host"] == host.address])
    return number


def findings(site, check="firewall"):
    """The doctor's. Each gains the key `text`."""
    report = json.loads(site.tool("doctor", "--output=json").stdout)
    found = [{"severity": "NOTE", "remedy": "", **one, "text": " ".join(
        one.get(key, "") for key in ("subject", "problem", "remedy"))}
        for one in report["findings"] if one["check"] == check]
    logging.info("findings: %s", found)
    return found


def await_equal(test, read, expected, timeout=60):
    """Unlike a plain wait, it shows the difference if it fails."""
    def is_equal():
        nonlocal last
        return (last := read()) == expected
    last = None
    with contextlib.suppress(AssertionError):
        until("they are equal", is_equal, timeout, longest_pause=0.5)
    test.assertEqual(last, expected)
