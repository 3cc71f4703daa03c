# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A scheduler's server-sent events, through failovers."""
from __future__ import annotations

import json
import socket
from collections.abc import Generator
from contextlib import closing, suppress
from http.client import HTTPException, HTTPResponse

from ._answers import Json, check
from ._endpoint import cut
from ._transport import Transport


class EventStream:
    """An iterator of events, which is subscribed once it is constructed.

    Each connection begins with {"eventType": "connected"}. Events before that
    one may be missing, so a reader that tracks state reads it again then.
    After Unavailable, iterating again makes a new attempt.
    """

    def __init__(self, transport: Transport, path: str) -> None:
        self._transport, self._path = transport, path
        self._last_id = ""
        self._is_closed = False
        self._socket: socket.socket | None = None
        self._events: Generator[tuple[str, Json], None, None]
        transport.retry(self._connect)

    def __enter__(self) -> EventStream:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> EventStream:
        return self

    def __next__(self) -> Json:
        while not self._is_closed:
            for event_id, event in self._events:
                self._last_id = event_id or self._last_id
                return event
            self._transport.nodes.forget()
            self._transport.retry(self._connect)
        self._events.close()
        raise StopIteration

    def close(self) -> None:
        """Ends the iteration, also if another thread waits in it."""
        self._is_closed = True
        if self._socket:
            cut(self._socket)

    def _connect(self) -> None:
        if self._is_closed:
            return
        server = self._transport.nodes.server()
        headers = {"Accept": "text/event-stream", **server.headers}
        if self._last_id:
            headers["Last-Event-ID"] = self._last_id
        connection = server.connect()
        # The descriptor stays open until the response is closed too.
        with closing(connection.sock) as self._socket:
            connection.request("GET", self._path, headers=headers)
            response = connection.getresponse()
            check(response)
        self._events = _read(response)


def _read(response: HTTPResponse) -> Generator[tuple[str, Json], None, None]:
    """Each event with its id, until the connection ends."""
    with response, suppress(OSError, HTTPException):
        yield "", {"eventType": "connected"}
        fields: dict[bytes, bytes] = {}
        for line in response:
            name, _, value = line.strip().partition(b":")
            if name:
                fields[name] = value.strip()
            elif data := fields.pop(b"data", None):
                yield fields.get(b"id", b"").decode(), json.loads(data)
