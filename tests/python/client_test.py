# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""agora.Client, with real clusters and against the OpenAPI document."""
import contextlib
import datetime
import os
import re
import subprocess
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import jsonschema

import agora
from agora import _client, _transport
from cluster import BIN, eventually, request
from documents import closed_openapi, operations, rewritten
from python_fixture import ClusterTest

SMALL = {"cpus": 0.1, "mem": 32}


def job(name, cmd="true", **keys):
    return {"id": name, "cmd": cmd, **SMALL, **keys}


@contextlib.contextmanager
def losing_one_answer():
    """The next request is applied, but its connection breaks."""
    check, lost = _transport.check, []

    def lose(response):
        check(response)
        if not lost:
            lost.append(response.read())
            raise ConnectionResetError("lost")
    with mock.patch.object(_transport, "check", lose):
        yield


class ClientTest(ClusterTest):
    """All that is sent to the scheduler, and answered, must be documented."""

    shape = {"resources": "cpus:4;mem:4096"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.openapi = rewritten(closed_openapi(), lambda schema: (
            {**schema, "type": [schema["type"], "null"]}
            if schema.get("nullable") else schema))

    def setUp(self):
        send = self.client._send

        def checked(method, path, body, key=None, **options):
            answer = send(method, path, body, key, **options)
            self.check_exchange(method, path, body, key, answer)
            return answer
        self.enterContext(mock.patch.object(self.client, "_send", checked))

    def check_exchange(self, method, target, body, key, answer):
        path, _, query = target.partition("?")
        _, _, operation = max(
            (one for one in operations(self.openapi) if one[0] == method
             and re.fullmatch(re.sub("{.*?}", ".+", one[1]), path)),
            key=lambda one: len(one[1]))
        self.assertLessEqual(
            {*urllib.parse.parse_qs(query), *["Idempotency-Key"] * bool(key)},
            {one["name"] for one in operation["parameters"]})
        if body is not None:
            self.check_value(body, [operation["requestBody"]])
        self.check_value(answer, [
            one for status, one in operation["responses"].items()
            if status.startswith("2")])

    def check_value(self, value, choices):
        is_valid = jsonschema.Draft4Validator({
            "anyOf": [one["content"]["application/json"]["schema"]
                      for one in choices],
            "components": self.openapi["components"]}).is_valid(value)
        self.assertTrue(is_valid, f"not as documented: {value}")

    def finish(self, change):
        ended = self.client.wait_for_deployment(change["deploymentId"], 100)
        self.assertEqual(ended["state"], "SUCCEEDED")

    def test_an_app_is_deployed_scaled_restarted_and_removed(self):
        client = self.client
        self.finish(client.deploy_app(job(
            "/shop/web", "echo up; exec sleep 600", minReadySeconds=0)))
        [task] = eventually(lambda: client.tasks(app="/shop/web"))
        self.assertEqual(
            next(client.logs(task["id"], follow=True))["text"], "up")
        self.finish(client.restart_app("/shop/web"))
        self.finish(client.scale_app("/shop/web", 0))
        self.assertEqual(client.app("/shop/web")["instances"], 0)
        self.assertIn("summary", client.explain_app("/shop/web"))
        self.finish(client.remove_app("/shop/web"))
        self.assertEqual(client.apps(), [])

    def test_a_workflow_has_its_verdict_logs_and_history(self):
        client = self.client
        client.deploy_job(
            job("/etl/a", 'echo "$DAY"', parameters={"DAY": ""}),
            job("/etl/b", "exit 3", after=["a"]))
        run = client.start_run("/etl/a", {"DAY": "ä $x"})["id"]
        culprit = client.wait_for_workflow(run, 100)["culprit"]
        self.assertEqual(client.run(culprit["run"])["exitCode"], 3)
        eventually(lambda: [line["text"] for line in client.run_logs(run)]
                   == ["ä $x"])
        again = client.retry_run(culprit["run"])["id"]
        self.assertEqual(client.wait_for_workflow(again)["state"], "FAILED")
        with mock.patch.object(_client, "PAGE_ITEMS", 1):
            self.assertEqual([one["id"] for one in client.jobs(prefix="/etl")],
                             ["/etl/a", "/etl/b"])
            eventually(lambda: 2 < len(rows := [*client.history(job="/etl/a")])
                       and rows == [*client.history(job="/etl/a", limit=99)])
        self.assertEqual(len([*client.jobs(limit=1)]), 1)

    def test_python_values_become_parameters_and_filters(self):
        client = self.client
        client.deploy_job(job("/items", 'echo "$AGORA_JOB_ITEM $TO"',
                              array={"itemsFrom": "L"}, parameters={"TO": "x"}))
        run = client.start_run("/items", {"L": ["ä"] * 21, "TO": None})["id"]
        client.wait_for_workflow(run, 100)
        since = datetime.datetime(2020, 1, 1)
        with self.assertLogs("agora") as logged:
            eventually(lambda: {"ä x"} == {
                line["text"] for line in client.run_logs(run, since=since)})
        self.assertIn("only 20 of its tasks", logged.output[0])

    def test_a_backfill_takes_dates(self):
        self.client.deploy_job(job("/leap", schedule={"cron": "0 0 29 2 *"}))
        started = self.client.start_backfill(
            "/leap", datetime.date(2020, 1, 1), "2024-02-29")
        ended = self.client.wait_for_backfill(started["id"], 100)
        self.assertEqual((ended["state"], ended["succeeded"]), ("SUCCEEDED", 2))

    def test_a_wait_times_out_and_leaves_the_run_alone(self):
        self.client.deploy_job(job("/huge", cpus=99))
        run = self.client.start_run("/huge")["id"]
        with self.assertRaises(TimeoutError):
            self.client.wait_for_workflow(run, 0.01)
        self.assertEqual(self.client.job("/huge")["activeRuns"], 1)
        eventually(lambda: "cpus" in str(self.client.explain_job("/huge")))
        self.assertEqual(self.client.kill_run(run)["state"], "KILLED")
        self.client.remove_job("/huge")

    def test_a_start_is_repeated_under_its_key_and_a_removal_is_not(self):
        self.client.deploy_job(job("/once", cpus=99, overlap="allow"))
        with losing_one_answer():
            run = self.client.start_run("/once")["id"]
        with losing_one_answer():
            self.assertEqual([one["id"] for one in self.client.runs("/once")],
                             [run])
        with losing_one_answer(), self.assertRaises(agora.OutcomeUnknown):
            self.client.remove_job("/once", force=True)

    def test_a_broken_stream_resumes_and_another_thread_closes_it(self):
        with ThreadPoolExecutor() as pool, \
                self.client.job_events("job_deployed") as events:
            self.assertEqual(next(events), {"eventType": "connected"})
            self.client.deploy_job(job("/first"))
            self.assertEqual(next(events)["job"], "/first")
            events._events.close()
            self.client.deploy_job(job("/missed"))
            self.assertEqual(next(events), {"eventType": "connected"})
            self.assertEqual(next(events)["job"], "/missed")
            rest = pool.submit(list, events)
        self.assertEqual(rest.result(), [])

    def test_streams_begin_at_once_and_free_their_slots(self):
        # More than a master keeps for one role. If each began with the next
        # heartbeat, the suite would time out.
        for _ in range(70):
            self.client.job_events().close()

    def test_a_change_that_was_not_forwarded_has_a_known_outcome(self):
        self.client.apps()
        client = agora.Client(timeout=0)
        self.cluster.stop("services")
        try:
            with self.assertRaises(agora.Unavailable) as caught:
                client.remove_app("/none")
            self.assertNotIsInstance(caught.exception, agora.OutcomeUnknown)
        finally:
            self.cluster.start("services")
            self.client.apps()

    def test_errors_name_their_cause(self):
        with self.assertRaisesRegex(agora.Refused, "did you mean schedule"):
            self.client.deploy_job(job("/typo", schedul="@daily"))
        self.assertRaises(agora.NotFound, self.client.run, "no such?run")
        self.assertRaises(TypeError, self.client.deploy_job, [job("/list")])
        self.assertRaises(TypeError, self.client.run, {"id": "run"})
        self.assertRaises(ValueError, self.client.remove_app, "/")
        with self.assertRaisesRegex(agora.NotFound, "no tenant nobody"):
            agora.Client(tenant="nobody").apps()
        dead = self.cluster.reserve()
        with self.assertRaisesRegex(agora.Unavailable, f"{dead}: .*refused"):
            agora.Client(dead, timeout=0).apps()
        agora.Client(f"{dead},{self.cluster.master_list}").apps()


class TenantTest(ClusterTest):
    shape = {"tenant": "alpha",
             "resources": "cpus:4;mem:4096;disk:1024"}

    def test_the_tools_login_reaches_its_tenant(self):
        invitation = self.cluster.agora(
            "token", "create", "--invite", "--tenant", "alpha").strip()
        with mock.patch.dict(os.environ, HOME=str(self.cluster.directory),
                             clear=True):
            subprocess.run([BIN / "agora", "login", "--context", "work",
                            invitation], check=True)
            client = agora.Client()
        client.deploy_job(job("/who", "echo $AGORA_JOB_TENANT"))
        run = client.start_run("/who")["id"]
        client.wait_for_workflow(run, 100)
        eventually(lambda: "alpha" in [
            line["text"] for line in client.run_logs(run)])
        admin = self.cluster.token
        self.assertEqual([*agora.Client(token=admin).jobs()], [])
        agora.Client(token=admin, tenant="alpha").job("/who")

    def test_a_wrong_token_is_refused_without_a_retry(self):
        with self.assertRaises(agora.Refused) as caught:
            agora.Client(token="wrong").apps()
        self.assertEqual(caught.exception.status, 401)

    def test_secrets_belong_to_the_tenant_that_is_meant(self):
        admin = agora.Client(token=self.cluster.token, tenant="alpha")
        admin.set_secret("db/key", "ä\n")
        self.client.set_secret("raw", b"\xff")
        self.assertEqual(
            [(one["role"], one["name"]) for one in admin.secrets()],
            [("alpha", "db/key"), ("alpha", "raw")])
        self.client.deploy_job(job("/key", 'test "$KEY" = "ä\n"',
                                   env={"KEY": {"secret": "db/key"}}))
        self.assertEqual(self.client.wait_for_workflow(
            self.client.start_run("/key")["id"], 100)["state"], "SUCCEEDED")
        self.client.remove_secret("db/key")
        admin.remove_secret("raw")
        self.assertEqual(self.client.secrets(), [])

    def test_the_clusters_api_has_pages_codes_and_safe_repeats(self):
        admin = agora.Client(token=self.cluster.token)
        with losing_one_answer():
            made = admin.api("POST", "tokens", {"level": "VIEWER", "name": "v"})
        self.assertEqual(self.cluster.agora("token", "list").split().count("v"),
                         1)
        with self.assertRaises(agora.Refused) as caught:
            agora.Client(token=made["token"]).set_secret("a", "b")
        self.assertEqual((caught.exception.status, caught.exception.code),
                         (403, "permission_denied"))
        whole = admin.api("GET", "frameworks")
        self.assertIn("next", admin.api("GET", "frameworks", limit=1))
        read = admin.read_master
        with mock.patch.object(admin, "read_master", lambda path, **query: read(
                path, **query, limit=1)):
            paged = admin.api("GET", "frameworks")
        self.assertEqual(*([one["info"]["id"] for one in listed["frameworks"]]
                           for listed in (whole, paged)))
        self.assertNotIn("next", paged)

    def test_an_agent_gets_only_a_ticket(self):
        with self.assertRaisesRegex(agora.Error, "not that of agora-master"):
            agora.Client(self.cluster.address["agent1"]).apps()
        agent = self.client._agent(self.cluster.get("/state", "agent1")["id"])
        agent.dial().close()
        for node, status in ("agent1", 200), ("master1", 401):
            eventually(lambda: status == request(
                self.cluster.http[node], "/state", None, agent.headers).status)
