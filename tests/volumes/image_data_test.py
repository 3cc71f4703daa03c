# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What apps write to a VOLUME of their image, without having named a volume."""
import json
import os
import pathlib
import signal
from typing import Any

from cluster import eventually
from images import entry, write_layout
from volume_fixture import VolumeTest

WRITE = "cd /db; echo row >rows; chown 7:8 rows .; rm deleted"
READ = "cd /db; cat *; stat -c %u:%g rows ."
WRITTEN = "row\nshipped\n7:8\n7:8\n"


class ImageDataTest(VolumeTest):
    def start_agents(self, *names: str) -> None:
        self.start(agents=0)
        self.place = self.cluster.directory / "image"
        self.image = write_layout(
            self.place, [entry("db/shipped", b"shipped\n"),
                         entry("db/deleted", b"deleted\n")],
            Volumes={"/db": {}})
        for name in names:
            self.add_agent(name)

    def add_agent(self, name: str) -> None:
        self.cluster.add_agent(name, "--allowed-host-paths", self.place,
                               "--disk-check-interval=100ms")

    def release(self, **fields: Any) -> tuple[Any, ...]:
        """The command that deploys /db."""
        file = self.cluster.directory / "db.json"
        file.write_text(json.dumps({
            "id": "/db", "image": self.image, "cmd": "exec sleep 600",
            "user": "root", "cpus": 0.1, "mem": 32, "minReadySeconds": 0,
            "portDefinitions": [], "backoffSeconds": 0.1, "backoffFactor": 1,
            **fields}))
        return "app", "deploy", file, "--wait"

    def inside(self, script: str, task: str = "/db") -> str:
        return self.agora("exec", task, "--", "sh", "-c", script)

    def task_ids(self) -> set[str]:
        return {task["id"] for task in self.tasks("/db")}

    def crash(self) -> None:
        """Kills all tasks of agent1, and waits for their successors."""
        before = self.task_ids()
        for container in self.cluster.get("/containers", "agent1"):
            os.kill(container["status"]["executor_pid"], signal.SIGKILL)
        eventually(lambda: len(self.task_ids() - before) == len(before))

    def retained_rows(self) -> list[pathlib.Path]:
        return list(self.cluster.directory.glob(
            "agent*/volumes/.retained.*/[0-9]*/db/rows"))

    def test_one_instance_keeps_its_data_through_every_event(self) -> None:
        self.start_agents("agent1")
        self.agora(*self.release())
        self.add_agent("agent2")
        self.inside(WRITE)
        self.crash()
        self.assertEqual(self.inside(READ), WRITTEN)
        for command in (self.release(env={"V": "2"}),
                        ("app", "rollback", "/db", "--wait"),
                        ("drain", self.agent_id("agent1"), "--move-volumes",
                         "--wait")):
            self.agora(*command)
            self.await_task("/db")
            self.assertEqual(self.inside(READ), WRITTEN, command)
        self.assertEqual(self.node_of("/db"), "agent2")

    def test_the_first_volume_gets_the_data_of_the_running_app(self) -> None:
        self.start_agents("agent1")
        # An app that asks to roll gets no volume.
        self.agora(*self.release(upgradeStrategy={"maximumOverCapacity": 0.5}))
        self.add_agent("agent2")
        self.inside(WRITE)
        self.agora(*self.release(upgradeStrategy={}, env={"V": "2"}))
        self.assertEqual(self.inside(READ + "; echo $V"), WRITTEN + "2\n")
        [volume] = self.volumes("agent1")
        self.assertEqual((volume / "rows").read_text(), "row\n")
        self.assertEqual(self.retained_rows(), [])

    def test_the_data_of_replicas_is_retained_until_it_is_purged(self) -> None:
        self.start_agents("agent1")
        self.agora(*self.release(instances=2))
        for task in self.task_ids():
            self.inside(WRITE, task)
        for _ in range(2):
            self.crash()
            self.assertEqual(
                [self.inside(READ, task) for task in self.task_ids()],
                [WRITTEN] * 2)
            self.assertEqual(self.retained_rows(), [])
        eventually(lambda: "writes to /db" in self.explain("/db"))
        self.assertIn("has written to /db", self.refused(
            *self.release(instances=2, env={"V": "2"})))
        self.agora("app", "destroy", "/db", "--wait")
        self.assertEqual([rows.read_text() for rows in self.retained_rows()],
                         ["row\n"] * 2)
        eventually(lambda: self.agora("volume", "retained").count(
            "image-volumes.db.") == 2)
        self.agora("volume", "purge", "services", "all")
        eventually(lambda: not self.retained_rows())

    def test_a_cache_and_a_single_command_leave_nothing(self) -> None:
        self.start_agents("agent1")
        self.agora("run", "--image", self.image, "--user", "root", "--",
                   "sh", "-c", WRITE)
        self.agora(*self.release(discardVolumes=True))
        self.inside(WRITE)
        self.crash()
        self.assertEqual(self.inside("cat /db/*"), "deleted\nshipped\n")
        self.assertEqual(self.retained_rows() + self.volumes("agent1"), [])
