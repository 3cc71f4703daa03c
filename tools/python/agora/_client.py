# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The client for apps, jobs, logs, events, history and secrets."""
from __future__ import annotations

import logging
import os
import threading
import re
import time
import uuid
from collections.abc import Callable, Iterator, Mapping
from datetime import date, datetime
from pathlib import Path
from typing import Any

from ._answers import Json
from ._endpoint import Endpoint
from ._errors import Error, NotFound
from ._events import EventStream
from ._login import choose_login
from ._nodes import Nodes
from ._transport import Transport, as_text, target

PAGE_ITEMS = 1000
TASKS_LIMIT = 10_000
LOG_WAIT_SECONDS = 10
LONGEST_POLL_SECONDS = 0.2
# After the end of a deployment, as the default of --wait-timeout.
VERDICT_SECONDS = 600

# Masters ignore a key there, so a repeat could be refused although all is done.
UNKEYED_ROUTES = r"/agora/v1/(masters|leader|log|retained|orphans/decisions)"


def _at(route: str, name: str) -> str:
    if not isinstance(name, str):
        raise TypeError(f"an id is a str, not a {type(name).__name__}")
    if not name.strip("/"):
        raise ValueError("the id is empty")
    return f"{route}/{name.strip('/')}"


def _texts(values: Mapping[str, object] | None) -> dict[str, str]:
    return {name: as_text(value) for name, value in (values or {}).items()
            if value is not None}


def _definitions(*given: Mapping[str, Any]) -> list[Json]:
    if not all(isinstance(one, Mapping) for one in given):
        raise TypeError("each definition is a dict, and an argument of its own")
    return [*map(dict, given)]


class Client:
    """A cluster's API. Objects are the dictionaries of its JSON.

    The arguments and their defaults are those of the admin tool's flags. A
    request looks for a leader and a scheduler for `timeout` seconds. Threads
    may share a client, and it keeps no connection open.
    """

    def __init__(self, master: str | None = None, *,
                 context: str | None = None, tenant: str | None = None,
                 services: str | None = None, token: str | None = None,
                 ca_file: str | Path | None = None,
                 timeout: float = 60) -> None:
        tenant = (tenant or os.environ.get("AGORA_TENANT", "")).strip("/")
        services = services or os.environ.get("AGORA_SERVICES", "")
        if "://" in services:
            raise Error("services or AGORA_SERVICES must be a framework's "
                        "name here, not a URL; the masters know its address")
        nodes = Nodes(choose_login(master, context, tenant, token, ca_file))
        self._transport = Transport(nodes, tenant, services, timeout)

    def request(self, method: str, path: str, body: object = None,
                **query: object) -> Json:
        """Calls any route below /v2 or /agora of the services or jobs API."""
        return self._send(method, target(path, query), body)

    def read_master(self, path: str, **query: object) -> Json:
        """Reads any JSON route of the leading master."""
        answer: Json = self._transport.send("GET", target(path, query))
        return answer

    def api(self, method: str, path: str, /, body: object = None, *,
            key: str | None = None, **query: object) -> Json:
        """Calls a JSON route below /agora/v1. A `body` of bytes is sent as is.

        A list comes with all its pages, or with one if `limit` is given. A
        change is repeated under the idempotency key `key`, or a random one.
        """
        method, path = method.upper(), _at("/agora/v1", path)
        if method != "GET":
            has_receipt = not re.match(UNKEYED_ROUTES, path)
            return dict(self._transport.send(
                method, target(path, query), body,
                key=(key or uuid.uuid4().hex) if has_receipt else None))
        if body is not None or key:
            raise TypeError("GET takes neither a body nor a key")
        whole = self.read_master(path, **query)
        while whole.get("next") and "limit" not in query:
            page = self.read_master(
                path, **{**query, "after": whole.pop("next")})
            for name, value in page.items():
                # Each page of the history repeats its `gaps`.
                if isinstance(value, list) and value != whole.get(name):
                    whole.setdefault(name, []).extend(value)
                else:
                    whole[name] = value
        return whole

    # Secrets

    def secrets(self, role: str | None = None) -> list[Json]:
        """The `name`, `role` and `at_ns` of each, and never a value."""
        found = self.api("GET", "secrets", role=self._role(role))
        return [{**one["secret"], "at_ns": one["at_ns"]}
                for one in found.get("records", ())]

    def set_secret(self, name: str, value: str | bytes, *,
                   role: str | None = None) -> None:
        if not isinstance(value, (str, bytes)):
            raise TypeError("a secret's value is a str or bytes")
        self.api("PUT", _at("secrets", name),
                 value.encode() if isinstance(value, str) else value,
                 role=self._role(role))

    def remove_secret(self, name: str, *, role: str | None = None) -> None:
        self.api("DELETE", _at("secrets", name), role=self._role(role))

    # Apps

    def apps(self) -> list[Json]:
        return list(self.request("GET", "/v2/apps", embed="agora")["apps"])

    def app(self, app: str) -> Json:
        path = _at("/v2/apps", app)
        return dict(self.request("GET", path, embed="agora")["app"])

    def deploy_app(self, definition: Mapping[str, Any], *,
                   force: bool = False, pull: bool = False) -> Json:
        """Creates or replaces an app. Like all changes of apps, it returns
        a `deploymentId`; `force` overrides a deployment that still runs and
        has not failed. `pull` takes the tags of its images anew.
        """
        return self.request("PUT", "/agora/definitions",
                            _definitions(definition), force=force, pull=pull,
                            replaceFailed=True)

    def check_app(self, definition: Mapping[str, Any]) -> list[Json]:
        """Changes nothing, and returns what would keep the app from working,
        each with `id`, `code` and `message`.
        """
        plan = self.request("PUT", "/agora/definitions",
                            _definitions(definition), dryRun=True,
                            embed="agora")
        found = self._send("POST", "/agora/obstacles", plan, is_idempotent=True)
        return [*({"id": definition.get("id", ""), **one}
                  for one in plan.get("shortfalls", ())), *found["obstacles"]]

    def scale_app(self, app: str, instances: int, *,
                  force: bool = False) -> Json:
        return self.request("PATCH", _at("/v2/apps", app),
                            {"instances": instances}, force=force)

    def restart_app(self, app: str, *, force: bool = False) -> Json:
        return self.request("POST", _at("/agora/restart", app), force=force)

    def remove_app(self, app: str, *, force: bool = False) -> Json:
        return self.request("DELETE", _at("/v2/apps", app), force=force)

    def explain_app(self, app: str) -> Json:
        return self.request("GET", _at("/agora/explain", app))

    def wait_for_deployment(self, deployment: str,
                            timeout: float | None = None) -> Json:
        """Returns the deployment once its `verdict` is known, as `--wait`
        does. If that has failed, `state` is FAILED and `reason` says why.
        """
        path = _at("/agora/deployments", deployment)
        began, pause = time.monotonic(), 0.01
        ran_at = began
        while True:
            found = self.request("GET", path)
            verdict = found["verdict"]
            if verdict["state"] not in ("RUNNING", "PENDING"):
                break
            if timeout is not None and time.monotonic() - began >= timeout:
                raise TimeoutError(f"{path} still runs after {timeout} s: "
                                   + verdict.get("message", "no verdict"))
            if found["state"] == "RUNNING":
                ran_at = time.monotonic()
            elif time.monotonic() - ran_at >= VERDICT_SECONDS:
                verdict = {**verdict, "state": "FAILED"}
                break
            time.sleep(pause)
            pause = min(pause * 1.2, LONGEST_POLL_SECONDS)
        # A later deployment does not undo the success of this one.
        if (verdict["state"] == "FAILED" != found["state"]
                and verdict["code"] != "superseded"):
            return {**found, "state": "FAILED", "reason": verdict["message"]}
        return found

    # Jobs

    def jobs(self, **filters: object) -> Iterator[Json]:
        return self._pages("jobs", filters)

    def job(self, job: str) -> Json:
        return self.request("GET", _at("/agora/jobs", job))

    def deploy_job(self, *definitions: Mapping[str, Any]) -> Json:
        """Creates or replaces jobs: all of them, or none."""
        return self._send("PUT", "/agora/jobs", _definitions(*definitions),
                          is_idempotent=True)

    def remove_job(self, job: str, *, force: bool = False) -> Json:
        """`force` kills its active runs."""
        return self.request("DELETE", _at("/agora/jobs", job), force=force)

    def explain_job(self, job: str) -> Json:
        return self.request("GET", _at("/agora/job-explain", job))

    def start_run(self, job: str,
                  parameters: Mapping[str, object] | None = None, *,
                  key: str | None = None) -> Json:
        """Starts one run. A call with the same `key` returns the same run."""
        body = {"job": job, "parameters": _texts(parameters)}
        return self._start("/agora/runs", body, key)

    def runs(self, job: str | None = None, **filters: object) -> Iterator[Json]:
        """Newest first."""
        return self._pages("runs", {"job": job, **filters})

    def run(self, run: str) -> Json:
        return self.request("GET", _at("/agora/runs", run))

    def retry_run(self, run: str, *, key: str | None = None) -> Json:
        return self._start(_at("/agora/runs", run) + "/retry", None, key)

    def kill_run(self, run: str) -> Json:
        path = target(_at("/agora/runs", run) + "/kill", {})
        return self._send("POST", path, None, is_idempotent=True)

    def wait_for_workflow(self, run: str, timeout: float | None = None) -> Json:
        """Returns the run's workflow once it has succeeded or failed."""
        def concerns(event: Json, workflow: Json) -> bool:
            return bool(workflow.get("omittedSteps")) or any(
                event.get("job") == step["job"] for step in workflow["steps"])
        return self._wait(_at("/agora/runs", run) + "/workflow",
                          self.job_events(), concerns, timeout)

    def start_backfill(self, job: str, first: str | date, last: str | date, *,
                       parallelism: int = 1, rerun: bool = False,
                       parameters: Mapping[str, object] | None = None,
                       key: str | None = None) -> Json:
        """Starts a workflow for each planned time, `last` included."""
        return self._start("/agora/backfills", {
            "job": job, "from": as_text(first), "to": as_text(last),
            "parallelism": parallelism, "rerun": rerun,
            "parameters": _texts(parameters)}, key)

    def wait_for_backfill(self, backfill: str,
                          timeout: float | None = None) -> Json:
        return self._wait(
            _at("/agora/backfills", backfill),
            self.job_events("job_backfill_changed"),
            lambda event, _: event.get("backfill") == backfill, timeout)

    # Events, tasks, logs and history

    def app_events(self, *types: str) -> EventStream:
        return self._events("/v2/events", types)

    def job_events(self, *types: str) -> EventStream:
        return self._events("/agora/job-events", types)

    def tasks(self, **filters: object) -> list[Json]:
        """The newest tasks that the token may see, by /agora/tasks."""
        query = {"limit": TASKS_LIMIT, **filters}
        return list(self.read_master("/agora/tasks", **query)["tasks"])

    def logs(self, task: str, *, follow: bool = False,
             **filters: object) -> Iterator[Json]:
        """A task's lines; with `follow`, until the task ends."""
        found = self.tasks(task_id=task)
        if not found:
            raise NotFound(f"there is no task {task}", 404)
        return self._lines(found[0]["agent_id"], found[0]["framework_id"],
                           task, follow, filters)

    def run_logs(self, run: str, **filters: object) -> Iterator[Json]:
        """The lines of a run's latest attempts, one attempt after another."""
        found = self.run(run)
        attempts, array = found.get("attempts", []), found.get("array", {})
        if len(attempts) < array.get("count", 0) - array.get("waiting", 0):
            logging.getLogger("agora").warning(
                "%s lists only %d of its tasks; tasks(search=RUN) has more",
                run, len(attempts))
        for attempt in attempts:
            yield from self._lines(attempt["agentId"], found["frameworkId"],
                                   attempt["taskId"], False, filters)

    def history(self, view: str = "", **filters: object) -> Iterator[Json]:
        """The history's events, or its "tasks", "agents" or "usage"."""
        path = f"/agora/history/{view}".rstrip("/")
        query = {"limit": PAGE_ITEMS, **filters}
        page = self.read_master(path, **query)
        for note in page.get("notes", []):
            logging.getLogger("agora").warning("%s", note)
        # Relative times would move between pages.
        query.update({name: page[name] for name in ("at", "since", "until")
                      if page.get(name)})
        yield from page["rows"]
        while page.get("next") and "limit" not in filters:
            page = self.read_master(path, **{**query, "after": page["next"]})
            yield from page["rows"]

    def _role(self, role: str | None) -> str | None:
        return role or self._transport.tenant_role()

    def _agent(self, agent_id: str) -> Endpoint:
        """For the workers of this package, which forward ports there."""
        return self._transport.retry(
            lambda: self._transport.nodes.agent(agent_id))

    def _send(self, method: str, path: str, body: object,
              key: str | None = None, is_idempotent: bool = False) -> Json:
        return self._transport.send(
            method, self._transport.scheduler_path() + path, body, key=key,
            is_idempotent=is_idempotent) or {}

    def _start(self, path: str, body: object, key: str | None) -> Json:
        return self._send("POST", target(path, {}), body,
                          key or uuid.uuid4().hex)

    def _pages(self, kind: str, filters: Json) -> Iterator[Json]:
        query = {"limit": PAGE_ITEMS, **filters}
        while True:
            page = self.request("GET", f"/agora/{kind}", **query)
            yield from page[kind]
            if not page.get("next") or "limit" in filters:
                return
            query["after"] = page["next"]

    def _events(self, path: str, types: tuple[str, ...]) -> EventStream:
        return EventStream(self._transport, self._transport.scheduler_path()
                           + target(path, {"event_type": list(types)}))

    def _wait(self, path: str, events: EventStream,
              concerns: Callable[[Json, Json], bool],
              timeout: float | None) -> Json:
        """Reads `path` at each event that concerns it, until it has ended."""
        timer = threading.Timer(timeout or 0, events.close)
        try:
            next(events)
            if timeout is not None:
                timer.start()
            while (found := self.request("GET", path))["state"] == "RUNNING":
                if not any(event["eventType"] == "connected"
                           or concerns(event, found) for event in events):
                    raise TimeoutError(f"{path} still runs after {timeout} s")
            return found
        finally:
            timer.cancel()
            events.close()

    def _lines(self, agent: str, framework: str, task: str, follow: bool,
               filters: Json) -> Iterator[Json]:
        position = {"framework_id": framework, "task_id": task}
        body = {"tasks": [position], "wait": LOG_WAIT_SECONDS if follow else 0,
                **{name: one.timestamp() if isinstance(one, datetime) else one
                   for name, one in filters.items()}}
        while True:
            page = self._transport.send(
                "POST", f"/agora/agent/{agent}/agora/logs", body,
                is_read=True)["tasks"][0]
            if page.get("error"):
                raise Error(f"cannot read the logs of {task}: {page['error']}")
            for notice in page["notices"]:
                logging.getLogger("agora").warning("%s: %s", task, notice)
            for line in page["lines"]:
                yield {**line, "task": task}
            if page["ended"] or not (follow or page["more"]):
                return
            position["cursor"] = page["cursor"]
