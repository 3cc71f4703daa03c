# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Searches all that a viewer can read for the shop's marked values.

The routes come from the servers, so a new one is searched as it appears.
"""
import contextlib
import http.client
import json
import logging
import re
import ssl
import sys
import urllib.parse
from collections.abc import Iterator
from typing import Any, NamedTuple

from host import HERE
from marked_shop import MARKS
from production import Production

sys.path.append(str(HERE.parent / "security"))
from searches import EMBEDS, call_types, marks_in, readable_paths  # noqa: E402

NAMES = ["store/web", "store/db", "store/report", "store/*", "blog"]
LAST_APP = {"id": "/last-app", "cmd": "true", "instances": 0}


class Request(NamedTuple):
    """`call` is of the operator API. Without one, the method is GET."""
    server: str
    path: str
    call: str = ""


class Reader:
    """It keeps its last connection, because there are thousands of requests."""

    def __init__(self, cluster: Production, token: str) -> None:
        self._trust = ssl.create_default_context(
            cafile=cluster.directory / "ca.pem")
        secret = (cluster.directory / f"{token}.token").read_text().strip()
        self._headers = {"Authorization": f"Bearer {secret}",
                         "Content-Type": "application/json"}
        self._kept: dict[str, http.client.HTTPSConnection] = {}

    def _connect(self, server: str) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(server, timeout=60,
                                           context=self._trust)

    def _send(self, link: http.client.HTTPSConnection, request: Request,
              accept: str) -> http.client.HTTPResponse:
        link.request(
            "POST" if request.call else "GET", request.path,
            json.dumps({"type": request.call}) if request.call else None,
            {**self._headers, "Accept": accept})
        return link.getresponse()

    def subscribe(self, request: Request) -> http.client.HTTPResponse:
        return self._send(
            self._connect(request.server), request,
            "application/json" if request.call else "text/event-stream")

    def read(self, request: Request) -> tuple[int, str]:
        """It does not wait for a stream's end."""
        link = self._kept.get(request.server) or self._connect(request.server)
        self._kept = {request.server: link}
        response = self._send(link, request, "*/*")
        if "event-stream" in response.getheader("Content-Type", ""):
            link.close()
            return response.status, ""
        return response.status, response.read().decode(errors="replace")

    def text(self, server: str, path: str) -> str:
        status, text = self.read(Request(server, path))
        assert status == 200, f"{server}{path}: {status} {text}"
        return text

    def json(self, server: str, path: str) -> Any:
        return json.loads(self.text(server, path))


def scheduler_requests(admin: Reader, master: str, root: str,
                       framework: str) -> Iterator[Request]:
    """Also through the master, which is how the web UI's pages ask."""
    names = {"+": NAMES, "*": ["store", ""], "?": [
        "store", "1", *admin.json(root, "/v2/apps/blog/versions")["versions"],
        *(run["id"] for run in admin.json(root, "/agora/runs")["runs"])]}
    for path in readable_paths(admin.text(root, "/help"), names):
        # Most pairs of a route and a name are of different kinds.
        if admin.read(Request(root, path))[0] < 400:
            yield Request(root, path)
            yield Request(root, f"{path}?{EMBEDS}")
            yield Request(master, f"/agora/services/{framework}{path}")


def node_requests(admin: Reader, server: str, kind: str,
                  known: dict[str, str]) -> Iterator[Request]:
    paths = admin.text(server, "/help").split()[1:]
    if kind == "master":
        described = admin.json(server, "/agora/v1/openapi.json")["paths"]
        paths += [re.sub("{(.*?)}", lambda name: known.get(name[1], "store"),
                         pattern)
                  for pattern in described if "get" in described[pattern]]
        paths += ["/ui/", "/services/v2/apps"]
    for path in paths:
        for query in ("", "with_info=true&ended=true", "at=now",
                      urllib.parse.urlencode(known)):
            yield Request(server, f"{path}?{query}")
    yield from (Request(server, "/api/v1", call) for call in call_types(kind)
                if call.startswith("GET_"))


def sandbox_requests(admin: Reader, agent: str) -> Iterator[Request]:
    folders = [executor["directory"]
               for framework in admin.json(agent, "/state")["frameworks"]
               for key in ("executors", "completed_executors")
               for executor in framework[key]
               if executor["id"].startswith(("store", "blog"))]
    while folders:
        path = f"/files/browse?path={folders.pop()}"
        yield Request(agent, path)
        for file in admin.json(agent, path):
            if file["mode"].startswith("d"):
                folders.append(file["path"])
            else:
                yield Request(agent, f"/files/download?path={file['path']}")


def all_requests(cluster: Production, admin: Reader, master: str,
                 root: str) -> Iterator[Request]:
    task = next(task for task in admin.json(master, "/tasks")["tasks"]
                if task["id"].startswith("store_web"))
    known = {"agent_id": task["slave_id"], "task_id": task["id"],
             "framework_id": task["framework_id"]}
    yield from scheduler_requests(admin, master, root, task["framework_id"])
    yield from node_requests(admin, master, "master", known)
    for host in cluster.hosts:
        yield from node_requests(admin, f"{host.address}:5051", "agent", known)
        yield from sandbox_requests(admin, f"{host.address}:5051")
    discovery = f"{cluster.masters[0].address}:8090"
    services = [f"services/{name}" for name in NAMES]
    for path in readable_paths(admin.text(discovery, "/help"),
                               dict.fromkeys("+*?", services)):
        yield Request(discovery, path)


def events(cluster: Production, readers: list[Reader], master: str,
           root: str) -> list[dict[Request, str]]:
    """What each reader's streams tell of a restart and of a job's run."""
    ends = {Request(root, "/v2/events?embed=agora"): "last-app",
            Request(master, "/services/v2/events"): "last-app",
            Request(root, "/agora/job-events?embed=agora"): "last-job",
            Request(master, "/api/v1", "SUBSCRIBE"): "last-job"}
    streams = [{request: reader.subscribe(request) for request in ends}
               for reader in readers]
    cluster.agora("app", "restart", "/store/web", "--wait")
    cluster.agora("job", "run", "/store/report", "--wait")
    (cluster.directory / "last.json").write_text(json.dumps([
        LAST_APP, {"kind": "job", "id": "/last-job", "cmd": "true"}]))
    cluster.agora("apply", "last.json", "--wait")
    cluster.agora("job", "run", "/last-job", "--wait")

    def read(request: Request, stream: http.client.HTTPResponse) -> str:
        text = ""
        with contextlib.closing(stream):
            while ends[request] not in text:
                text += (line := stream.readline()).decode()
                assert line, f"{request} has ended early: {text[-200:]}"
        return text
    return [{request: read(request, stream) for request, stream in own.items()}
            for own in streams]


def judge_viewer(cluster: Production) -> tuple[str, list[str]]:
    admin, viewer = Reader(cluster, "admin"), Reader(cluster, "viewer")
    master = f"{cluster.leader().address}:5050"
    root = f"{cluster.active_scheduler().address}:8080"
    shown, hidden, answered = {}, {}, 0
    for request in sorted(set(all_requests(cluster, admin, master, root))):
        shown[request] = admin.read(request)[1]
        status, hidden[request] = viewer.read(request)
        answered += status == 200
        logging.info("%s %s %s", status, request, marks_in(shown[request]))
    told_admin, told_viewer = events(cluster, [admin, viewer], master, root)
    assert marks_in("".join(told_admin.values())), "no event has a value"
    missed = MARKS - marks_in("".join(shown.values()))
    assert not missed, f"even an administrator does not find {missed}"
    with_marks = sum(map(bool, map(
        marks_in, (*shown.values(), *told_admin.values()))))
    faults = [f"{request.path} {request.call} has {', '.join(sorted(marks))}"
              for request, text in (*hidden.items(), *told_viewer.items())
              if (marks := marks_in(text))]
    return (f"searched {len(hidden)} answers ({answered} with status 200) and "
            f"{len(told_viewer)} streams; an administrator finds values in "
            f"{with_marks}"), faults
