# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
import json
import socket

from client import (JSON, ApiTest, Scheduler, Stream, post, scalars,
                    subscription, task)
from cluster import eventually, request
from sanitizers import needs_full_speed

PATH = Scheduler.PATH


class SchedulerTest(ApiTest):
    def test_runs_a_task_with_the_events_of_mesos(self):
        scheduler = self.scheduler(capabilities=[{"type": "FROM_THE_FUTURE"}])
        self.assertEqual(scheduler.read(), {"type": "HEARTBEAT"})
        info = scheduler.subscribed["master_info"]
        self.assertEqual(info["version"], "1.11.0")
        self.assertEqual(f"{info['address']['ip']}:{info['port']}", self.master)
        self.assertEqual(socket.ntohl(info["ip"]), 0x7f000001)
        offer = scheduler.launch("a job", "exit 3",
                                 limits={"cpus": {"value": "Infinity"}})
        self.assertEqual(f"127.0.0.1:{offer['url']['address']['port']}",
                         self.agent)
        status = scheduler.status("a job", "TASK_FAILED")
        self.assertEqual(status["message"], "Command exited with status 3")
        self.assertNotIn("cause", status)
        self.assertNotIn("reason", status)
        self.assertEqual(
            status["container_status"]["network_infos"][0]["ip_addresses"],
            [{"protocol": "IPv4", "ip_address": "127.0.0.1"}])
        scheduler.call("TEARDOWN")
        self.assertNotIn("ERROR", scheduler.rest())
        again = self.opened(
            Stream(self.master, PATH, subscription(id=scheduler.id)))
        self.assertEqual(again.expect("ERROR")["message"],
                         "Framework has been removed")

    def test_each_bad_call_gets_its_status_and_has_no_effect(self):
        scheduler, other = self.scheduler(), self.scheduler(name="other")
        teardown = {"type": "TEARDOWN", "framework_id": scheduler.id}
        body = json.dumps(teardown)
        own = {**JSON, **scheduler.headers}
        proto = {**own, "Content-Type": "application/x-protobuf"}
        for status, text, response in [
            (405, "POST", request(self.master, PATH)),
            (400, "Content-Type", request(self.master, PATH, body)),
            (415, "Content-Type", request(
                self.master, PATH, body, {**own, "Content-Type": "text/xml"})),
            (400, "no JSON", request(self.master, PATH, body[:-3], own)),
            (400, "no JSON", request(self.master, PATH, b'{"a":"\xff"}', own)),
            (400, "object", request(
                self.master, PATH, "[" * 10**5 + "]" * 10**5, own)),
            (400, "Protobuf", request(self.master, PATH, b"\xff\xff", proto)),
            (400, "is missing", post(self.master, PATH, teardown)),
            (400, "not that of", post(
                self.master, PATH, teardown, other.headers)),
            (400, "must not have", post(
                self.master, PATH, subscription(), other.headers)),
            (406, "Accept", post(
                self.master, PATH, subscription(), {"Accept": "text/html"})),
            (400, "differs", post(self.master, PATH, {
                **subscription(), "framework_id": scheduler.id})),
            (400, "MULTI_ROLE", post(
                self.master, PATH, subscription(roles=["a"]))),
            (400, "framework_info.name", post(
                self.master, PATH, subscription(name=None))),
            (400, "cannot be found", post(self.master, PATH, {
                **teardown, "framework_id": {"value": "x"}}, own)),
            (400, "framework_id", post(
                self.master, PATH, {"type": "REVIVE"}, own)),
            (400, "without its content", scheduler.send("KILL")),
            (400, "kill.task_id", scheduler.send("KILL", {})),
            (400, "type", scheduler.send("FLY")),
            (501, "UNKNOWN", scheduler.send("UNKNOWN")),
            (404, "/api/v1/scheduler", request(self.master, "/api/v2")),
        ]:
            with self.subTest(text):
                self.assertRefused(response, status, text)
        unknown = request(self.master, "/api/v2")
        self.assertEqual(unknown.getheader("Agora-Code"), "unknown_request")
        host, port = self.master.split(":")
        with socket.create_connection((host, port)) as half:
            half.sendall((f"POST {PATH} HTTP/1.1\r\nContent-Length: 999\r\n"
                          + "".join(f"{k}: {v}\r\n" for k, v in own.items())
                          + "\r\n" + body).encode())
        self.assertEqual(self.cluster.metric("master/frameworks_active"), 2)
        scheduler.close()
        eventually(lambda: scheduler.send("REVIVE").status == 403)

    def test_refuses_the_tasks_that_mesos_refuses(self):
        scheduler = self.scheduler()
        elsewhere = [{**scalars(cpus=1)[0], "allocation_info": {"role": "b"}}]
        for text, fields in [
            ("only cpus and mem", {"limits": {"foo": {"value": 1}}}),
            ("below the request", {"limits": {"mem": {"value": 1}}}),
            ("allocated to role", {"resources": elsewhere}),
            ("hostname", {"container": {"type": "MESOS", "hostname": " "}}),
            ("has no value", {"executor": {
                "executor_id": {"value": "e"}, "command": {
                    "value": "true",
                    "environment": {"variables": {"name": "A"}}}}}),
        ]:
            scheduler.launch("bad", **fields)
            status = scheduler.status("bad", "TASK_ERROR")
            self.assertIn(text, status["message"])

    def test_group_tasks_may_repeat_their_executor(self):
        scheduler = self.scheduler()
        offer = scheduler.offer()
        executor = {"type": "DEFAULT", "executor_id": {"value": "pod"},
                    "resources": scalars(cpus=0.1, mem=32)}
        member = {**task(offer, "member", "true"), "executor": executor}
        scheduler.accept(offer, {"type": "LAUNCH_GROUP", "launch_group": {
            "executor": executor, "task_group": {"tasks": [member]}}})
        self.assertEqual(
            scheduler.status("member", "TASK_FINISHED")["executor_id"],
            executor["executor_id"])

    def test_a_framework_brings_its_id_and_fails_over(self):
        first = self.scheduler(id={"value": "from-mesos-0007"}, user="root")
        self.assertEqual(first.id, {"value": "from-mesos-0007"})
        second = self.scheduler(id=first.id, user="other", failover_timeout=-1)
        self.assertEqual(first.expect("ERROR")["message"],
                         "Framework failed over")
        self.assertRefused(first.send("REVIVE"), 400, "Mesos-Stream-Id")
        self.assertEqual(
            self.cluster.get("/frameworks")["frameworks"][0]["user"], "root")
        second.close()
        eventually(lambda: not self.cluster.get("/frameworks")["frameworks"])

    def test_update_framework_answers_when_it_is_decided(self):
        info = {"capabilities": [{"type": "MULTI_ROLE"}]}
        scheduler = self.scheduler(**info)
        self.assertEqual(
            self.cluster.get("/frameworks")["frameworks"][0]["roles"], [])
        scheduler.call("SET_CHILD", {"child": {"name": "a", "role": "r"}})
        self.assertIn("not below", str(scheduler.expect("CHILD_RESULT")))
        update = subscription(id=scheduler.id, roles=["a"], **info)["subscribe"]
        self.assertRefused(scheduler.send("UPDATE_FRAMEWORK", {
            **update, "suppressed_roles": ["b"]}), 400, "suppressed role 'b'")
        self.assertEqual(scheduler.send("UPDATE_FRAMEWORK", update).status, 200)
        self.assertEqual(scheduler.offer()["allocation_info"], {"role": "a"})
        update["framework_info"]["roles"] = ["b"]
        self.assertEqual(scheduler.send("UPDATE_FRAMEWORK", update).status, 200)
        self.assertTrue(scheduler.expect("RESCIND"))
        self.assertEqual(scheduler.offer()["allocation_info"], {"role": "b"})
        update["framework_info"]["checkpoint"] = True
        self.assertRefused(scheduler.send("UPDATE_FRAMEWORK", update), 400,
                           "checkpoint")

    @needs_full_speed
    def test_a_large_reconciliation_waits_for_its_reader(self):
        scheduler = self.scheduler()
        names = [f"{i:0250}" for i in range(25_000)]
        scheduler.call("RECONCILE", {
            "tasks": [{"task_id": {"value": name}} for name in names]})
        scheduler.call("TEARDOWN")
        self.assertEqual(scheduler.rest().count("UPDATE"), len(names))

    def test_accept_filters_the_rest_by_default(self):
        scheduler = self.scheduler()
        offer = scheduler.offer()
        scheduler.call("ACCEPT", {"offer_ids": offer["id"], "operations": {
            "type": "LAUNCH", "launch": {"task_infos": task(offer, "a")}}})
        self.assertIn("filter", self.cluster.agora(
            "explain", "framework", scheduler.id["value"]))

    def test_reconciles_and_reports_a_lost_agent(self):
        scheduler = self.scheduler()
        agent = scheduler.launch("a")["agent_id"]
        scheduler.status("a", "TASK_RUNNING")
        scheduler.call("RECONCILE", {"tasks": [
            {"task_id": {"value": "b"}, "agent_id": agent}]})
        self.assertEqual(scheduler.status("b", "TASK_LOST")["reason"],
                         "REASON_RECONCILIATION")
        self.cluster.kill("agent1")
        eventually(lambda: self.cluster.metric("master/slaves_disconnected"))
        # The answer needs the loss in the log, as it is after any later write.
        self.cluster.agora("weight", "set", "barrier", "2")
        scheduler.call("RECONCILE", {})
        scheduler.status("a", "TASK_RUNNING")
        self.operate("MARK_AGENT_GONE", {"agent_id": agent})
        self.assertEqual(scheduler.expect("FAILURE"), {"agent_id": agent})
        self.cluster.start("agent1")


class MinorityTest(ApiTest):
    shape = {"masters": 3}

    def assertNotAcceptedByAMinority(self, kind, content=lambda offer: None):
        leader = self.cluster.leader()
        self.master = self.cluster.http[leader]
        scheduler = self.scheduler(name=kind)
        offer = scheduler.launch("a", executor={
            "executor_id": {"value": "e"}, "command": {"value": "sleep 600"}})
        eventually(lambda: self.cluster.get("/state", "agent1")["frameworks"])
        scheduler.call("SUPPRESS")
        for name in set(self.cluster.masters) - {leader}:
            self.cluster.kill(name)
        answer = scheduler.send(kind, content(offer))
        for name in set(self.cluster.masters) - {leader}:
            self.cluster.start(name)
        self.master = self.cluster.http[self.cluster.leader()]
        self.assertEqual(answer.status, 503, answer.data)

    def test_a_kill_is_not_accepted_before_it_is_committed(self):
        self.assertNotAcceptedByAMinority(
            "KILL", lambda offer: {"task_id": {"value": "a"}})

    def test_a_shutdown_is_not_accepted_before_it_is_committed(self):
        self.assertNotAcceptedByAMinority("SHUTDOWN", lambda offer: {
            "agent_id": offer["agent_id"], "executor_id": {"value": "e"}})

    def test_a_teardown_is_not_accepted_before_it_is_committed(self):
        self.assertNotAcceptedByAMinority("TEARDOWN")


class LeaderTest(ApiTest):
    shape = {"masters": 3}

    def test_libmesos_can_tell_the_session_port_from_the_http_port(self):
        port = self.cluster.address[self.cluster.leader()]
        self.assertEqual(request(port, "/agora/v1/masters").status, 307)
        self.assertRaises(ConnectionError, request, port, "/masters")

    def test_standbys_redirect_and_a_scheduler_follows_the_leader(self):
        cluster = self.cluster
        scheduler = self.scheduler(checkpoint=True)
        agent = scheduler.launch("a")["agent_id"]
        scheduler.status("a", "TASK_RUNNING")
        leader = cluster.leader()
        standby = cluster.http[next(m for m in cluster.masters if m != leader)]
        eventually(lambda: request(standby, "/redirect").status == 307)
        for path, response in [
            (PATH, post(standby, PATH, subscription())),
            (PATH, post(standby, PATH, {
                "type": "REVIVE", "framework_id": scheduler.id})),
            ("/api/v1", post(standby, "/api/v1", {"type": "GET_STATE"})),
            ("/api/v1", post(standby, "/api/v1", {"type": "SUBSCRIBE"})),
            ("/tasks?limit=1", request(standby, "/tasks?limit=1")),
            ("", request(standby, "/master/redirect")),
        ]:
            self.assertEqual((response.status, response.getheader("Location")),
                             (307, f"//{self.master}{path}"))
        cluster.kill("agent1")
        cluster.kill(leader)
        second = cluster.leader()
        self.master = cluster.http[second]
        scheduler = self.scheduler(id=scheduler.id, checkpoint=True)
        # The new leader cannot answer until it has met the agent.
        scheduler.call("RECONCILE", {"tasks": [
            {"task_id": {"value": "unknown"}, "agent_id": agent}]})
        cluster.start("agent1")
        scheduler.status("unknown", "TASK_LOST")
        scheduler.call("KILL", {"task_id": {"value": "a"}})
        scheduler.status("a", "TASK_KILLED")

        cluster.kill(next(m for m in cluster.masters
                          if m not in (leader, second)))
        scheduler.rest()
        self.assertRefused(post(self.master, PATH, subscription()), 503,
                           "No leader")
        self.assertEqual(request(self.master, "/health").status, 200)
        self.assertEqual(
            cluster.get("/metrics/snapshot", second)["master/elected"], 0)
        cluster.start(leader)
