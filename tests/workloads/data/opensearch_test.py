# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""docs/examples/data/opensearch.yml and elasticsearch.yml under faults."""
import getpass
import json
import os
import unittest

from cluster import eventually, request
from data.platform import TIMEOUT, Platform
from workload import kill_processes

BATCH = 500
ONE_MACHINE = {
    "[hostname,": "[node,",
    "user: nobody": f"user: {getpass.getuser() if os.getuid() else 'nobody'}",
    # The result must not depend on how full the disk is.
    "path.data:": "cluster.routing.allocation.disk.threshold_enabled: false\n"
                  "      path.data:"}


def call(task, path, body=None, method=None):
    """A node's answer, or None if it is an error."""
    response = request(f"{task['host']}:{task['ports'][0]}", path, body,
                       {"Content-Type": "application/json"}, method)
    return json.loads(response.data) if response.status == 200 else None


class OpenSearch(unittest.TestCase):
    program = "opensearch"

    def setUp(self):
        self.platform = self.enterContext(Platform())
        self.platform.deploy(f"{self.program}.yml", ONE_MACHINE)
        self.written = 0

    def tasks(self):
        return self.platform.tasks(f"/{self.program}")

    def wait_for_health(self, task, nodes, status):
        eventually(lambda: call(
            task, f"/_cluster/health?wait_for_nodes={nodes}"
            f"&wait_for_status={status}&timeout=1s"), TIMEOUT)

    def node_ids(self, task):
        """A node's id is stored with its data."""
        return {node["name"]: node["id"] for node in call(
            task, "/_cat/nodes?format=json&full_id=true&h=name,id")}

    def write(self, task):
        numbers = range(self.written, self.written + BATCH)
        bulk = "".join(f'{{"index":{{"_id":"{n}"}}}}\n{{"number":{n}}}\n'
                       for n in numbers)
        answer = call(task, "/numbers/_bulk", bulk)
        self.assertFalse(answer["errors"])
        self.written += BATCH

    def check_index(self, task):
        call(task, "/numbers/_refresh", method="POST")
        hits = call(task, "/numbers/_search?size=10000")["hits"]["hits"]
        self.assertEqual(sorted(hit["_source"]["number"] for hit in hits),
                         list(range(self.written)))

    def check_without_one_node(self, survivor):
        self.wait_for_health(survivor, 2, "yellow")
        self.check_index(survivor)
        self.write(survivor)

    def test_index_survives_a_lost_node_and_a_drain(self):
        platform = self.platform
        tasks = self.tasks()
        self.wait_for_health(tasks[0], 3, "green")
        ids = self.node_ids(tasks[0])
        self.assertTrue(call(tasks[0], "/numbers", json.dumps({"settings": {
            "number_of_shards": 3, "number_of_replicas": 1}}), "PUT"))
        self.wait_for_health(tasks[0], 3, "green")
        self.write(tasks[0])

        # The elected node dies with its agent, so nothing can restart it.
        elected = call(tasks[0], "/_cat/master?format=json")[0]["node"]
        number = int(elected.removeprefix("node-"))
        lost, drained, survivor = tasks[number:] + tasks[:number]
        agent, = (name for name in platform.agents
                  if platform.get("/state", name)["id"] == lost["slaveId"])
        platform.kill(agent)
        try:
            kill_processes(lost)
            self.check_without_one_node(survivor)
        finally:
            platform.start(agent)
        self.wait_for_health(lost, 3, "green")
        self.check_index(lost)

        platform.agora("drain", drained["slaveId"], "--wait", timeout=TIMEOUT)
        self.check_without_one_node(survivor)
        platform.agora("reactivate", drained["slaveId"])
        self.wait_for_health(drained, 3, "green")
        self.check_index(drained)

        self.assertEqual(self.node_ids(survivor), ids)
        self.assertEqual(
            {task["id"] for task in tasks} & {t["id"] for t in self.tasks()},
            {survivor["id"]})


class Elasticsearch(OpenSearch):
    program = "elasticsearch"
