# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The jobs of two tenants on a secure cluster."""
import json
import unittest

import old_clients
from cluster import eventually
from job_fixture import PAST_DAYS, JobsApi, job
from old_jobs import chronos_job, metronome_job
from secure import IS_ROOT, TASK_USER
from two_tenants import TwoTenantsTest


class TenantJobsTest(TwoTenantsTest):
    shape = {"resources": "cpus:16;mem:4096;disk:1024"}
    tenants = {"alpha": ("--limit", "cpus:1"), "v1": ()}

    def jobs(self, tenant, token=None):
        return JobsApi(self.root, f"/tenants/{tenant}",
                       token or self.tokens.get(tenant))

    def outcome(self, api, definition):
        api.deploy(definition)
        run = api.start(definition["id"])
        api.await_workflow(run)
        return api.run(run)

    def test_each_has_its_own_jobs_secrets_and_audit_records(self):
        for tenant in self.tenants:
            self.as_tenant(tenant, "secret", "set", "name", stdin=tenant)
            run = self.outcome(self.jobs(tenant), job(
                "/api", f'test "$NAME $(id -un)" = "{tenant} {TASK_USER}"',
                env={"NAME": {"secret": "s"}},
                secrets={"s": {"source": "name"}}))
            self.assertEqual(run["state"], "SUCCEEDED", run)
            self.await_audit(action="start_run", principal=tenant, role=tenant,
                             target=f"/agora/runs/{run['id']}")
            self.assertEqual(self.jobs(tenant).call(
                "GET", "/v1/jobs/api", expect=404)["message"], "Job not found")
        alpha = self.jobs("alpha")
        alpha.call("GET", f"/agora/runs/{run['id']}", expect=404)
        alpha.call("PUT", "/agora/jobs", job("/x", role="v1"), 422)
        self.assertEqual(alpha.send("GET", "/agora/job-events").status, 307)
        self.assertEqual(JobsApi(self.root).get("/agora/jobs")["jobs"], [])
        for token, statuses in (
            (self.tokens["v1"], [403, 403, 403]),
            (self.create_token("--tenant", "alpha", "--level", "viewer"),
             [200, 200, 403]),
            (self.create_token("--level", "metrics"), [200, 403, 403]),
        ):
            send = self.jobs("alpha", token).send
            answers = [send("GET", "/metrics/prometheus"),
                       send("GET", "/agora/jobs/api"),
                       send("DELETE", "/agora/jobs/api")]
            self.assertEqual([one.status for one in answers], statuses)
        self.assertIn(b"\nagora_jobs_defined ", answers[0].data)

    def test_a_backfill_passes_outputs_on_as_text(self):
        text = "$(exit 1); 'é' = `id`"
        self.jobs("alpha").deploy(
            job("/pipe/first", 'echo "COPY=$TEXT" >>"$AGORA_JOB_OUTPUT"',
                schedule=PAST_DAYS, outputs=["COPY"],
                parameters={"TEXT": text}),
            job("/pipe/second", 'echo "$COPY"', after="first"))
        done = json.loads(self.as_tenant(
            "alpha", "job", "backfill", "/pipe/first", "--at", "2025-01-02",
            "--wait", "--output", "json"))
        self.assertEqual(
            self.as_tenant("alpha", "job", "logs", "/pipe/second").strip(),
            text)
        path = f"/agora/backfills/{done['id']}"
        self.jobs("v1").call("GET", path, expect=404)
        self.jobs("alpha", self.tokens["v1"]).call("GET", path, expect=403)

    def test_a_job_preempts_a_gang_within_the_tenants_limit(self):
        api = self.jobs("alpha")
        api.deploy(job("/gang", "test $AGORA_JOB_ATTEMPT = 2 || sleep 600",
                       gang=2, cpus=0.4, preemptible=True))
        run = api.start("/gang")
        api.await_start(run)
        self.assertEqual(self.outcome(api, job("/first", cpus=0.5))["state"],
                         "SUCCEEDED")
        self.assertEqual(api.await_workflow(run), {"/gang": "SUCCEEDED"})

    def test_old_clients_log_in_and_a_confined_scheduler_finds_zones(self):
        api, base = self.jobs("v1"), f"{self.root}/tenants/v1"
        api.call("POST", "/v1/jobs", metronome_job("old"), 201)
        metronome = old_clients.load("metronome").MetronomeClient(
            f"https://{base}", auth_token=self.tokens["v1"], timeout=60,
            verify=str(self.cluster.ca_file))
        self.assertEqual(api.await_workflow(metronome.run_job("old").id),
                         {"/old": "SUCCEEDED"})
        chronos = old_clients.load("chronos")
        chronos.httplib2.CA_CERTS = str(self.cluster.ca_file)
        client = chronos.connect(base, "https", "v1", self.tokens["v1"])
        client.add(chronos_job("A #1", scheduleTimeZone="Asia/Tokyo"))
        self.assertIn("+09:00", client.list()[0]["schedule"])
        client.delete("A #1")
        for target in "/v1/jobs/old", "/agora/jobs/A__1":
            self.await_audit(action="deploy_jobs", role="v1", target=target)

    def test_every_route_of_a_tenant_is_relayed(self):
        send = self.jobs("alpha").send
        listed = send("GET", "/help")
        self.assertEqual(listed.status, 200)
        for line in listed.data.decode().splitlines():
            path = line.split()[1].replace("?", "x")
            # Only a root has tenants' routes. A PATCH without a body
            # changes nothing.
            if not path.startswith("/tenants/"):
                self.assertNotIn(b"a root serves", send("PATCH", path).data)

    def test_a_tenant_may_be_named_like_a_route_of_the_old_apis(self):
        for path, prefix in ("v1/v1", "v1.v1"), ("v1/info", "v1/info"):
            self.agora("tenant", "create", path)
            info = self.jobs(path).get("/v2/info")
            self.assertEqual(info["name"], path.replace("/", "."))
            api = self.jobs(prefix)
            self.assertEqual(api.get("/leader")["leader"], info["leader"])
            self.assertEqual(api.get("/info")["buildref"], info["buildref"])
            self.assertEqual(
                api.get("/v1/metrics")["gauges"]["agora_jobs_defined"],
                {"value": 0})

    def test_a_request_that_could_exhaust_the_scheduler_is_refused(self):
        env = {f"V{i}": "x" for i in range(240)}
        jobs = [job(f"/j{i}", env=env) for i in range(400)]
        self.jobs("alpha").call("PUT", "/agora/jobs?dryRun=true", jobs, 413)
        self.agora("tenant", "create", "v1/roomy", "--scheduler-mem", "1024")
        for tenant, body, status in (
            ("alpha", [{"id": "a", "env": env}] * 1700, 413),
            ("alpha", [{"id": "a"}] * 70_000, 413),
            ("alpha", [{"id": "a", "user": '",' * 700_000}], 422),
            ("v1/roomy", [{"id": "a"}] * 70_000, 422),
        ):
            self.jobs(tenant).call("PUT", "/v2/apps", body, status)
        # This would fit only if the scheduler itself took no memory.
        self.jobs("alpha").call("PUT", "/v2/apps", [{"id": "a"}] * 63_000, 413)

    def test_a_run_waits_for_quota_across_a_restart(self):
        alpha = self.jobs("alpha")
        alpha.deploy(job("/large", cpus=2))
        run = alpha.start("/large", "key")
        self.agora("framework", "restart", "alpha", "--wait")
        self.assertEqual(alpha.start("/large", "key"), run)
        eventually(lambda: "cpus" in json.dumps(
            alpha.get("/agora/job-explain/large")["agents"]))
        self.assertEqual(alpha.run(run)["state"], "WAITING")
        self.agora("tenant", "update", "alpha", "--limit", "cpus:3")
        self.assertEqual(alpha.await_workflow(run), {"/large": "SUCCEEDED"})

    @unittest.skipUnless(IS_ROOT, "tasks change their user")
    def test_the_present_policy_chooses_and_limits_the_user(self):
        api = self.jobs("v1")
        refused = self.outcome(api, job("/who", user="daemon", role="v1/etl"))
        self.assertIn("does not allow the user", refused["reason"])
        self.agora("policy", "set", "v1/etl", "--users", "daemon",
                   "--any-agent")
        run = self.outcome(
            api, job("/who", "test $(id -un) = daemon", role="v1/etl"))
        self.assertEqual(run["state"], "SUCCEEDED", run)

    def test_removing_a_tenant_ends_its_jobs_for_good(self):
        self.agora("tenant", "create", "v1/gone")
        api = self.jobs("v1/gone")
        api.deploy(job("/sleeper", "exec sleep 600"))
        api.await_start(api.start("/sleeper"))
        self.assertIn('"v1.gone._jobs"',
                      json.dumps(self.cluster.get("/frameworks")))
        self.assertFails("teardown", "framework", "remove", "v1/gone/_jobs")
        self.assertFails("--recursive", "tenant", "remove", "v1/gone")
        self.agora("tenant", "remove", "v1/gone", "--recursive")
        eventually(lambda: "sleeper" not in json.dumps(
            self.cluster.get("/state", "agent1")["frameworks"]))
        self.agora("tenant", "create", "v1/gone")
        api.deploy(job("/other"))
        self.assertEqual(api.get("/agora/jobs")["total"], 1)
