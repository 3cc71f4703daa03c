# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A project of the previous release is released and rolled back amid upgrades.

The judges are the processes of its services.
"""
import json

import internet
from host import REGISTRY, until
from outages import leader_last, restart
from production import Production

UP = ("up", "--wait", "--wait-timeout=200s")


class Shop:
    """Its volumes are on the worker, which is upgraded last."""

    def __init__(self, cluster: Production) -> None:
        self._cluster = cluster
        self.worker = cluster.hosts[-1]
        internet.start_registry(cluster)
        internet.publish_image(cluster, "idle", [], Cmd=["sleep", "9000"])

        def service(volume: str, **keys: object) -> dict:
            return {"image": f"{REGISTRY}/idle", "stop_grace_period": "0s",
                    "volumes": [volume], "environment": {"MODE": "${MODE}"},
                    "x-agora": keys}

        (cluster.directory / "compose.yaml").write_text(json.dumps({
            "name": "notes", "volumes": {"rows": {}}, "services": {
                "web": service("./conf:/conf", minReadySeconds=0),
                "db": service("rows:/rows", minReadySeconds=0),
                "report": {**service("./job:/job", schedule="@yearly"),
                           "command": "sh -c 'echo read $$(cat /job/a)'"}}}))

    def write(self, version: str) -> None:
        self._cluster.agora("project", "set", "notes", f"MODE={version}")
        for name in "conf", "job":
            (self._cluster.directory / name).mkdir(exist_ok=True)
            (self._cluster.directory / name / "a").write_text(version)

    def inside(self, service: str, script: str) -> str:
        return self._cluster.insist("exec", f"/notes/{service}", "--", "sh",
                                    "-c", script).strip()

    def check(self, mode: str, file: str) -> None:
        seen = self.inside("web", "echo $MODE $(cat /conf/a)")
        assert seen == f"{mode} {file}", seen
        assert self.inside("db", "cat /rows/a") == "row"

    def check_rollback_fails(self, number: int) -> None:
        done = self._cluster.tool("project", "rollback", "notes", number,
                                  "--wait")
        assert done.returncode == 1, "the rollback is a false success"
        assert f"agent on {self.worker.address}" in done.stderr, done.stderr

    def states(self) -> list[str]:
        return [release["state"] for release in self._cluster.read(
            "project", "releases", "notes")["releases"]]


def upgrade_project(cluster: Production) -> None:
    """Releases and rollbacks as schedulers, servers and a worker upgrade."""
    shop = Shop(cluster)
    for host in cluster.masters:
        cluster.agora("deactivate", host.address)
    for version in "one", "two":
        shop.write(version)
        cluster.agora(*UP)
    for host in cluster.masters:
        cluster.agora("reactivate", host.address)
    shop.inside("db", "echo row >/rows/a")

    cluster.clients.mark_fault("the upgrade")
    cluster.programs = cluster.programs.with_name("current")
    for host in cluster.masters:
        host.install(cluster.programs)
        restart(host, ["services"])
    cluster.settle()
    assert shop.states() == ["SUCCEEDED"] * 2
    assert "every master" in cluster.tool(*UP).stderr
    shop.check_rollback_fails(1)
    shop.check("one", "two")

    for host in leader_last(cluster):
        if host is not shop.worker:
            restart(host, host.units)
            cluster.settle()
    assert cluster.agora("project", "variables", "notes",
                         "--show-values") == "MODE=two\n"
    shop.write("three")
    cluster.agora(*UP)
    shop.check("three", "three")
    shop.check_rollback_fails(1)
    shop.check("one", "three")
    cluster.agora("job", "run", "/notes/report")
    until("the job waits for the upgrade", lambda: "it is of 0.24"
          in cluster.insist("explain", "job", "/notes/report"))

    shop.worker.install(cluster.programs)
    restart(shop.worker, shop.worker.units)
    cluster.settle()
    until("the job has run", lambda: "read one" in cluster.tool(
        "logs", "/notes/report").stdout)
    cluster.agora("app", "restart", "/notes/web", "--wait")
    shop.check("one", "one")
    cluster.agora("project", "rollback", "notes", "2", "--wait")
    shop.check("two", "two")
