# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""More than a session or a stream holds, through real processes."""
import base64
import os

from client import ApiTest, Stream, post, scalars, task
from cluster import eventually
from sanitizers import IS_SANITIZED

PATH = "/api/v1/executor"
TASKS = [f"t{i}" for i in range(100)]
DATA = base64.b64encode(b"d" * 900_000).decode()


class BackpressureTest(ApiTest):
    def test_updates_that_piled_up_without_a_master_reach_a_slow_client(self):
        scheduler = self.scheduler(checkpoint=True)
        ids = {"framework_id": scheduler.id, "executor_id": {"value": "e"}}
        executor = {**ids, "command": {"value": "exec sleep 600"},
                    "shutdown_grace_period": {"nanoseconds": 1}}
        offer = scheduler.offer()
        scheduler.accept(offer, {"type": "LAUNCH", "launch": {"task_infos": [
            task(offer, name, executor=executor,
                 resources=scalars(cpus=0.01, mem=1)) for name in TASKS]}})
        eventually(lambda: self.cluster.get("/state", "agent1")["frameworks"])
        # This test speaks for the executor's process.
        events = self.opened(Stream(
            self.agent, PATH, {"type": "SUBSCRIBE", "subscribe": {}, **ids}))
        for _ in TASKS:
            events.expect("LAUNCH")

        self.cluster.kill("master1")
        for name in TASKS:
            post(self.agent, PATH, {"type": "UPDATE", **ids, "update": {
                "status": {"task_id": {"value": name}, "data": DATA,
                           "state": "TASK_FINISHED",
                           "source": "SOURCE_EXECUTOR",
                           "uuid": base64.b64encode(os.urandom(16)).decode()}}})
            events.expect("ACKNOWLEDGED")

        self.cluster.kill("agent1")
        self.cluster.start("master1")
        self.cluster.leader()
        scheduler = self.scheduler(id=scheduler.id, checkpoint=True)
        self.cluster.start("agent1")
        # The scheduler reads nothing until the master has logged every update.
        eventually(lambda: self.cluster.metric("master/tasks_finished")
                   == len(TASKS), timeout=600 if IS_SANITIZED else 240)
        ended = set()
        while len(ended) < len(TASKS):
            status = scheduler.expect("UPDATE")["status"]
            self.assertEqual(len(status["data"]), len(DATA))
            ended.add(status["task_id"]["value"])
        self.assertNotIn("keep up",
                         (self.cluster.directory / "agent1.log").read_text())
