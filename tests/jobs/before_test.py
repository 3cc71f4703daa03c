# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`before`, `afterJobs`, `afterApps` and `once`.

`python3 before_test.py FILE` writes the backup that one test opens; run it as
root.
"""
import json
import os
import pathlib
import re
import sys

from cluster import eventually
from fixture import ServicesTest
from job_fixture import JobsApi, JobsTest, job
from two_tenants import TwoTenantsTest

BACKUP = (pathlib.Path(__file__).parents[1] / "compatibility" / "releases"
          / "before-1.backup")


def app(name, **fields):
    return {**job(name, "exec sleep 600"), "portDefinitions": [],
            "minReadySeconds": 0, **fields}


def once(name, cmd="true", **fields):
    return job(name, cmd, kind="job", once=True, **fields)


def tasks(api, name):
    return api.get(f"/v2/apps{name}/tasks")["tasks"]


def metrics(api):
    text = api.send("GET", "/metrics/prometheus").data.decode()
    return dict(
        re.findall(r"(?m)^agora_services_before_([a-z]+)\S* (.*)", text))


def await_reason(api, name, text):
    eventually(lambda: text in str(api.get(f"/agora/explain{name}")))


class FailoverTest(JobsTest):
    def test_it_runs_once_through_a_failover(self):
        self.start(secure=False)
        cluster = self.cluster
        api = JobsApi(cluster.reserve())
        cluster.start("standby", "services", "--master", cluster.master_list,
                      "--listen", api.address)
        web = app("/web", before=[{"cmd": self.gated("")["cmd"]}])
        api.call("POST", "/v2/apps", web, 201)
        await_reason(api, "/web", "job /web/_before is running")
        self.assertEqual(api.get("/agora/job-site")["objects"], [])
        api.call("POST", "/agora/job-link", expect=400)
        cluster.kill("services")
        await_reason(api, "/web", "job /web/_before is running")
        self.assertEqual(tasks(api, "/web"), [])
        eventually(lambda: metrics(api).get("waiting") == "1")
        self.open_gate()
        eventually(lambda: tasks(api, "/web"))
        eventually(lambda: not api.get("/agora/jobs")["jobs"])
        self.assertEqual(len(self.starts()), 1)
        api.call("POST", "/v2/apps", app("/no", before=[{"cmd": "false"}]), 201)
        eventually(lambda: metrics(api) == {
            "waiting": "0", "successes": "1", "failures": "1"})

    def test_the_list_says_how_a_job_starts_and_what_it_lacks(self):
        self.start()
        self.api.deploy(once("/lost", network="nowhere"))
        self.assertRegex(self.cluster.agora("job", "list"), "/lost +once ")
        eventually(lambda: "has all it needs: the network nowhere"
                   in str(self.api.get("/agora/jobs/lost")["health"]))


class TenantTest(TwoTenantsTest):
    shape = {"resources": "cpus:16;mem:4096;disk:1024"}
    tenants = {"alpha": ()}

    def setUp(self):
        self.own = JobsApi(self.root, "/tenants/alpha", self.tokens["alpha"])

    def send(self, command, *objects, code=0):
        done = self.tool("--tenant", "alpha", *command.split(), "-", "--wait",
                         stdin="---\n" + "\n---\n".join(
                             map(json.dumps, objects)),
                         token=self.tokens["alpha"])
        self.assertEqual(done.returncode, code, done.stderr)
        eventually(lambda: not self.own.get("/v2/deployments"))
        return done.stderr

    def test_before_has_the_new_versions_files_and_secrets(self):
        def web(status):
            return app(
                "/web", secrets={"key": {"source": "key"}},
                env={"KEY": {"secret": "key"}, "STATUS": status},
                files=[{"path": "migrate", "template":
                        "echo $KEY-{{STATUS}}; exit $STATUS"}],
                before=[{"args": ["sh", "migrate"]}])

        self.as_tenant("alpha", "secret", "set", "key", stdin="word")
        self.assertIn("word-3", self.send("app deploy", web("3"), code=1))
        self.assertIn("word-3", self.as_tenant("alpha", "app", "logs", "/web"))
        self.send("app deploy", web("0"))
        old = tasks(self.own, "/web")
        for _ in range(2):
            self.assertIn("word-4", self.send("apply", web("4"), code=1))
        for command in ("explain", "app"), ("app", "logs"):
            self.assertIn("word-4", self.as_tenant("alpha", *command, "/web"))
        self.assertIn("word-4", self.as_tenant("alpha", "logs", "/web"))
        self.assertEqual(tasks(self.own, "/web"), old)

    def test_one_apply_orders_apps_and_jobs(self):
        def shop(version, migration="true"):
            env = {"VERSION": version}
            return [app("/shop/db", env=env),
                    once("/shop/migrate", migration, env=env, afterApps=["db"]),
                    once("/shop/seed", env=env, afterJobs=["migrate"]),
                    app("/shop/web", env=env, afterJobs=["seed"]),
                    app("/shop/worker", env=env, afterJobs=["migrate"])]

        api = self.own
        for version in "1", "1", "2":
            self.send("apply", *shop(version))
            launched = [one["task_id"]["value"][5:8] for one in sorted(
                json.loads(self.agora("tasks", "--all", "-o", "json"))["tasks"],
                key=lambda one: int(one["launched_ns"]))]
            self.assertEqual([one for one in launched if one != "wor"][-4:],
                             ["db.", "mig", "see", "web"])
        old = tasks(api, "/shop/web") + tasks(api, "/shop/worker")
        for _ in range(2):
            self.assertIn("no-42", self.send(
                "apply", *shop("3", "echo no-$((6 * 7)); false"), code=1))
        self.assertEqual([run["state"] for run in api.runs("/shop/migrate")],
                         ["SUCCEEDED"] * 2 + ["FAILED"] * 2)
        self.assertEqual(tasks(api, "/shop/web") + tasks(api, "/shop/worker"),
                         old)

    def test_apply_waits_for_a_job_that_no_app_needs(self):
        for _ in range(2):
            self.assertIn("no-42", self.send(
                "apply", once("/lone", "echo no-$((6 * 7)); false"), code=1))
        self.assertEqual(len(self.own.runs("/lone")), 2)


class StoredTest(ServicesTest):
    def write_backup(self, file):
        self.start()
        api = JobsApi(self.services)
        api.deploy(once("/done"))
        api.call("POST", "/v2/apps", app(
            "/web", afterJobs=["done", "later"], before=[{"cmd": "true"}]), 201)
        eventually(lambda: api.get("/agora/jobs/done")["successCount"])
        self.cluster.agora("backup", file)

    def test_a_backup_keeps_a_success_and_a_waiting_release(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        self.start_from_backup(BACKUP)
        api = JobsApi(self.services)
        await_reason(api, "/web", "job /later does not exist")
        api.deploy(once("/done"))
        self.assertEqual(len(api.runs("/done")), 1)


if __name__ == "__main__":
    writer = StoredTest()
    try:
        writer.write_backup(sys.argv[1])
    finally:
        writer.doCleanups()
