# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The JSON Schema of definitions, against the files and a real scheduler."""
import json
import re
import subprocess
import unittest

import jsonschema
import yaml

from cluster import BIN, Cluster, request
from documents import ROOT, document, rewritten

APP = "id: /a, cmd: x"
IMAGE = "id: /a, container: {docker: {image: i"
POD = "id: /p, containers: [{name: c, exec: {command: {shell: x}}"
JOB = "kind: job, id: /j, cmd: x"

ACCEPTED = [
    "id: /a, image: i, port: 80, domains: [a.example], health: /, "
    "volumes: {/data: 1GiB}, instances: 0, env: {A: {secret: s}}",
    "kind: job, id: /j, image: i",
    APP + ", mem: 512M, disk: 1.5 GiB, cpus: 250m, backoffSeconds: 1h30m",
    APP + ", mem: '64', instances: '2', cpus: '1e-1', backoffSeconds: 2 secs",
    APP + ", mem: null, env: null, container: null, killSelection: null",
    APP + ", requirePorts: 'Yes', killSelection: oldest_First",
    APP + ", env: {A: 1.10, B: true}, preemptible: true, priority: '-3'",
    APP + ", ports: [0, '0'], uris: [/x], storeUrls: [], executor: ''",
    APP + ", constraints: [[hostname, unique], [rack, GROUP_BY, 2]]",
    APP + ", healthChecks: [{protocol: command, command: 'true'}]",
    APP + ", unreachableStrategy: Disabled, canary: false, autoscale: {}",
    APP + ", resourceLimits: {cpus: unlimited, mem: 1g}",
    APP + ", version: '2015', tasksRunning: 3, tasks: [], residency: {}",
    APP + ", ipAddress: {networkName: n, discovery: {ports: [{number: 80}]}}",
    APP + ", container: {volumes: [{containerPath: d, "
    "persistent: {size: 1G}}]}",
    APP + ", instances: 0, env: {A: {secret: s}}, secrets: {s: {source: s}}",
    IMAGE + ", network: bridge, portMappings: [{containerPort: 80}]}}",
    APP + ", networks: [{mode: HOST}], portDefinitions: [{protocol: TCP}]",
    APP + ", container: {volumes: [{containerPath: d, hostPath: /d, "
    "mode: ro}]}",
    POD + "}], scaling: {kind: Fixed, instances: 1}",
    "app: {" + APP + "}",
    "kind: App, " + APP,
    POD + ", resources: {mem: 1G}}], scheduling: {backoff: {backoff: 1m}}",
    "id: /g, groups: [{id: h, apps: [{id: a, cmd: x}]}]",
    JOB + ", schedule: '@daily', array: '3', retries: Unlimited, timeout: 1h",
    JOB + ", schedule: {cron: '@daily', catchUp: ALL}, mem: 1G",
    "kind: role, id: r, limits: {cpus: 500m, mem: 4G}, weight: '2'",
    "kind: rule, id: /a, Acl: path_beg /a",
]

# Each with the key at which the validator finds the mistake.
REFUSED = [
    (APP + ", volumes: /data", "volumes"),
    (APP + ", health: up", "health"),
    (APP + ", instance: 2", "instance"),
    (APP + ", mem: lots", "mem"),
    (APP + ", mem: 5s", "mem"),
    (APP + ", cpus: 1G", "cpus"),
    (APP + ", instances: -1", "instances"),
    (APP + ", instances: 1.5", "instances"),
    (APP + ", backoffSeconds: 5G", "backoffSeconds"),
    (APP + ", backoffSeconds: 5M", "backoffSeconds"),
    (APP + ", backoffSeconds: 5 months", "backoffSeconds"),
    (APP + ", mem: 1.2.3G", "mem"),
    (APP + ", portDefinitions: [{protocol: tpc}]", "protocol"),
    (APP + ", fetch: [{}]", "uri"),
    (APP + ", healthChecks: [{protocol: COMMAND, command: true}]", "command"),
    (POD + "}], scaling: {kind: auto}", "kind"),
    ("id: /p, containers: []", "containers"),
    ("id: /g, apps: [{cmd: x}]", "id"),
    (APP + ", requirePorts: maybe", "requirePorts"),
    (APP + ", killSelection: NEWEST", "killSelection"),
    (APP + ", constraints: [[hostname, UNIQ]]", "constraints"),
    (APP + ", healthChecks: [{pth: /}]", "pth"),
    (APP + ", canary: {steps: [{percnt: 5}]}", "percnt"),
    (APP + ", schedule: '@daily'", "schedule"),
    (IMAGE + "}, forcePullImage: true}", "forcePullImage"),
    ("cmd: x", "id"),
    ("kind: service, " + APP, "kind"),
    (POD + ", resources: {memory: 1}}]", "memory"),
    ("id: /g, groups: [{id: h, apps: [{id: a, cmd: x, cpu: 1}]}]", "cpu"),
    (JOB + ", instances: 2", "instances"),
    (JOB + ", timeout: null", "timeout"),
    (JOB + ", env: {A: null}", "env"),
    (JOB + ", schedule: {cron: '@daily', zone: UTC}", "zone"),
    ("kind: role, id: r, limit: {cpus: 1}", "limit"),
    ("kind: policy, id: r, user: [web]", "user"),
]


def mistakes(definition, *kind):
    """The path and message of each error, also within alternatives."""
    def texts(errors):
        for error in errors:
            message = error.message.replace(repr(error.instance), "it")
            yield f"{list(error.absolute_path)} {message}"
            yield from texts(error.context)
    validator = jsonschema.Draft7Validator(document(*kind))
    return list(texts(validator.iter_errors(definition)))


def samples(schema, within=()):
    """(key, value) for each key at any depth; the value has only that key."""
    if name := schema.get("$ref", "").rpartition("/")[2]:
        if name not in within:
            yield from samples(document()["definitions"][name], (*within, name))
    for form in [*schema.get("anyOf", ()), *schema.get("allOf", ())]:
        yield from samples(form, within)
    if isinstance(schema.get("items"), dict):
        for key, value in samples(schema["items"], within):
            yield key, [value]
    if schema.get("additionalProperties") is False:
        for name, inner in schema["properties"].items():
            yield name, {name: "1"}
            for key, value in samples(inner, within):
                yield key, {name: value}
    elif isinstance(schema.get("additionalProperties"), dict):
        for key, value in samples(schema["additionalProperties"], within):
            yield key, {"A": value}


class SchemaTest(unittest.TestCase):
    def test_each_kind_is_a_valid_schema_of_its_own_files(self):
        files = {"app": APP, "pod": POD + "}]", "group": "id: /g, apps: []",
                 "job": "id: /j, cmd: x, retries: 1"}
        jsonschema.Draft7Validator.check_schema(document())
        for kind in files:
            jsonschema.Draft7Validator.check_schema(document(kind))
            one = yaml.safe_load("{" + files[kind] + "}")
            self.assertEqual(mistakes(one, kind) + mistakes([one], kind), [])
            self.assertTrue(mistakes([{**one, "typo": 1}], kind))

    def test_an_unknown_kind_is_a_usage_error(self):
        done = subprocess.run([BIN / "agora", "schema", "apps"], text=True,
                              capture_output=True)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("app, pod, group, job", done.stderr)

    def test_accepts_the_examples_and_the_stored_sites(self):
        files = [path for folder in ("docs/examples", "tests/compatibility",
                                     "tools/agora/template")
                 for path in (ROOT / folder).rglob("*")
                 if path.suffix in (".json", ".yml", ".yaml")
                 and not re.search("alerts|dashboard", path.name)]
        self.assertGreater(len(files), 25)
        for path in files:
            for one in yaml.safe_load_all(path.read_text()):
                self.assertEqual(mistakes(one), [], path)

    def test_accepts_the_definitions_of_the_manual(self):
        blocks = [(page, block) for page in (ROOT / "docs").rglob("*.md")
                  for block in re.findall(r"(?ms)^```yaml\n(.*?)^```",
                                          page.read_text())
                  if re.search("(?m)^(- )?id: ", block)]
        self.assertGreater(len(blocks), 10)
        for page, block in blocks:
            for one in yaml.safe_load_all(block):
                if mistakes(one, "job"):
                    self.assertEqual(mistakes(one), [], page)

    def test_keys_have_the_descriptions_of_the_manual(self):
        shapes = document()["definitions"]
        for name, key in [("App", "mem"), ("AppContainer", "volumes"),
                          ("AddressList", "app"), ("ConfigFile", "template"),
                          ("Autoscale", "cpuPercent"), ("Canary", "steps"),
                          ("CanaryStep", "percent"), ("Job", "retries"),
                          ("Job", "cpus"), ("JobSchedule", "timezone")]:
            self.assertIn("description", shapes[name]["properties"][key], name)
        self.assertNotIn("](", json.dumps(shapes).replace("[-+]", ""))
        self.assertEqual(shapes["App"]["properties"]["mem"]["default"], 128)

    def test_has_the_keys_that_codecs_take_before_reflection(self):
        known = set()
        rewritten(document(), lambda one: known.update(
            one.get("properties", ())) or one)
        sources = [ROOT / "tools/agora/site/site_reader.cpp"]
        for folder in ("definition", "service/codec", "job/model"):
            sources += (ROOT / "actors/frameworks" / folder).glob("*.cpp")
        taken = {key for path in sources
                 for key in re.findall(r'take\("(\w+)"\)', path.read_text())}
        only_stored = {"csiOptions", "hostVolumes", "secretEnv", "task"}
        self.assertEqual(taken - known, only_stored)


class AgreementTest(unittest.TestCase):
    """Dry runs, on a cluster without agents."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(agents=0))
        cls.services = cls.cluster.start_services()

    def apply(self, definition):
        """Whether a dry run finds no mistake, and what it prints."""
        done = subprocess.run(
            [BIN / "agora", "apply", "--dry-run", "-"], text=True,
            input=json.dumps(definition), timeout=60,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env={**self.cluster.environment,
                 "AGORA_MASTER": self.cluster.master_list})
        return (done.returncode == 0
                and not re.search("unknown|is ignored: it", done.stdout),
                done.stdout)

    def test_accepts_the_forms_that_agora_accepts(self):
        for text in ACCEPTED:
            with self.subTest(text):
                definition = yaml.safe_load("{" + text + "}")
                self.assertEqual(mistakes(definition), [])
                self.assertTrue(*self.apply(definition))

    def test_flags_the_mistakes_that_agora_flags(self):
        for text, key in REFUSED:
            with self.subTest(text):
                definition = yaml.safe_load("{" + text + "}")
                self.assertIn(f"'{key}'", " ".join(mistakes(definition)))
                self.assertFalse(*self.apply(definition))

    def test_agora_knows_every_key_of_the_schema(self):
        for name, path in [("App", "/v2/apps/a"), ("Pod", "/v2/pods/a"),
                           ("Group", "/v2/groups/a"), ("Job", "/agora/jobs")]:
            cases = list(samples({"$ref": name}))
            self.assertGreater(len(cases), 80)
            for key, definition in cases:
                answer = request(self.services, path + "?dryRun=true",
                                 json.dumps(definition), method="PUT")
                said = f"{answer.headers} {answer.data}"
                # `agora apply` takes these two before it sends a definition.
                if key not in ("kind", "tenant"):
                    with self.subTest(name=name, definition=definition):
                        self.assertNotIn("unknown key", said)
