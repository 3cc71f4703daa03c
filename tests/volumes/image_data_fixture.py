# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster with an image that has the VOLUME /db."""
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


class ImageDataFixture(VolumeTest):
    def start_agents(self, *names: str) -> None:
        self.start(agents=0)
        self.write_image()
        for name in names:
            self.add_agent(name)

    def write_image(self, **config: Any) -> None:
        self.place = self.cluster.directory / "image"
        self.image = write_layout(
            self.place, [entry("db/shipped", b"shipped\n"),
                         entry("db/deleted", b"deleted\n")],
            Volumes={"/db": {}}, **config)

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

        def pids() -> list[int]:
            found = [container["status"].get("executor_pid") for container
                     in self.cluster.get("/containers", "agent1")]
            # A container is listed without a process until its removal.
            return found if all(found) else []
        for pid in eventually(pids):
            os.kill(pid, signal.SIGKILL)
        eventually(lambda: len(self.task_ids() - before) == len(before))

    def retained_rows(self) -> list[pathlib.Path]:
        return list(self.cluster.directory.glob(
            "agent*/volumes/.retained.*/[0-9]*/db/rows"))
