# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Metronome's API, through dcos-metronome where that has the feature."""
import json

import old_clients
from cluster import eventually
from job_fixture import JobsTest, job
from old_jobs import FULL_METRONOME_JOB, metronome_job

metronome = old_clients.load("metronome")


def spec(*arguments, **fields):
    return metronome.client.Parse(
        json.dumps(metronome_job(*arguments, **fields)),
        metronome.models.JobSpec())


class MetronomeTest(JobsTest):
    def setUp(self):
        self.start(secure=False)
        self.client = metronome.MetronomeClient(
            f"http://{self.services}", timeout=60)
        self.assertEqual(self.api.get("/v1/jobs"), [])

    def assert_refused(self, status, call, *arguments):
        with self.assertRaises(metronome.exceptions.MetronomeHttpError) as got:
            call(*arguments)
        self.assertEqual(got.exception.status_code, status)

    def test_the_client_manages_jobs_and_schedules(self):
        client = self.client
        wanted = spec("prod.a", run={
            "docker": {"image": "images.invalid/a"}, "maxLaunchDelay": 3600,
            "restart": {"policy": "NEVER"}, "placement": {"constraints": [
                {"attribute": "rack", "operator": "EQ", "value": "r1"}]}})
        self.assertEqual(client.create_job(wanted), wanted)
        self.assert_refused(409, client.create_job, wanted)
        self.api.deploy(job("/native"))
        self.assertEqual(client.list_jobs(), [wanted])
        self.assert_refused(404, client.delete_job, "native")
        self.assert_refused(409, client.create_job, spec("native"))

        times = client.create_schedule("prod.a", metronome.models.ScheduleSpec(
            id="unlucky", cron="0 9 13 * 5 2190", timezone="Asia/Tokyo"))
        self.assertEqual(times.nextRunAt, "2190-08-13T00:00:00.000+0000")
        self.assert_refused(409, client.create_schedule, "prod.a", times)
        times.startingDeadlineSeconds = 5
        client.update_schedule("prod.a", "unlucky", times)
        native = self.api.get("/agora/jobs/prod/a")["definition"]
        self.api.deploy({**native, "role": "etl"})
        client.update_job("prod.a", spec("other", "false"))
        self.assertEqual(client.get_job("prod.a").run.cmd, "false")
        self.assertEqual(client.list_schedules("prod.a"), [times])
        self.assertEqual(
            self.api.get("/agora/jobs/prod/a")["definition"]["role"], "etl")
        client.delete_schedule("prod.a", "unlucky")
        self.assert_refused(404, client.get_schedule, "prod.a", "unlucky")
        client.delete_job("prod.a")
        self.assert_refused(404, client.update_job, "prod.a", wanted)

    def test_runs_overlap_stop_queue_and_trigger_children(self):
        client = self.client
        for one in (
                metronome_job("slow", "exec sleep 600", schedules=[
                    {"id": "off", "cron": "0 0 1 1 *", "enabled": False,
                     "concurrencyPolicy": "FORBID"}]),
                metronome_job("big", run={"cpus": 999, "disk": None}),
                metronome_job("a"),
                metronome_job("b", "false", dependencies=[{"id": "a"}])):
            self.api.call("POST", "/v0/scheduled-jobs", one, 201)
        first, second = client.run_job("slow"), client.run_job("slow")
        eventually(lambda: [run.status for run in client.list_runs("slow")]
                   == [first.ACTIVE] * 2)
        self.assertEqual(len(client.get_run("slow", first.id).tasks), 1)
        self.assert_refused(404, client.stop_run, "a", first.id)
        client.stop_run("slow", first.id)
        eventually(lambda: [run.id for run in client.list_runs("slow")]
                   == [second.id])
        self.assert_refused(404, client.get_run, "slow", first.id)
        self.assert_refused(409, client.delete_job, "slow")
        client.delete_job("slow", stop_current_job_runs=True)

        waiting = client.run_job("big")
        self.assertEqual(self.api.get("/v1/queue"),
                         [{"jobId": "big", "runs": [{"runId": waiting.id}]}])
        self.api.await_workflow(client.run_job("a").id)
        self.assert_refused(409, client.delete_job, "a")
        child = self.api.get(
            "/v1/jobs/b?embed=history,activeRuns&embed=historySummary")
        failed, = child["history"]["failedFinishedRuns"]
        self.assertEqual((child["activeRuns"], len(failed["tasks"])), ([], 1))
        self.assertEqual(child["historySummary"], {
            "successCount": 0, "failureCount": 1, "lastSuccessAt": None,
            "lastFailureAt": failed["finishedAt"]})
        counters = self.api.get("/v1/metrics")["counters"]
        self.assertEqual(counters["agora_jobs_runs_ended_failed_total"],
                         {"count": 1})

    def test_every_key_is_kept_and_every_mistake_is_located(self):
        self.api.call("POST", "/v1/jobs", FULL_METRONOME_JOB, 201)
        for path, fields in {
                "/id": {"id": "Upper"}, "/extra": {"extra": 1},
                "/run/mem": {"run": {"mem": 1}},
                "/run/gpus": {"run": {"gpus": "many"}},
                "/run/restart": {"run": {"restart": "NEVER"}},
                "/run/restart/polcy": {"run": {"restart": {"polcy": "NEVER"}}},
                "/dependencies(0)": {"dependencies": [{"id": "nobody"}]},
                "/schedules(0)/cron": {
                    "schedules": [{"id": "never", "cron": "0 0 30 2 *"}]},
        }.items():
            answer = self.api.call(
                "POST", "/v1/jobs", metronome_job("bad", **fields), 422)
            self.assertEqual([one["path"] for one in answer["details"]], [path])
        self.assertEqual(self.api.get("/v1/jobs"), [FULL_METRONOME_JOB])
