# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Calls durable actors. docs/frameworks/durable-actors.md is its manual."""
from __future__ import annotations

import contextlib
import http.client
import json
import queue
import random
import socket
import ssl
import time
import urllib.parse
import uuid
from collections.abc import Mapping
from typing import Any

from ._errors import Error, NotFound, OutcomeUnknown, Refused, Unavailable

# A service remembers a key for ten minutes. A later repeat could act twice.
LONGEST_TIMEOUT_SECONDS = 300
# After this long, another member is tried. This one's machine may be dead.
ATTEMPT_SECONDS = 3
PAUSE_SECONDS = 0.05


class Service:
    """The actors at `url`, as `agora actors url` prints it.

    A call is repeated at other members for `timeout` seconds, and acts once.
    Threads may share a service.
    """

    def __init__(self, url: str, timeout: float = 30) -> None:
        scheme, _, query = url.strip().partition(":?")
        parts = dict(urllib.parse.parse_qsl(query))
        if scheme != "actors" or "http" not in parts:
            raise Error("the URL is not one that `agora actors url` prints")
        if not 0 < timeout <= LONGEST_TIMEOUT_SECONDS:
            raise ValueError("the timeout is at most five minutes")
        self._timeout = timeout
        self._members = parts["http"].split(",")
        random.SystemRandom().shuffle(self._members)
        self._headers = {"Content-Type": "application/json"}
        self._tls = None
        if "token" in parts:
            self._headers["Authorization"] = f"Bearer {parts['token']}"
            self._tls = ssl.create_default_context(cadata=parts["ca"])
        self._idle: queue.SimpleQueue[http.client.HTTPConnection] = (
            queue.SimpleQueue())

    def call(self, actor: str, message: str,
             fields: Mapping[str, Any] | None = None, *,
             key: str | None = None) -> dict[str, Any]:
        """Sends `message` to `actor`, which is TYPE/KEY, and returns the reply.

        Calls with one `key` act once. An error of the handler raises Refused,
        whose `code` is its name. OutcomeUnknown says that it may have acted.
        """
        kind, _, name = actor.partition("/")
        if not name or "/" in name:
            raise ValueError("an actor is TYPE/KEY, such as account/42")
        if fields is not None and not isinstance(fields, Mapping):
            raise TypeError('the fields are a dict, such as {"amount": 9}')
        path = "".join("/" + urllib.parse.quote(part, safe="")
                       for part in (kind, name, message))
        body = json.dumps(dict(fields or {}), allow_nan=False).encode()
        headers = {**self._headers, "Idempotency-Key": key or uuid.uuid4().hex}
        deadline = time.monotonic() + self._timeout
        may_have_acted = False
        problem = ""
        attempt_seconds = ATTEMPT_SECONDS
        while (left := deadline - time.monotonic()) > 0:
            connection = None
            try:
                connection = self._connect(min(left, attempt_seconds))
                status, answer = _post(connection, path, body, headers)
            except (OSError, http.client.HTTPException, ValueError) as error:
                may_have_acted |= connection is not None
                problem = str(error) or type(error).__name__
                self._members = self._members[1:] + self._members[:1]
                # The others lead to the same member. Or the handler is slow.
                self.close()
                if connection and isinstance(error, socket.timeout):
                    attempt_seconds *= 2
            else:
                self._idle.put(connection)
                if status == 200:
                    return answer
                problem = answer.get("message", "")
                code = answer.get("code", "")
                is_busy = status in (503, 504)
                # Only a final answer tells of earlier attempts too.
                if answer.get("final") or not (may_have_acted or is_busy):
                    raise (NotFound if status == 404 else Refused)(
                        problem, status, code)
                may_have_acted |= is_busy and code != "limit_reached"
            time.sleep(PAUSE_SECONDS)
        raise (OutcomeUnknown if may_have_acted else Unavailable)(
            f"{actor} has not answered in {self._timeout} s: {problem}")

    def close(self) -> None:
        """Closes the connections that it keeps."""
        with contextlib.suppress(queue.Empty):
            while True:
                self._idle.get_nowait().close()

    def _connect(self, timeout: float) -> http.client.HTTPConnection:
        try:
            connection = self._idle.get_nowait()
        except queue.Empty:
            connection = (
                http.client.HTTPSConnection(self._members[0], context=self._tls)
                if self._tls else http.client.HTTPConnection(self._members[0]))
        connection.timeout = timeout
        if connection.sock is None:
            connection.connect()
        connection.sock.settimeout(timeout)
        return connection


def _post(connection: http.client.HTTPConnection, path: str, body: bytes,
          headers: dict[str, str]) -> tuple[int, dict[str, Any]]:
    try:
        connection.request("POST", path, body, headers)
        response = connection.getresponse()
        return response.status, json.load(response)
    except BaseException:
        connection.close()
        raise
