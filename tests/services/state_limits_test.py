# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""No input ends a scheduler, whatever the masters let it store."""
import itertools
import json
import pathlib

from cluster import eventually, request
from fixture import SLEEP, ServicesTest
from images import write_layout

SMALL = {"cmd": SLEEP, "cpus": 0.01, "mem": 16, "minReadySeconds": 0}
LONG_ENV = {"TEXT": "".join(map(str, range(1500)))}
FIXTURE = (pathlib.Path(__file__).parents[1]
           / "compatibility/limits/parts-1.backup")


class StateLimitsTest(ServicesTest):
    def tearDown(self):
        self.assertNotIn("scheduler ended", self.log())

    def log(self):
        return (self.cluster.directory / "services.log").read_text()

    def call(self, path, body=None, method=None):
        return request(self.services, path, body and json.dumps(body),
                       {"Content-Type": "application/json"}, method)

    def get(self, path):
        return json.loads(self.call(path).data)

    def fail_over(self):
        self.cluster.kill("services")
        self.cluster.start("services")
        for path in "/v2/apps", "/agora/jobs":
            eventually(lambda: self.call(path).status == 200)

    def up(self, letter):
        """Releases four services, each with a file of 70 KiB."""
        folder = self.cluster.directory
        image = write_layout(folder / "image", has_base=False)
        (folder / "page").write_text(letter * 70 * 1024)
        (folder / "compose.yaml").write_text(json.dumps({
            "name": "shop", "services": {name: {
                "image": image, "network_mode": "none",
                "deploy": {"replicas": 0},
                "volumes": ["./page:/page:ro"]} for name in "abcd"}}))
        self.cluster.agora("up", "-f", folder / "compose.yaml", "--wait")

    def test_a_release_may_be_larger_than_a_value(self):
        self.start()
        for letter in "xy":
            self.up(letter)
        self.fail_over()
        self.cluster.agora("project", "rollback", "shop", "--wait")
        for name in "abcd":
            shown = self.call(f"/v2/apps/shop/{name}?embed=agora").data
            self.assertTrue(b"x" * 70 * 1024 in shown, shown[:200])

    def test_a_project_may_have_4_mib_of_definitions(self):
        def release(letter, size=4 << 20):
            fields = {"cmd": SLEEP, "instances": 0, "env": {"V": ""},
                      "labels": {"compose.project": "shop"}}
            fields["env"]["V"] = letter * (
                size // 64 - len(json.dumps(fields, separators=",:")))
            site = {"tenant": "", "objects": [
                {"kind": "app", "id": f"/shop/a{number}", "fields": fields}
                for number in range(64)]}
            self.assertEqual(json.loads(self.call(
                "/agora/site?dryRun=true", site).data)["errors"], [])
            return self.call("/agora/site", {**site, "release": {
                "project": "shop", "after": len(states())}}).status

        def states():
            return [entry["state"] for entry in self.get(
                "/agora/projects/shop/releases")["releases"]]

        def letters():
            return [app["env"]["V"][0] for app in self.get("/v2/apps")["apps"]]

        self.start(agents=0)
        self.assertEqual(release("x", (4 << 20) + 64), 413)
        for letter in "xy":
            self.assertEqual(release(letter), 200)
            eventually(lambda: states()[0] == "SUCCEEDED")
        self.fail_over()
        self.assertEqual(letters(), ["y"] * 64)
        self.cluster.agora("project", "rollback", "shop", "--wait")
        self.assertEqual(letters(), ["x"] * 64)

    def test_definitions_outlast_a_failover_under_a_low_value_limit(self):
        self.start(master_flags=["--framework-state-value-limit=2KiB"])
        env = {"TEXT": "".join(map(str, range(3000)))}
        self.deploy("/web", **SMALL, env=env)
        self.call("/agora/jobs", {"id": "/job", "cmd": "true", "env": env},
                  "PUT")
        self.fail_over()
        self.assertEqual(self.get("/v2/apps/web")["app"]["env"], env)
        self.assertEqual(self.get("/agora/jobs/job")["definition"]["env"], env)
        self.cluster.agora("job", "run", "/job", "--wait")

    def write_fixture(self) -> None:
        self.start(agents=0, secure=False,
                   master_flags=["--framework-state-value-limit=2KiB"])
        self.deploy("/web", **SMALL, instances=0, env=LONG_ENV)
        self.call("/agora/jobs",
                  {"id": "/job", "cmd": "true", "env": LONG_ENV}, "PUT")
        self.assertIn("+part/", self.cluster.agora("state", "services"))
        self.cluster.agora("backup", FIXTURE)

    def test_stored_values_in_parts_open_whole(self) -> None:
        self.start_from_backup(FIXTURE)
        self.assertEqual(self.get("/v2/apps/web")["app"]["env"], LONG_ENV)
        eventually(lambda: self.get("/agora/jobs/job")["definition"]["env"]
                   == LONG_ENV)

    def fill(self, **fields):
        """Deploys apps until one is refused, and returns those before it."""
        for count in itertools.count():
            answer = self.call(f"/v2/apps/app{count}", {**SMALL, **fields},
                               "PUT")
            if answer.status != 201:
                self.assertIn(b"nearly full", answer.data)
                self.assertGreater(count, 2)
                return [f"/app{number}" for number in range(count)]

    def test_all_accepted_instances_run_in_a_state_with_few_keys(self):
        self.start(agents=0, master_flags=["--keyed-framework-state-keys=60"])
        self.assertEqual(self.call(
            "/v2/apps/many", {**SMALL, "instances": 60}, "PUT").status, 422)
        apps = self.fill(instances=4)
        self.cluster.add_agent("agent1")
        for app in apps:
            eventually(lambda: len(self.tasks(app)) == 4)
        self.cluster.agora("app", "scale", apps[0], "1", "--force", "--wait")
        for app in apps:
            self.cluster.agora("app", "destroy", app, "--force", "--wait")
        self.deploy("/next", **SMALL)

    def test_a_state_with_few_bytes_refuses_apps_jobs_and_variables(self):
        self.start(master_flags=["--keyed-framework-state-limit=256KiB"])
        env = {"TEXT": "x" * 8000}
        apps = self.fill(instances=0, env=env)
        for path, body, method in (
                ("/agora/jobs", {"cmd": "true", "env": env}, "PUT"),
                ("/agora/projects/p{}/variables", env, "PATCH")):
            answers = [
                self.call(path.format(number), body if "{" in path else
                          {**body, "id": f"/j{number}"}, method)
                for number in range(40)]
            self.assertEqual(answers[0].status, 200, answers[0].data)
            self.assertIn(b"nearly full", answers[-1].data)
        self.cluster.agora("job", "run", "/j0", "--wait")
        self.cluster.agora("app", "destroy", apps[0], "--force", "--wait")
