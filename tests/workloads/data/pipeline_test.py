# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""docs/examples/data/log-pipeline.yml under faults."""
import collections
import time
import unittest

from cluster import eventually
from data.pipeline_fixture import TENANT, LogPipeline
from workload import kill_processes

# Small files, so that logs are rotated while the shipper is down.
ROTATION = ["--output-file-size", "4KiB", "--output-files", "1000"]


def wait_for_new_lines(pipeline):
    """Until all three instances of `web` have a line from after now indexed."""
    recent = {"bool": {"filter": [
        {"term": {"app": "/logs/web"}},
        {"range": {"time": {"gt": int(time.time() * 1000)}}}]}}

    def all_arrive():
        running = {task["id"] for task in pipeline.instances("web")}
        return len(running) == 3 and running <= {
            line["task"] for line
            in pipeline.search(recent, collapse={"field": "task"}, size=100)}
    pipeline.wait_for(all_arrive)


def lose_machine(pipeline, agent_id):
    """Kills an agent and its tasks, and starts it once the master knows."""
    name = next(name for name in pipeline.agents
                if pipeline.get("/state", name)["id"] == agent_id)
    tasks = [task for task in pipeline.get("/tasks")["tasks"]
             if (task["slave_id"], task["state"]) == (agent_id, "TASK_RUNNING")]
    pipeline.kill(name)
    for task in tasks:
        kill_processes(task)
    eventually(lambda: pipeline.metric("master/slaves_active") == 2)
    pipeline.start(name)


class Pipeline(unittest.TestCase):
    def test_every_line_arrives_once_despite_faults(self):
        with LogPipeline(masters=3, agent_flags=ROTATION) as pipeline:
            pipeline.deploy_pipeline(lines_per_second=10)
            wait_for_new_lines(pipeline)

            kill_processes(pipeline.instances("kafka")[0])
            wait_for_new_lines(pipeline)

            # It has the index, and like every agent a broker and a shipper.
            lose_machine(pipeline, pipeline.instances("search")[0]["slaveId"])
            wait_for_new_lines(pipeline)

            pipeline.kill(pipeline.leader())
            wait_for_new_lines(pipeline)

            pipeline.app("scale", "/logs/web", "0", "--wait")
            written = collections.Counter(
                (TENANT, "/logs/web", *each) for each in pipeline.written())
            tasks = {task for _, _, task, _ in written}
            self.assertGreater(len(tasks), 3)

            def indexed():
                return collections.Counter(
                    (line["tenant"], line["app"], task, line["message"])
                    for task in tasks for line
                    in pipeline.search({"term": {"task": task}}, size=10_000))
            pipeline.wait_for(lambda: not written - indexed())
            self.assertEqual(indexed() - written, {})
