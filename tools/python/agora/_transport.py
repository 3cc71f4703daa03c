# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""HTTP requests through failovers.

All go to one master. The leader forwards those for a scheduler with a ticket,
so that a tenant's scheduler never sees the user's token.
"""
from __future__ import annotations

import json
import time
from collections.abc import Callable, Mapping
from contextlib import closing
from datetime import date
from http.client import HTTPException
from typing import Any, TypeVar
from urllib.parse import quote, urlencode

from ._answers import Json, NotApplied, check
from ._errors import Error, NotFound, OutcomeUnknown, Unavailable
from ._nodes import Nodes

T = TypeVar("T")
FIRST_PAUSE_SECONDS, LONGEST_PAUSE_SECONDS = 0.05, 1.0


def as_text(value: object) -> str:
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, (bool, list, tuple, dict)):
        return json.dumps(value, default=as_text, ensure_ascii=False)
    return str(value)


def target(path: str, query: Mapping[str, object]) -> str:
    """A list repeats its parameter, and None omits it."""
    pairs = [(name, as_text(one)) for name, value in query.items()
             for one in (value if isinstance(value, list) else [value])
             if one is not None]
    return quote(path) + (f"?{urlencode(pairs)}" if pairs else "")


class Transport:
    def __init__(self, nodes: Nodes, tenant: str, services: str,
                 timeout: float) -> None:
        self.nodes = nodes
        self._tenant, self._services = tenant, services
        self._timeout = timeout
        self._scheduler: Json | None = None

    def retry(self, attempt: Callable[[], T]) -> T:
        """Repeats `attempt` while it raises OSError, until the timeout."""
        deadline = time.monotonic() + self._timeout
        pause = FIRST_PAUSE_SECONDS
        while True:
            try:
                return attempt()
            except (OSError, HTTPException) as error:
                self.nodes.forget()
                if time.monotonic() + pause > deadline:
                    raise Unavailable(str(error)) from None
            time.sleep(pause)
            pause = min(2 * pause, LONGEST_PAUSE_SECONDS)

    def send(self, method: str, path: str, body: object = None, *,
             key: str | None = None, is_read: bool = False,
             is_idempotent: bool = False) -> Any:
        """Returns the answer's JSON, or None if it has no body."""
        data, kind = ((body, "octet-stream") if isinstance(body, bytes) else
                      (None if body is None else json.dumps(body).encode(),
                       "json"))
        headers = {"Content-Type": f"application/{kind}",
                   "Accept": "application/json",
                   **({"Idempotency-Key": key} if key else {})}
        may_be_applied = False

        def attempt() -> bytes:
            nonlocal may_be_applied
            server = self.nodes.server()
            with closing(server.connect()) as connection:
                try:
                    connection.request(method, path, data,
                                       {**headers, **server.headers})
                    response = connection.getresponse()
                    check(response)
                    return response.read()
                except NotApplied:
                    raise
                except (OSError, HTTPException) as error:
                    may_be_applied = method != "GET" and not is_read
                    if may_be_applied and not key and not is_idempotent:
                        self.nodes.forget()
                        raise Unavailable(str(error)) from None
                    raise

        try:
            return json.loads(self.retry(attempt) or "null")
        except Unavailable as error:
            if not may_be_applied:
                raise
            raise OutcomeUnknown(f"{error}; the change may or may not have "
                                 "been applied") from None

    def scheduler_path(self) -> str:
        return f"/agora/services/{self._own_scheduler()['id']}"

    def tenant_role(self) -> str | None:
        return str(self._own_scheduler()["role"]) if self._tenant else None

    def _own_scheduler(self) -> Json:
        self._scheduler = self._scheduler or self.retry(self._find_scheduler)
        return self._scheduler

    def _find_scheduler(self) -> Json:
        listed: list[Json] = self.send("GET", "/agora/frameworks")["frameworks"]
        listed = [one for one in listed
                  if one["serves_apps"] and one["state"] != "ended"]
        roots = {one["name"]: one for one in listed if not one["is_tenant"]}
        if roots and not self._tenant:
            name = self._services or (
                next(iter(roots)) if len(roots) == 1 else "services")
            if name not in roots:
                raise Error(f"services: choose one of {', '.join(roots)}")
            return roots[name]
        # A tenant's token shows no root, but its own scheduler.
        role = self._tenant or self.send("GET", "/agora/whoami").get("role")
        for one in listed:
            if one["is_tenant"] and role in (one["name"], one["role"]):
                return one
        if role:
            raise NotFound(f"there is no tenant {role}", 404)
        raise ConnectionError("the cluster has no service framework; "
                              "`agorad services` starts one")
