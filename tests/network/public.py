# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster with clients at its server's public addresses."""
import collections
import json
import logging
import pathlib
import shutil
import subprocess

import peers
from fixture import TwoMachinesTest
from network import public_addresses, run

SERVER, SERVER6 = public_addresses(1)
# The addresses of clients, which are this process's.
OFFICE, STRANGER, STRANGER6 = "203.0.113.9", "203.0.113.200", "2001:db8::9"
Answer = collections.namedtuple("Answer", "status location encoding body")


def web(name, *words, **keys):
    """It answers plain HTTP too, unless `keys` object."""
    host = name.rpartition("/")[2] + ".example"
    keys["http"] = {"httpsOnly": False, **keys.get("http", {})}
    return peers.app(name, **{
        "cmd": " ".join(["exec python3 /srv/web_server.py", name, *words]),
        "domains": [host], **keys})


class PublicTest(TwoMachinesTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for host in cls.site.hosts:
            shutil.copy(pathlib.Path(__file__).with_name("web_server.py"),
                        host.disk)
        for address in f"{OFFICE}/24", f"{STRANGER}/24":
            run("ip", "address", "add", address, "dev", "eth1")
        run("ip", "address", "add", f"{STRANGER6}/64", "dev", "eth1", "nodad")

    def apply(self, *apps):
        peers.apply(self.site, *apps)

    def write(self, app):
        file = self.site.directory / "app.json"
        file.write_text(app if isinstance(app, str) else json.dumps(app))
        return file

    def refusal(self, app, command="apply"):
        done = self.site.tool(*command.split(), self.write(app), "--wait")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return done.stderr

    def curl(self, url, *flags, source=STRANGER):
        server = f"[{SERVER6}]" if ":" in source else SERVER
        done = subprocess.run(
            ["curl", "-sS", "--max-time", "60", "--path-as-is", "--globoff",
             "--cacert", "ca.pem", "--interface", source, "--connect-to",
             f"::{server}:", "--write-out", "\n%{http_code}\n%{redirect_url}"
             "\n%header{content-encoding}", *flags, url],
            capture_output=True, text=True, env={})
        logging.info("curl %s %s: %s %s", url, flags, done.stdout, done.stderr)
        body, status, *more = done.stdout.rsplit("\n", 3)
        return Answer(int(status), *more,
                      json.loads(body) if status == "200" else body)

    def await_status(self, status, *arguments, **options):
        peers.wait(f"{arguments} gets {status}", lambda: self.curl(
            *arguments, **options).status == status)
