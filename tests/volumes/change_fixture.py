# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Edits the volumes of an app, and looks at them through its sandbox."""
import json

from volume_fixture import VolumeTest

SLEEP = "exec sleep 1000"


def app(volumes, **fields):
    return {"id": "/db", "cmd": SLEEP, "cpus": 0.1, "mem": 32,
            "minReadySeconds": 0, **fields,
            **({"volumes": volumes} if volumes else {})}


def sizes_in(agora):
    """Of all volumes in MiB, in the order of their ids."""
    listed = json.loads(agora("volumes", "--output", "json"))["volumes"]
    return dict(sorted((one["resource"]["disk"]["persistence"]["id"],
                        one["resource"]["scalar"]["value"]) for one in listed))


class ChangeTest(VolumeTest):
    def file(self, definition):
        path = self.cluster.directory / "definition.json"
        path.write_text(json.dumps(definition))
        return str(path)

    def change(self, definition):
        return self.said("app", "deploy", self.file(definition), "--wait")

    def refusal(self, definition):
        return self.refused("app", "deploy", self.file(definition), "--wait")

    def sizes(self):
        return list(sizes_in(self.agora).values())

    def write(self, path, text):
        (self.sandbox(self.await_task("/db")) / path / "row").write_text(text)

    def rows(self, name="/db"):
        """What the running instance has, by the paths of its volumes."""
        return {row.parent.name: row.read_text()
                for row in self.sandbox(self.await_task(name)).glob("*/row")}
