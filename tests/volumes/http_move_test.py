# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Plain HTTP moves a volume to where its app's constraints allow it."""
from cluster import eventually
from move_fixture import HeldCopies
from two_tenants import TwoTenantsTest


class HttpMoveTest(HeldCopies, TwoTenantsTest):
    shape = {**TwoTenantsTest.shape, "agent_flags": ["--attributes=disk:ssd"]}

    def starts_on(self, node):
        root = self.cluster.directory / node / "volumes"
        return [file.read_text() for file in root.glob("[!.]*/*/starts")]

    def agent_id(self, node):
        return self.cluster.get("/state", node)["id"]

    def move(self, status=200, key=None, tenant="alpha", **body):
        return self.plan("moves", body, self.tokens.get(tenant), status,
                         headers={"Idempotency-Key": key} if key else {})

    def test_a_tenant_moves_its_volume_once(self):
        self.deploy("alpha", {
            "id": "/db", "cmd": "printf x >>data/starts; exec sleep 1000",
            "cpus": 0.1, "mem": 32, "minReadySeconds": 0,
            "constraints": [["disk", "IS", "ssd"]],
            "volumes": {"data": "100MiB"}})
        eventually(lambda: self.starts_on("agent1") == ["x"])
        self.cluster.add_agent("agent2", "--attributes=disk:hdd")
        self.assertIn("constraints of /db", self.move(
            409, volume="/db", to=self.agent_id("agent2")))
        self.move(409, volume="/db")
        self.cluster.add_agent("agent3", "--attributes=disk:ssd")
        target = self.agent_id("agent3")
        self.move(404, volume="/db", tenant="bravo")
        self.move(404, "unused", volume="/nothing")
        self.move(400, volume="/db", target=target)
        self.move(400)

        drain = {"agent_id": {"value": self.agent_id("agent1")},
                 "mode": "DRAINING"}
        self.move(403, drain=drain)
        for planned in (self.move(volume="/db", dry_run=True),
                        self.move(tenant=None, drain=drain, dry_run=True)):
            self.assertEqual(
                [one["transfer"]["target"] for one in planned["transfers"]],
                [target])

        self.hold_copies()
        self.move(volume="/db")
        self.await_held_copy()
        self.move(volume="/db", cancel=True)
        self.release_copies()
        eventually(
            lambda: self.cluster.metric("master/volume_transfers_undone"))
        self.assertEqual(self.starts_on("agent1"), ["x"])

        first = self.move(key="one", volume="/db", to=target)
        self.assertEqual(self.move(key="one", volume="/db", to=target), first)
        eventually(lambda: self.starts_on("agent3") == ["xx"])
        eventually(lambda: self.cluster.metric("master/volume_transfers_done"))
        self.assertEqual(self.starts_on("agent1"), [])
        self.assertIn("already", self.move(409, volume="/db", to=target))
        self.assertEqual(self.move(key="one", volume="/db", to=target), first)
        self.assertIn("another request", self.move(409, "one", volume="/db"))
