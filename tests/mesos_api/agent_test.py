# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
import base64
import json
import os
import pathlib
import urllib.parse

from client import ApiTest, Stream, post, task
from cluster import eventually, request

PATH = "/api/v1/executor"


def encoded(data):
    return base64.b64encode(data).decode()


class AgentTest(ApiTest):
    def sandbox(self):
        state = self.cluster.get("/slave(1)/state", "agent1")
        return pathlib.Path(state["frameworks"][0]["executors"][0]["directory"])

    def test_executor_runs_a_task_across_a_restart_of_the_agent(self):
        scheduler = self.scheduler(checkpoint=True)
        ids = {"framework_id": scheduler.id, "executor_id": {"value": "e"}}
        subscribe = {"type": "SUBSCRIBE", "subscribe": {}, **ids}

        def update(state, **fields):
            return {"type": "UPDATE", **ids, "update": {"status": {
                "task_id": {"value": "t"}, "state": state,
                "source": "SOURCE_EXECUTOR", "uuid": encoded(os.urandom(16)),
                **fields}}}
        self.assertRefused(post(self.agent, PATH, subscribe), 400,
                           "no executor")
        # This test speaks for the process.
        offer = scheduler.launch("t", executor={**ids, "command": {
            "value": "env >tmp; mv tmp env; exec sleep 600"},
            "shutdown_grace_period": {"nanoseconds": 500_000_000}})
        eventually(lambda: self.cluster.get("/state", "agent1")["frameworks"])
        lines = eventually((self.sandbox() / "env").read_text).splitlines()
        self.assertLessEqual({
            f"MESOS_AGENT_ENDPOINT={self.agent}", "MESOS_CHECKPOINT=1",
            f"MESOS_SLAVE_PID=slave(1)@{self.agent}", "LIBPROCESS_PORT=0",
            "MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD=500ms"}, set(lines))
        self.assertRefused(post(self.agent, PATH, update("TASK_RUNNING")), 403,
                           "not subscribed")

        events = self.opened(Stream(self.agent, PATH, subscribe))
        self.assertNotIn("capabilities",
                         events.expect("SUBSCRIBED")["framework_info"])
        self.assertTrue(events.expect("LAUNCH")["task"])
        for text, call in [("TASK_STAGING", update("TASK_STAGING")),
                           ("16 bytes", update("TASK_RUNNING", uuid="AA==")),
                           ("content", {"type": "UPDATE", **ids})]:
            self.assertRefused(post(self.agent, PATH, call), 400, text)
        running = update("TASK_RUNNING")
        self.assertEqual(post(self.agent, PATH, running).status, 202)
        self.assertEqual(events.expect("ACKNOWLEDGED")["uuid"],
                         running["update"]["status"]["uuid"])
        scheduler.status("t", "TASK_RUNNING")
        large = {"data": encoded(bytes(2**20 + 1))}
        for answer in (
                post(self.agent, PATH,
                     {"type": "MESSAGE", "message": large, **ids}),
                scheduler.send("MESSAGE", {
                    "agent_id": offer["agent_id"], **large,
                    "executor_id": ids["executor_id"]})):
            self.assertRefused(answer, 400, "the limit is 1048576")
        message = {"data": encoded(b"\xff\0")}
        post(self.agent, PATH, {"type": "MESSAGE", "message": message, **ids})
        self.assertEqual(scheduler.expect("MESSAGE")["data"], message["data"])
        scheduler.call("MESSAGE", {"agent_id": offer["agent_id"], **message,
                                   "executor_id": ids["executor_id"]})
        self.assertEqual(events.expect("MESSAGE"), message)
        self.assertEqual(
            self.operate("GET_EXECUTORS")["executors"][0]["executor_info"][
                "executor_id"], ids["executor_id"])

        self.cluster.kill("agent1")
        self.cluster.start("agent1")
        eventually(lambda: request(self.agent, "/health"))
        subscribe["subscribe"]["unacknowledged_updates"] = [
            update("TASK_FINISHED", data=message["data"])["update"]]
        self.opened(Stream(self.agent, PATH, subscribe))
        self.assertEqual(scheduler.status("t", "TASK_FINISHED")["data"],
                         message["data"])

    def start_executor(self, **info):
        """Launches the task "t". Returns the scheduler, its SHUTDOWN call, and
        the SUBSCRIBE call with which the test speaks for the executor."""
        scheduler = self.scheduler(checkpoint=True, **info)
        ids = {"framework_id": scheduler.id, "executor_id": {"value": "e"}}
        offer = scheduler.launch("t", executor={
            **ids, "command": {"value": "until [ -e end ]; do sleep 0.1; done"},
            "shutdown_grace_period": {"nanoseconds": 600 * 10**9}})
        eventually(lambda: self.cluster.get("/state", "agent1")["frameworks"])
        eventually((self.sandbox() / "stdout").exists)
        return (scheduler,
                {"agent_id": offer["agent_id"], "executor_id": {"value": "e"}},
                {"type": "SUBSCRIBE", "subscribe": {}, **ids})

    def test_a_kill_with_a_grace_period_passes_during_a_shutdown(self):
        scheduler, shutdown, subscribe = self.start_executor()
        events = self.opened(Stream(self.agent, PATH, subscribe))
        events.expect("LAUNCH")
        scheduler.call("SHUTDOWN", shutdown)
        # The first would cut the executor's grace period to the task's.
        scheduler.call("KILL", {"task_id": {"value": "t"}})
        policy = {"grace_period": {"nanoseconds": 300 * 10**9}}
        scheduler.call("KILL", {"task_id": {"value": "t"},
                                "kill_policy": policy})
        events.expect("SHUTDOWN")
        left = events.expect("KILL")["kill_policy"]["grace_period"]
        (self.sandbox() / "end").touch()
        self.assertGreater(int(left["nanoseconds"]), 10 * 10**9)

    def test_a_shutdown_reaches_an_agent_that_was_away(self):
        scheduler, shutdown, subscribe = self.start_executor()
        self.opened(Stream(self.agent, PATH, subscribe)).expect("LAUNCH")
        self.cluster.kill("agent1")
        eventually(lambda: self.cluster.metric("master/slaves_disconnected"))
        scheduler.call("SHUTDOWN", shutdown)
        self.cluster.start("agent1")
        # The executor has not come back, so the SHUTDOWN is a SIGTERM.
        self.assertIn("the executor was shut down",
                      scheduler.status("t", "TASK_KILLED")["message"])

    def test_a_shutdown_outlives_the_leader_that_accepted_it(self):
        scheduler, shutdown, subscribe = self.start_executor(
            failover_timeout=600)
        self.opened(Stream(self.agent, PATH, subscribe)).expect("LAUNCH")
        self.cluster.kill("agent1")
        scheduler.call("SHUTDOWN", shutdown)
        self.cluster.kill("master1")
        self.cluster.start("master1")
        self.cluster.leader()
        self.cluster.start("agent1")
        eventually(lambda: "the executor was shut down"
                   in self.cluster.agora("task", "t"))
        eventually(lambda: self.cluster.metric("master/cpus_used") == 0)

    def test_a_restored_shutdown_reaches_an_executor_without_tasks(self):
        scheduler, shutdown, subscribe = self.start_executor(
            failover_timeout=600)
        self.opened(Stream(self.agent, PATH, subscribe)).expect("LAUNCH")
        post(self.agent, PATH, {**subscribe, "type": "UPDATE", "update": {
            "status": {"task_id": {"value": "t"}, "state": "TASK_FINISHED",
                       "source": "SOURCE_EXECUTOR",
                       "uuid": encoded(os.urandom(16))}}})
        scheduler.status("t", "TASK_FINISHED")
        sandbox = self.sandbox()
        self.cluster.kill("agent1")
        scheduler.call("SHUTDOWN", shutdown)
        self.cluster.agora("backup", self.cluster.directory / "backup")
        self.cluster.restore(self.cluster.directory / "backup")
        self.cluster.start("agent1", more=[
            "--executor-reregistration-timeout", "10m"])
        self.addCleanup((sandbox / "end").touch)
        # The executor has not come back, so the SHUTDOWN is a SIGTERM.
        eventually(lambda: not self.operate("GET_EXECUTORS").get("executors"))

    def test_an_executor_on_revocable_resources_ends_with_its_task(self):
        self.cluster.agora("quota", "set", "idle", "--guarantee",
                           "cpus:4;mem:4096")
        scheduler = self.scheduler(
            capabilities=[{"type": "REVOCABLE_RESOURCES"}])
        offer = scheduler.expect("OFFERS", lambda event: "revocable" in str(
            event))["offers"][-1]
        half = [{**one, "scalar": {"value": one["scalar"]["value"] / 2}}
                for one in offer["resources"] if one["name"] in ("cpus", "mem")]
        ids = {"framework_id": scheduler.id, "executor_id": {"value": "e"}}
        scheduler.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [
            task(offer, "t", resources=half, executor={
                **ids, "resources": half, "command": {"value": "sleep 600"},
                "shutdown_grace_period": {"nanoseconds": 500_000_000}})]}})
        eventually(lambda: self.cluster.get("/state", "agent1")["frameworks"])
        eventually((self.sandbox() / "stdout").exists)
        events = self.opened(Stream(
            self.agent, PATH, {"type": "SUBSCRIBE", "subscribe": {}, **ids}))
        self.assertNotRegex(str(events.expect("LAUNCH")),
                            "preemptible|dedicated")
        post(self.agent, PATH, {"type": "UPDATE", **ids, "update": {"status": {
            "task_id": {"value": "t"}, "state": "TASK_FINISHED",
            "source": "SOURCE_EXECUTOR", "uuid": encoded(os.urandom(16))}}})
        scheduler.status("t", "TASK_FINISHED")
        eventually(lambda: self.cluster.metric("master/cpus_used") == 0)

    def test_operator_calls_show_what_the_agent_holds(self):
        scheduler = self.scheduler()
        scheduler.launch("t")
        scheduler.status("t", "TASK_RUNNING")

        def get(kind):
            return self.operate(kind, node=self.agent)
        state = get("GET_STATE")
        self.assertEqual(state["get_tasks"]["launched_tasks"][0]["name"], "t")
        for part in ("tasks", "executors", "frameworks"):
            self.assertEqual(get(f"GET_{part.upper()}"), state[f"get_{part}"])
        self.assertEqual(f"127.0.0.1:{get('GET_AGENT')['agent_info']['port']}",
                         self.agent)
        self.assertEqual(get("GET_CONTAINERS")["containers"][0][
            "resource_statistics"]["cpus_limit"], 0.5)
        self.assertEqual(self.cluster.get("/monitor/statistics", "agent1")[0][
            "statistics"]["mem_limit_bytes"], 32 << 20)
        self.assertIn({"name": "slave/tasks_running", "value": 1},
                      get("GET_METRICS")["metrics"])
        self.assertEqual(get("GET_OPERATIONS"), {})
        self.assertEqual(get("GET_RESOURCE_PROVIDERS"), {})
        self.operate("PRUNE_IMAGES", expect=501, node=self.agent)

    def test_serves_sandbox_files_and_no_others(self):
        secret = self.cluster.directory / "secret"
        secret.write_text("secret")
        scheduler = self.scheduler()
        scheduler.launch("t", f"echo hello; ln -s {secret} link; "
                              f"ln -s {secret.parent} up; ln -s .. parent; "
                              "mkfifo pipe; seq 300000 >big")
        self.assertTrue(eventually(
            lambda: self.cluster.get("/state", "agent1")["frameworks"]))
        sandbox = self.sandbox()
        scheduler.status("t", "TASK_FINISHED")

        def files(verb, path, **query):
            text = urllib.parse.urlencode({"path": path, **query})
            return request(self.agent, f"/files/{verb}?{text}")
        latest = f"/frameworks/{scheduler.id['value']}/executors/t/runs/latest"
        for place in (sandbox, latest):
            listing = json.loads(files("browse", place).data)
            modes = {entry["path"]: entry["mode"][0] for entry in listing}
            self.assertEqual((modes[f"{place}/stdout"], modes[f"{place}/link"]),
                             ("-", "l"))
            self.assertEqual(json.loads(
                files("read", f"{place}/stdout", offset=1, length=3).data),
                {"data": "ell", "offset": 1})
        self.assertEqual(json.loads(files("read", sandbox / "stdout").data),
                         {"data": "", "offset": 6})
        self.assertEqual(files("download", sandbox / "big").data,
                         (sandbox / "big").read_bytes())
        self.assertEqual(self.operate(
            "READ_FILE", {"path": f"{latest}/stdout", "offset": 0},
            node=self.agent), {"size": 6, "data": encoded(b"hello\n")})
        self.assertTrue(self.operate("LIST_FILES", {"path": latest},
                                     node=self.agent)["file_infos"])
        for status, path in [
            (404, secret), (404, sandbox / "missing"), (400, ""),
            (400, f"{sandbox}/../../../../../../secret"),
            (400, f"{latest}/../latest/stdout"), (400, sandbox / "link"),
            (400, sandbox / "up"), (400, sandbox / "up/secret"),
            (400, sandbox / "parent"), (400, sandbox / "pipe"),
            (400, f"{sandbox}/stdout\0"),
        ]:
            for verb in ("read", "download", "browse"):
                with self.subTest(verb=verb, path=path):
                    self.assertEqual(files(verb, path, offset=0).status, status)
        self.assertRefused(files("read", sandbox / "stdout", offset="x"), 400,
                           "offset")
