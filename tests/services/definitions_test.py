# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A definition means what its author wrote, in the admin tool and the API."""
import json
import os
import subprocess
import unittest

from cluster import BIN, Cluster, eventually, request

APP = "id: app\ncmd: date\n"
POD = """id: pod
containers:
  - name: main
    exec: {command: {shell: date}}
    resources: {cpus: 250m, mem: 1G}
"""


class DefinitionTest(unittest.TestCase):
    """Its cluster has no agent, so nothing is launched."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(agents=0))
        cls.services = cls.cluster.start_services("--root")

    def send(self, method, path, text, headers=None):
        response = request(self.services, path, text.encode(
            errors="surrogateescape"), headers, method)
        response.json = json.loads(response.data)
        response.warnings = response.headers.get_all("Agora-Warning", [])
        return response

    def get(self, path):
        return self.send("GET", path, "").json

    def dry_run(self, text, kind="app", headers=None):
        return self.send("PUT", f"/v2/{kind}s/{kind}?dryRun=true&embed=agora",
                         text, headers)

    def read(self, text, kind="app", headers=None):
        response = self.dry_run(text, kind, headers)
        self.assertEqual(response.status, 200, f"{response.json}\n{text}")
        return response.json["definition"]

    def deploy(self, text, status=0):
        """Returns what the tool writes to standard error."""
        done = subprocess.run(
            [BIN / "agora", "--master", self.cluster.master_list, "app",
             "deploy", "--force", "-"], input=text, errors="surrogateescape",
            env={**os.environ, **self.cluster.environment},
            capture_output=True, timeout=60)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr


class Definitions(DefinitionTest):
    def test_numbers_stay_as_written_where_text_is_expected(self):
        self.deploy("""{"id": 7, "args": ["echo", 1e3, -0], // A comment.
            "env": {"A": 1.10, "B": 12345678901234567890},}""")
        app = self.get("/v2/apps/7")["app"]
        self.assertEqual(app["env"],
                         {"A": "1.10", "B": "12345678901234567890"})
        self.assertEqual(app["args"], ["echo", "1e3", "-0"])

    def test_numbers_stay_numbers_elsewhere(self):
        app = self.read("""{"cmd": "date", "instances": "2", "ports": [80.0],
            "portDefinitions": [{"port": 80}],
            "constraints": [["rack", "MAX_PER", 2.0]]}""")
        self.assertEqual((app["instances"], app["constraints"]),
                         (2, [["rack", "MAX_PER", "2"]]))

    def test_units(self):
        for key, text, value in [
                ("mem", "512M", 512), ("mem", "1GiB", 1024),
                ("mem", "1.5 g", 1536), ("disk", "1GB", 954),
                ("cpus", "100m", 0.1), ("backoffSeconds", "1m30s", 90),
                ("minReadySeconds", "500ms", 0.5)]:
            self.assertEqual(self.read(f"{APP}{key}: {text}")[key], value)
        self.assertEqual(self.read(POD, "pod")["containers"][0]["resources"],
                         {"cpus": 0.25, "mem": 1024, "disk": 0, "gpus": 0})
        volume, = self.read(
            APP + "container: {volumes: [{containerPath: d, "
            "persistent: {size: 2G}}]}")["container"]["volumes"]
        self.assertEqual(volume["persistent"]["size"], 2048)

    def test_units_in_the_limits_of_a_tenant(self):
        def create():
            response = self.send("POST", "/agora/tenants", """
                id: team
                tenant: {limits: {mem: 2G, cpus: 1500m}, force: yes}""")
            return response.status != 503 and response
        created = eventually(create)
        self.assertEqual(created.status, 200, created.json)
        self.assertEqual(
            self.get("/agora/frameworks/team")["tenant"]["limits"],
            {"mem": 2048, "cpus": 1.5})

    def test_unclear_numbers_are_refused_and_shown(self):
        for key, text in [("mem", "5s"), ("mem", "-1G"), ("cpus", "0,5"),
                          ("cpus", "nan"), ("instances", "1k")]:
            self.assertRegex(self.deploy(f"{APP}{key}: {text}", 1),
                             f"/{key}: must be a number .*, not '{text}'")

    def test_every_spelling_of_false_means_false(self):
        for text in "False", "no", "OFF":
            self.assertEqual(self.read(f"{APP}numbered: {text}"),
                             self.read(APP))

    def test_min_ready_seconds_is_written_only_if_set(self):
        self.assertNotIn("minReadySeconds", self.read(APP))
        self.assertNotIn("minReadySeconds",
                         self.read(POD, "pod")["scheduling"])
        pod = self.read(POD + "scheduling: {minReadySeconds: 86400}", "pod")
        self.assertEqual(pod["scheduling"]["minReadySeconds"], 86400)
        for text in (APP + "minReadySeconds: 86401",
                     POD + "scheduling: {minReadySeconds: 2d}"):
            self.assertIn("must be from 0 to 86400", self.deploy(text, 1))
        self.deploy("id: ready\ncmd: date\nminReadySeconds: 0")
        self.send("PATCH", "/v2/apps/ready?force=true", "mem: 64")
        self.assertNotIn("minReadySeconds", self.get("/v2/apps/ready")["app"])
        app = self.get("/v2/apps/ready?embed=agora")["app"]
        self.assertEqual((app["mem"], app["minReadySeconds"]), (64, 0))

    def test_several_documents_are_applied_together_or_not_at_all(self):
        text = "\n---\n".join([
            "# The shop.", "id: shop\napps: [{id: db, cmd: date}]",
            "id: shop/web\ncmd: date", POD.replace("pod", "shop/pod"), ""])
        self.assertIn("/(3)/mem", self.deploy(text + APP + "mem: much", 1))
        self.assertIn("given twice", self.deploy(text + text, 1))
        self.assertNotIn("apps", self.get("/v2/groups/shop"))
        # The second time, the group must not delete the app that follows it.
        for _ in range(2):
            self.deploy(text)
            shop = self.get("/v2/groups/shop")
            self.assertEqual(
                [one["id"] for one in shop["apps"] + shop["pods"]],
                ["/shop/db", "/shop/web", "/shop/pod"])
        self.assertEqual(self.send("POST", "/agora/definitions", text).json,
                         {"message": "'/shop' exists already"})

    def test_a_group_is_not_the_root_by_mistake(self):
        for text in "apps: []", "id: ..\napps: []":
            self.assertEqual(
                self.send("PUT", "/agora/definitions", text).status, 422)

    def test_syntax_errors_name_the_cause_and_show_the_line(self):
        in_json = '{\n"id": "app",\n%s\n}'
        in_yaml = APP + "%s\n"
        for frame, line, cause in [
                ("id: app\nenv:\n%s", "\tA: b", "indented with a tab"),
                ("id: app\nenv:\n%s", "\xa0\xa0A: b", "no-break space"),
                ("id: app\nenv:\n%s\n B: c", " A:\xa0b", "no-break space"),
                (in_yaml, "```", "code fence"),
                (in_yaml, "user: a: b", "unexpected colon"),
                (in_yaml + "mem: 1\n", 'user: "a', "quote is not closed"),
                (in_yaml + "mem: 1\n", "args: [a, b", "bracket is not closed"),
                (in_yaml, "mem:512", "a colon and a space"),
                (in_yaml, "env: {A: a, b}", "comma needs quotes"),
                (in_yaml, "user: ! test -f x", "unknown tag"),
                (in_yaml, "role: *", "begins with * in quotes"),
                (in_yaml, "user: {{name}}", "in quotes"),
                (in_yaml, "user: \udce4", "not UTF-8"),
                (" id: app\n cmd: date\n%s", "mem: 1", "indentation"),
                (in_json, "'cmd': 'date'", "straight double quotes"),
                (in_json, '"cmd": “date”', "straight double quotes"),
                (in_json, 'cmd: "date"', "key in double quotes"),
                (in_json, '"mem": 1 "cpus": 1', "comma"),
                (in_json, '"mem": 512M', "lacks its quotes"),
                (in_json, '"tty": True', "true, false or null"),
                (in_json, "# A comment", "begins with //"),
                (in_json, '"cmd": "date', "not closed"),
                (in_json, r'"cmd": "grep \d"', "unknown escape"),
                (in_json, '"cmd": "\udce4"', "not UTF-8"),
                (in_json[:-1], '"cmd": "date"', "the text ends")]:
            with self.subTest(line):
                response = self.dry_run(frame % line)
                self.assertEqual(response.status, 400)
                message = response.json["details"]
                shown = line.replace("\t", r"\t").replace("\udce4", r"\xe4")
                for part in "line 3, ", cause, f"`{shown}`":
                    self.assertIn(part, message)
                self.assertIn(message, self.deploy(frame % line, 1))

    def test_yaml_has_limits(self):
        aliases = "a0: &a0 x\n" + "".join(
            f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n" for i in range(40))
        # Each level copies all that is below it.
        merges = "a: " + "{<<: " * 50 + f"{{b: {[1] * 10_000}}}" + "}" * 50
        for text in aliases, merges, "a: " + "[" * 10_000:
            self.assertIn("too large", self.dry_run(text).json["details"])
        self.assertEqual(self.dry_run(APP + "#" * 300_000).status, 413)

    def test_nothing_is_ignored_that_keeps_data_or_strangers_out(self):
        dump = "backup: {to: r, command: dump, restore: load"
        for line, error in [
                ("volume: {data: 1}", "did you mean volumes?"),
                ("container: {volume: []}", "did you mean volumes?"),
                ("backups: {to: r}", "did you mean backup?"),
                ("https: {httpsOnly: true}", "did you mean http?"),
                ("allow: [/web]", "network: cluster"),
                ("schedule: '@daily'", "looks like a job"),
                (f"volumes: {{a: 1, b: 1}}\n{dump}}}", "dumpSuffices")]:
            with self.subTest(line):
                self.assertIn(
                    error, self.deploy(f"id: vital\ncmd: date\n{line}", 1))
        self.read(f"cmd: date\nvolumes: {{a: 1, b: 1}}\n"
                  f"{dump}, dumpSuffices: true}}")

    def test_warnings_name_what_was_meant(self):
        for line, warning in [
                ("instance: 3", "did you mean instances?"),
                ("healthcheck: {path: /}", "did you mean healthChecks?"),
                ("require_ports: true", "did you mean requirePorts?"),
                ("memory: 1", "did you mean mem?"),
                ("domain: a", "did you mean domains?"),
                ("healthChecks: [{interval: 1}]", "mean intervalSeconds?"),
                ("  \xa0-u", "/cmd: has a no-break space"),
                ("env:\n  A:\n    secret:\xa0a", "text and not a secret"),
                ("banana: 1", "/banana: unknown key, ignored\n"),
                ("constraints: []\nconstraints: []", "given twice"),
                ("env:\n  COLOR: #fff", "/env/COLOR: has no value"),
                ("dependencies: [db]", "as /a/db, where Marathon reads /db")]:
            with self.subTest(line):
                self.assertIn(
                    warning, self.deploy(f"id: a/typo\ncmd: date\n{line}"))
