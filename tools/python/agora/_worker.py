# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The client's side of one worker: its run, and the link to its task."""
from __future__ import annotations

import os
import socket
import threading
import time
import uuid
from contextlib import closing, suppress
from http.client import HTTPException
from typing import Callable, Protocol, TypeVar

from ._answers import Json
from ._bootstrap import SECRET_BYTES, digest
from ._channel import Channel
from ._client import Client
from ._errors import Error, Refused, Unavailable
from ._forward import Forward
from ._handshake import Port, connect, find_port
from ._link import Link
from ._requests import Requests

# From the launch on, with the pull of an image.
START_SECONDS = 1800
VERDICT_SECONDS = 30
# While the masters answer. Then the fault is the agent's, not the client's.
REATTACH_SECONDS = 20
# A request that takes longer has waited through an outage.
SLOW_ANSWER_SECONDS = 5

T = TypeVar("T")


class Owner(Protocol):
    """What a worker needs of the `Workers` that have started it."""

    is_closed: bool
    wait_timeout: float
    _active: set[Worker]
    _client: Client
    _failed_rounds: int
    _lock: threading.Lock
    _on_ready: Callable[[Worker], None]
    _requests: Requests

    def _start_run(self, proof: str, key: str) -> str: ...
    def _start_message(self, work: bytes) -> bytes: ...
    def _note_outage(self, error: Error | None) -> None: ...
    def _note_start(self) -> None: ...
    def _note_end(self, worker: Worker, is_refused: bool) -> None: ...


class Worker:
    """Its thread starts the run, calls the owner, and finds the run's end.

    A second thread carries the link, and connects again when that breaks.
    """

    channel: Channel

    def __init__(self, owner: Owner, work: bytes):
        self.run = self.host = self.reason = ""
        self.was_ready = self.is_attached = False
        #: Its task has failed, rather than being lost, preempted or stopped.
        self.crashed = False
        #: The cluster was out of reach: at some time; for all of wait_timeout.
        self.was_offline = self.has_timed_out = False
        self._owner, self._client, self._work = owner, owner._client, work
        self._round = owner._failed_rounds
        self._secret = os.urandom(SECRET_BYTES)
        self._link: Link | None = None
        self._changed = threading.Event()
        self._is_stopped = self._has_run_ended = self._has_link_ended = False

    def stop(self) -> None:
        """Returns at once; `on_end` follows."""
        self._is_stopped = True
        self._changed.set()
        if self._link:
            self._link.end()

    def _live(self) -> None:
        self.reason = "its connection has ended"
        is_refused = False
        try:
            key = uuid.uuid4().hex
            self.run = self._outlast(
                lambda: self._owner._start_run(digest(self._secret), key))
            if found := self._connect():
                self._serve(*found)
        except Exception as error:
            # An agent also has these statuses for a task that has just ended.
            is_refused = isinstance(error, Refused) and (
                error.status not in (403, 404, 409)
                or error.fine_code == "unsupported_release")
            self.reason = str(error) or repr(error)
        finally:
            self._end(is_refused)

    def _serve(self, forward: Forward, agent: str, port: Port) -> None:
        ours, inner = socket.socketpair()
        # The program may have called socket.setdefaulttimeout().
        ours.settimeout(None)
        self._link = link = Link(inner)
        self.channel = Channel(ours, self._owner._requests.handle)
        carrier = threading.Thread(target=self._carry, daemon=True,
                                   args=(link, inner, forward, agent, port))
        carrier.start()
        try:
            with suppress(OSError):
                if self._is_stopped:
                    return
                if failure := self.channel.receive():
                    raise Refused(failure.decode())
                self.was_ready = True
                self._owner._note_start()
                self._owner._on_ready(self)
                self.channel.ended.wait()
        finally:
            link.end()
            carrier.join()
            self.channel.ended.wait()
            ours.close()
            inner.close()

    def _carry(self, link: Link, inner: socket.socket, forward: Forward | None,
               agent: str, port: Port) -> None:
        try:
            while forward:
                self.is_attached = True
                with suppress(OSError), closing(forward):
                    rest = link.carry(forward.socket)
                    self._has_link_ended = True
                    inner.setblocking(True)
                    inner.sendall(rest)
                    # Without the reply to its end, it would wait for us.
                    forward.flush()
                self.is_attached = False
                forward = self._reattach(agent, port)
        except Error as error:
            self.reason = str(error)
        finally:
            link.end()

    def _connect(self) -> tuple[Forward, str, Port] | None:
        run = self._read_run()
        while run["state"] == "WAITING" and not self._is_stopped:
            self._changed.wait()
            run = self._read_run()
        # No event says that the task has arrived at its agent.
        deadline, pause = time.monotonic() + START_SECONDS, 0.01
        while not self._has_run_ended and not self._is_stopped:
            attempt = run["attempts"][-1]
            self.host = attempt["host"]
            agent = self._client._agent(attempt["agentId"])
            if port := find_port(agent, run["frameworkId"], attempt["taskId"]):
                start = self._owner._start_message(self._work)
                return (connect(agent, port, self._secret, start),
                        attempt["agentId"], port)
            if time.monotonic() > deadline:
                raise Error(f"it has not started within {START_SECONDS} s")
            self._changed.wait(pause)
            pause = min(1.5 * pause, 2)
            run = self._read_run()
        return None

    def _reattach(self, agent: str, port: Port) -> Forward | None:
        began = online_since = time.monotonic()
        while not (self._has_link_ended or self._has_run_ended
                   or self._is_stopped):
            with suppress(Error, OSError, HTTPException):
                return connect(self._client._transport.nodes.agent(agent), port,
                               self._secret)
            asked_at = time.monotonic()
            self._read_run()
            now = time.monotonic()
            if (now - asked_at > SLOW_ANSWER_SECONDS
                    and asked_at - began < self._owner.wait_timeout):
                online_since = now
            if now - online_since > REATTACH_SECONDS:
                break
            if not self._has_run_ended:
                self._changed.wait(0.5)
        return None

    def _outlast(self, request: Callable[[], T]) -> T:
        """Repeats a request through an outage of up to `wait_timeout`."""
        deadline = time.monotonic() + self._owner.wait_timeout
        while True:
            try:
                answer = request()
                self._owner._note_outage(None)
                return answer
            except Unavailable as error:
                self.was_offline = True
                self.has_timed_out |= time.monotonic() > deadline
                if self.has_timed_out or self._owner.is_closed:
                    raise
                self._owner._note_outage(error)
            time.sleep(1)

    def _read_run(self) -> Json:
        self._changed.clear()
        run = self._outlast(lambda: self._client.run(self.run))
        if "endedAt" in run:
            self._has_run_ended = True
            last = (run.get("attempts") or [{}])[-1]
            self.crashed = (last.get("state") == "TASK_FAILED"
                            and run.get("cause") == "TASK_FAILED")
            self.reason = last.get("message") or run.get("reason", self.reason)
        return run

    def _await_verdict(self) -> None:
        deadline = time.monotonic() + VERDICT_SECONDS
        while ("endedAt" not in self._read_run()
               and not self._owner.is_closed
               and self._changed.wait(deadline - time.monotonic())):
            pass

    def _end(self, is_refused: bool) -> None:
        try:
            with suppress(Error):
                if self._has_link_ended and not (self._is_stopped
                                                 or is_refused):
                    self._await_verdict()
                if self.crashed:
                    if tail := "".join(
                            "\n  " + line["text"] for line in
                            self._client.run_logs(self.run, tail=10,
                                                  stream="stderr")):
                        self.reason += "\nThe worker's last output:" + tail
        finally:
            self._owner._note_end(self, is_refused)
        with suppress(Error):
            if self._is_stopped and self.was_ready and self._is_left_over():
                # It exits by itself, so that its run counts as a success.
                self._await_verdict()
            if self._is_left_over():
                self._outlast(lambda: self._client.kill_run(self.run))
        with self._owner._lock:
            self._owner._active.discard(self)

    def _is_left_over(self) -> bool:
        return not (self._has_run_ended or self._owner.is_closed
                    or not self.run)
