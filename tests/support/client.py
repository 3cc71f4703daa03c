# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The smallest JSON client of the v1 APIs, and the base of their tests."""
import contextlib
import json
import unittest

from cluster import Cluster, LeaderAddress, connect, request

JSON = {"Content-Type": "application/json"}


def post(address, path, call, headers=None):
    return request(address, path, json.dumps(call), {**JSON, **(headers or {})})


def scalars(**amounts):
    return [{"name": name, "type": "SCALAR", "scalar": {"value": amount}}
            for name, amount in amounts.items()]


def task(offer, name, command="exec sleep 600", **fields):
    if "executor" not in fields and command:
        fields["command"] = {"value": command}
    return {"name": name, "task_id": {"value": name},
            "agent_id": offer["agent_id"],
            "resources": scalars(cpus=0.5, mem=32), **fields}


class Stream:
    """The events that answer a SUBSCRIBE."""

    def __init__(self, address, path, call, headers=None):
        self._connection, headers = connect(address, headers)
        self._connection.request("POST", path, json.dumps(call),
                                 {**JSON, **headers})
        self.response = self._connection.getresponse()
        assert self.response.status == 200, self.response.read()
        self._skipped = []

    def read(self):
        """The next event; None at the end of the stream."""
        length = self.response.readline()
        return json.loads(self.response.read(int(length))) if length else None

    def expect(self, kind, matches=lambda content: True):
        """The content of the first such event that was not returned before."""
        def fits(event):
            return event["type"] == kind and matches(event.get(kind.lower()))
        while (event := next(filter(fits, self._skipped), None)) is None:
            self._skipped.append(self.read())
            assert self._skipped[-1], f"no {kind} in {self._skipped}"
        self._skipped.remove(event)
        return event.get(kind.lower())

    def rest(self):
        """The types of the events up to the end, without heartbeats."""
        return [event["type"] for event in iter(self.read, None)
                if event["type"] != "HEARTBEAT"]

    def close(self):
        self.response.close()
        self._connection.close()


def subscription(**info):
    call = {"type": "SUBSCRIBE", "subscribe": {"framework_info": {
        "user": "", "name": "test", "failover_timeout": 600, **info}}}
    if "id" in info:
        call["framework_id"] = info["id"]
    return call


class Scheduler(Stream):
    PATH = "/api/v1/scheduler"

    def __init__(self, address, headers=None, **info):
        super().__init__(address, self.PATH, subscription(**info), headers)
        self.address = address
        self.headers = {
            **(headers or {}),
            "Mesos-Stream-Id": self.response.getheader("Mesos-Stream-Id")}
        self.subscribed = self.expect("SUBSCRIBED")
        self.id = self.subscribed["framework_id"]

    def send(self, kind, content=None):
        return post(self.address, self.PATH, {
            "type": kind, "framework_id": self.id, kind.lower(): content},
            self.headers)

    def call(self, kind, content=None):
        response = self.send(kind, content)
        assert response.status == 202, response.data

    def offer(self):
        return self.expect("OFFERS")["offers"][0]

    def accept(self, offer, *operations, refuse_seconds=0):
        self.call("ACCEPT", {
            "offer_ids": [offer["id"]], "operations": operations,
            "filters": {"refuse_seconds": refuse_seconds}})

    def launch(self, name, command="exec sleep 600", **fields):
        offer = self.offer()
        self.accept(offer, {"type": "LAUNCH", "launch": {
            "task_infos": [task(offer, name, command, **fields)]}})
        return offer

    def status(self, name, state):
        """Acknowledges the task's updates up to one with `state`."""
        while True:
            status = self.expect("UPDATE", lambda update: update["status"][
                "task_id"]["value"] == name)["status"]
            if "uuid" in status:
                self.call("ACKNOWLEDGE", {key: status[key] for key in (
                    "agent_id", "task_id", "uuid")})
            if status["state"] == state:
                return status
            assert status["state"] in ("TASK_STARTING", "TASK_RUNNING"), status


class ApiTest(unittest.TestCase):
    """Each test has a cluster of its own."""

    shape = {}
    master = LeaderAddress()

    def setUp(self):
        self.cluster = self.enterContext(Cluster(**self.shape))
        self.agent = self.cluster.http["agent1"]

    def opened(self, stream):
        return self.enterContext(contextlib.closing(stream))

    def scheduler(self, **info):
        return self.opened(Scheduler(self.master, **info))

    def operate(self, kind, content=None, expect=200, node=None):
        """The content of the answer to an operator call, or the text."""
        response = post(node or self.master, "/api/v1",
                        {"type": kind, kind.lower(): content})
        self.assertEqual(response.status, expect, response.data)
        if response.getheader("Content-Type") != "application/json":
            return response.data.decode()
        answer = json.loads(response.data)
        self.assertEqual(answer["type"], kind)
        return answer[kind.lower()]

    def assertRefused(self, response, status, text):
        self.assertEqual(response.status, status, response.data)
        self.assertIn(text, response.data.decode())
