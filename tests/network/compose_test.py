# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora up` and `down`, on `agorad local` as root."""
import json
import logging
import re
import shlex
import unittest

import images
from fixture import OUTSIDE, Site
from host import CLIENT
from images import entry
from peers import wait
from tutorial_test import BLOCK, ROOT, first_missing_line
from witness import Witness

# It stands in for PostgreSQL, and serves its password for psql to compare.
DATABASE = [
    entry("bin/postgres", b"""#!/bin/sh -e
        cd /var/lib/postgresql/data
        echo ${POSTGRES_PASSWORD:-$(cat $POSTGRES_PASSWORD_FILE)} >password
        exec httpd -f -p 5432"""),
    entry("bin/pg_isready", b"#!/bin/sh\nwget -qO- 127.0.0.1:5432/password"),
    entry("bin/psql", b"""#!/bin/sh -e
        [ "$(wget -qO- db:5432/password)" = "$PGPASSWORD" ]
        grep -q altr /schema.sql || exec echo CREATE TABLE
        echo 'ERROR:  syntax error at or near "altr"' >&2
        exit 3""")]
IDLE = {"image": "oci:/srv/web:latest", "x-agora": {"minReadySeconds": 0}}


def first_example(page):
    """With images that need no registry."""
    example = re.search(r"(?s)```yaml\n(.*?)```", page)[1]
    for public, own in ("postgres", "db"), ("adminer", "web"):
        example = re.sub(rf"{public}:\d+", f"oci:/srv/{own}:latest", example)
    return example


class ComposeTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.host = host = Site().hosts[0]
        images.write_layout(host.disk / "db", DATABASE, Cmd=["postgres"])
        images.write_layout(host.disk / "web", Cmd=[
            "sh", "-c", "echo $RELEASE >index.html; exec httpd -f -p 8080"])
        host.shell(f"""agorad local --agents 1 --work-dir /srv/data \\
            --resources cpus:8 \\
            --balancer --agent-setting cgroups-root={host.cgroups} \\
            --agent-setting allowed-host-paths=/srv >/srv/logs/local 2>&1 &""")
        wait("the cluster is up", lambda: host.shell(
            "agora endpoints 2>&1 | grep 'haproxy.* ok' || :"))
        wait("the agent is up",
             lambda: "attached" in host.shell("agora agents"))

    def enter(self, project):
        self.directory = self.host.disk / project
        self.directory.mkdir()

    def write(self, services, **more):
        (self.directory / "compose.yaml").write_text(
            json.dumps({"services": services, **more}))

    def type(self, commands, status=0):
        output, _, ended = self.host.shell(
            f"cd /srv/{self.directory.name}; set +e\n"
            f"sh -ec {shlex.quote(commands)} 2>&1; echo @$?").rpartition("@")
        logging.info("%s\n%s", commands, output)
        self.assertEqual(int(ended), status, f"{commands}\n{output}")
        return output

    def changes(self, command):
        self.type(f"agora -o json {command} >../answer")
        answer = json.loads((self.host.disk / "answer").read_text())
        return {"{action} {kind} {id}".format(**one)
                for one in answer["changes"]}

    def test_commands_print_what_the_manual_shows(self):
        self.enter("shop")
        page = (ROOT / "docs/running/compose.md").read_text()
        (self.directory / "compose.yaml").write_text(first_example(page))
        releases = ""
        # That section's commands need a project of an older release.
        ordinary, _ = page.split("## Older projects")
        for commands, shown in BLOCK.findall(ordinary):
            output = self.type(commands, int("exits with 1" in commands))
            self.assertIsNone(first_missing_line(shown, output), output)
            releases += self.type("curl -sf 127.0.0.1:3000 || :")
        self.assertEqual(releases.split(), ["1", "1", "2", "2", "3"])

    def test_the_definition_of_the_readme_serves_and_finds_its_database(self):
        self.enter("readme")
        page = (ROOT / "README.md").read_text().replace("/shop/", "/readme/")
        (self.directory / "compose.yaml").write_text(first_example(page))
        commands, _ = BLOCK.findall(page)[1]
        self.type(commands.replace("curl", "curl -f --retry 6"))
        wait("web reaches db", lambda: "sesame" in self.type(
            "agora exec /readme/web -- wget -qO- db:5432/password || :"))

    def test_ports_answer_on_loopback_as_far_as_they_are_free(self):
        self.enter("near")
        self.write({"web": {**IDLE, "environment": {"RELEASE": "near"},
                            "ports": ["443:8080", "8080:8080",
                                      "127.0.0.1:6062:8080"]}})
        said = self.type("agora up --wait")
        self.assertRegex(said, "differs: .*8080, so it is published on 28080")
        self.assertNotIn("loopback", said)
        for port in 443, 20443, 28080, 6062:
            self.assertIn(f"answers at 127.0.0.1:{port}\n", said)
            self.assertEqual(self.type(f"curl -f -s 127.0.0.1:{port}"),
                             "near\n")
        # Such a project has started before these ports were served.
        self.type("python3 -m http.server -b 127.0.0.1 6063 >/dev/null 2>&1 &")
        wait("6063 is taken", lambda: self.type("curl -s 127.0.0.1:6063 || :"))
        self.enter("late")
        self.write({name: {**IDLE, "ports": [f"127.0.0.1:{port}:8080"]}
                    for name, port in (("a", 6062), ("b", 6063))})
        said = self.type("agora up --wait")
        self.assertRegex(said, "warning: /late/a: .*6062 belongs to .*/near/")
        for output in said, self.type("agora up"):
            self.assertEqual(output.count("port 6063 is taken"), 1, output)
            self.assertNotIn(" at 127.0.0.1", output)
        self.assertEqual(self.type("curl -sf 127.0.0.1:6062"), "near\n")
        self.type("agora down; agora down -p near")

    def test_an_internal_service_reaches_only_its_project(self):
        self.enter("inner")
        near = self.enterContext(Witness("", self.host))
        far = self.enterContext(Witness(CLIENT))
        visit = (f"wget -qO- {CLIENT}:{far.port}/$RELEASE; "
                 f"wget -qO- {self.host.address}:{near.port}/$RELEASE; "
                 "wget -qO- $(awk '/nameserver/ {print $2}' /etc/resolv.conf)"
                 f":{near.port}/$RELEASE; true")
        services = {
            "db": {"networks": ["back"], "expose": [8080]},
            "web": {"networks": ["back", "default"], "expose": [8080]},
            "job": {"networks": ["back"], "x-agora": {"once": True},
                    "command": ["sh", "-c", visit.replace("$", "$$")]}}
        self.write({name: {**IDLE, "environment": {"RELEASE": name}, **keys}
                    for name, keys in services.items()},
                   networks={"back": {"internal": True}})
        self.type("agora up --wait")
        self.type(f"""echo '{{id: /stranger, network: cluster, port: 8080,
            image: "{IDLE['image']}", env: {{RELEASE: stranger}}, cpus: 0.1,
            allow: [/], minReadySeconds: 0, healthChecks: [{{protocol: TCP,
            intervalSeconds: 1}}]}}' | agora app deploy - --wait""")

        def inside(service, script):
            return self.type(f"agora exec /inner/{service} -- sh -c "
                             f"{shlex.quote(script)} 2>/dev/null || :").split()

        pages = "for at in db web stranger; do wget -qO- $at:8080; done"
        self.assertEqual(inside("web", pages), ["db", "web", "stranger"])
        inside("db", visit)
        inside("web", visit)
        self.assertEqual([near.visitors, far.visitors], [{"web"}, {"web"}])
        self.assertEqual(inside("db", pages), ["db", "web"])
        self.assertIn(CLIENT, inside("web", f"nslookup -type=a {OUTSIDE}"))
        self.assertNotIn(CLIENT, inside("db", f"nslookup -type=a {OUTSIDE}"))
        self.type("agora down; agora app destroy /stranger --force")

    def test_names_resolve_at_the_address_of_dockers_resolver(self):
        self.enter("asks")
        # A port of the host and an internal network each have their own rules.
        services = {
            "db": {**IDLE, "networks": ["back"], "expose": [8080]},
            "web": {**IDLE, "networks": ["back", "default"], "x-agora": {
                "minReadySeconds": 0, "container": {"portMappings": [
                    {"containerPort": 8080, "hostPort": 0}]}}}}
        self.write(services, networks={"back": {"internal": True}})
        self.type("agora up --wait")
        # A query for the address of `db`, after its length.
        query = "0014 0001 0100 0001 0000 0000 0000 026462 00 0001 0001"
        escaped = "".join(f"\\{byte:03o}" for byte in bytes.fromhex(query))
        over_tcp = (f"printf '{escaped}' | nc 127.0.0.11 53 | "
                    "tail -c4 | od -An -tu1")
        for service in "db", "web":
            inside = f"agora exec /asks/{service} --"
            usual, = re.findall(r"Address: ([\d.]+)\n", self.type(
                f"{inside} nslookup -type=a db"))
            self.assertIn(f"Address: {usual}\n", self.type(
                f"{inside} nslookup -type=a db 127.0.0.11"))
            self.assertEqual(usual.split("."), self.type(
                f"{inside} sh -c {shlex.quote(over_tcp)}").split())
        self.type("agora down")

    def test_refusal_and_dry_run_change_nothing(self):
        self.enter("refused")
        secrets = {"key": {"environment": "HOME"}}
        fine = {**IDLE, "secrets": ["key"], "volumes": ["/data"]}
        for wrong, message in (({**IDLE, "mem_reservation": "9000g"}, "fits"),
                               ({"build": "."}, "Dockerfile")):
            self.write({"fine": fine, "wrong": wrong}, secrets=secrets)
            self.assertIn(message, self.type("agora up", 1))
        self.assertIn("create app /refused/wrong",
                      self.changes("up --dry-run --registry localhost:5000"))
        self.assertRegex(self.type(
            "DOCKER_HOST=unix:///srv/none agora up --registry localhost:5000",
            1), "needs `docker`|`docker build` has failed")
        self.assertNotIn("refused", self.type(
            "agora app list; agora secret list; agora volumes"))

    def test_changed_secret_replaces_a_stuck_deployment(self):
        self.enter("stuck")
        self.write({"db": {**IDLE, "secrets": ["key"], "healthcheck": {
            "test": "grep right /run/secrets/key"}},
            "web": {**IDLE, "depends_on": ["db"]}},
            secrets={"key": {"file": "key"}})
        self.type("echo wrong >key; agora compose up -d")
        wait("it runs", lambda: self.type(
            "agora exec /stuck/db -- cat /run/secrets/key 2>/dev/null || :"))
        self.type("echo right >key")
        self.assertEqual(self.changes("up --wait"), {"update app /stuck/db"})
        self.assertEqual(self.changes("up --wait"), set())

    def test_wait_ends_with_the_cause_of_a_broken_service(self):
        self.enter("broken")
        quick = {"x-agora": {"backoffSeconds": 0}}
        for service, cause in (
                ({**quick, "image": "oci:/srv/web:typo"}, "cannot pull image"),
                ({**IDLE, "healthcheck": {"test": "false", "interval": "0.2s"}},
                 "is unhealthy: health check failed")):
            self.write({"web": service})
            self.assertRegex(
                self.type("agora up --wait --wait-timeout 1m", 1),
                f"\nagora: /broken/web .*{cause}")
        self.write({"web": IDLE})
        self.type("agora up --wait")

    def test_leaves_alone_what_is_not_of_the_project(self):
        self.enter("mixed")
        self.type("""echo '[{id: /mixed/other, cmd: "true", instances: 0},
            {kind: volume, id: /mixed/old}]' | agora apply - --wait""")
        stopped = {**IDLE, "scale": 0}
        self.write({"other": stopped})
        self.assertIn("not of the project", self.type("agora up --force", 1))
        volumes = {"data": {}, "mixed_old": {"external": True}}
        services = {"db": {**IDLE, "volumes": ["data:/a", "mixed_old:/b"]},
                    "debug": {**stopped, "profiles": ["debug"]}}
        web = {**stopped, "ports": ["8000:80", "3001:81"]}
        self.write({**services, "web": web}, volumes=volumes)
        started = self.type("agora up --profile debug")
        refused = self.type("agora up -p second", 1)
        for port in (8000, 3001):
            self.assertIn(f" at 127.0.0.1:{port}", started)
            self.assertIn(f"{port} already leads to /mixed/web", refused)
        self.write(services, volumes=volumes)
        self.assertIn("--remove-orphans", self.type("agora up"))
        self.assertEqual(self.changes("up --wait --remove-orphans"),
                         {"delete app /mixed/web", "delete rule /mixed/web"})
        self.type("rm compose.yaml")
        self.assertEqual(self.changes("down -p mixed --volumes"), {
            "delete app /mixed/db", "delete app /mixed/debug",
            "delete volume /mixed/data"})
        self.type("agora app show /mixed/other")

    def test_down_with_volumes_spares_binds(self):
        self.enter("dumps")
        self.write({"db": {**IDLE, "volumes": ["bind-data:/a", "./old:/b"]}},
                   volumes={"bind-data": {}})
        self.type("agora up --wait; agora exec /dumps/db -- touch /a/x /b/y")
        self.assertIn("/dumps/bind-old stays", self.type("agora down -v"))
        self.type("agora up --wait; agora exec /dumps/db -- test ! -e /a/x")
        self.type("agora down -p dumps --volumes; agora up --wait")
        self.type("agora exec /dumps/db -- test -e /b/y")

    def test_renamed_service_does_not_join_its_orphan_on_a_volume(self):
        self.enter("renamed")
        service = {**IDLE, "scale": 0, "volumes": ["data:/data"]}
        self.write({"db": service}, volumes={"data": {}})
        self.type("agora up --wait")
        self.write({"store": service}, volumes={"data": {}})
        self.assertIn("mounts its volume", self.type("agora up", 1))
        self.type("agora up --wait --remove-orphans")

    def test_repeated_up_does_not_interrupt_a_migration(self):
        self.enter("repeated")
        self.write({"web": {**IDLE, "secrets": ["key"], "pre_start": [
            {"command": "sh /run/secrets/key"}]}},
            secrets={"key": {"file": "key"}})
        self.type("echo true >key; agora up --wait; echo sleep 600 >key")
        self.assertEqual(self.changes("up"), {"update app /repeated/web"})
        self.assertEqual(self.changes("up"), set())
