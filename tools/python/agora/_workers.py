# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Python workers as the runs of one temporary job, for the Executor and Dask.

The client always dials, so it needs no open port. A worker is one task and one
connection: it ends with either, and its owner decides whether to replace it.
"""
from __future__ import annotations

import atexit
import functools
import logging
import os
import pickle
import threading
import time
import uuid
from contextlib import suppress
from typing import Callable

from ._answers import Json
from ._bootstrap import SECRET_BYTES, digest, environment
from ._channel import Channel
from ._client import Client
from ._errors import Error, NotFound, Refused
from ._forward import Forward
from ._handshake import check_worker_keys, connect, has_image, worker_job
from ._sources import find_source, preferred_names

START_ROUNDS_LIMIT = 3
# From the launch on, with the pull of an image.
START_SECONDS = 1800
VERDICT_SECONDS = 30
WARN_AFTER_SECONDS = 10
EXPLAINED_AGENTS_LIMIT = 5


class Worker:
    """One run. Its thread starts it, calls the owner, and finds its end."""

    channel: Channel

    def __init__(self, owner: Workers, work: bytes):
        self.run = self.host = self.reason = ""
        self.was_ready = False
        #: Its task has failed, rather than being lost, preempted or stopped.
        self.crashed = False
        self._owner, self._client, self._work = owner, owner._client, work
        self._round = owner._failed_rounds
        self._forward: Forward | None = None
        self._changed = threading.Event()
        self._is_stopped = self._has_run_ended = False

    def stop(self) -> None:
        """Returns at once; `on_end` follows."""
        self._is_stopped = True
        self._changed.set()
        if self._forward:
            self._forward.cut()

    def _live(self) -> None:
        self.reason = "its connection has ended"
        is_refused = False
        try:
            self._serve()
        except Exception as error:
            # An agent also answers so for a task that has just ended.
            is_refused = (isinstance(error, Refused)
                          and error.status not in (403, 404, 409))
            if not (self._forward and isinstance(error, OSError)):
                self.reason = str(error) or repr(error)
        finally:
            self._end(is_refused)

    def _serve(self) -> None:
        secret = os.urandom(SECRET_BYTES)
        self.run = self._owner._start_run(digest(secret))
        self._forward = self._connect(secret)
        if not self._forward or self._is_stopped:
            return
        self.channel = Channel(self._forward.socket, self._owner._find_source)
        self.channel.send(pickle.dumps((self._owner._preferred, self._work)))
        self.channel.receive()
        self.was_ready = True
        self._owner._note_start()
        self._owner._on_ready(self)
        self.channel.ended.wait()

    def _connect(self, secret: bytes) -> Forward | None:
        run = self._read_run()
        while run["state"] == "WAITING" and not self._is_stopped:
            self._changed.wait()
            run = self._read_run()
        # No event says that the task has arrived at its agent.
        deadline, pause = time.monotonic() + START_SECONDS, 0.01
        while not self._has_run_ended and not self._is_stopped:
            attempt = run["attempts"][-1]
            self.host = attempt["host"]
            if forward := connect(self._client._agent(attempt["agentId"]),
                                  run["frameworkId"], attempt["taskId"],
                                  secret, self._owner._note_environment):
                return forward
            if time.monotonic() > deadline:
                raise Error(f"it has not started within {START_SECONDS} s")
            self._changed.wait(pause)
            pause = min(1.5 * pause, 2)
            run = self._read_run()
        return None

    def _read_run(self) -> Json:
        self._changed.clear()
        run = self._client.run(self.run)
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
                if (self._forward and self._forward.close()
                        and not self._is_stopped):
                    self._await_verdict()
                if self.crashed:
                    for line in self._client.run_logs(self.run, tail=10,
                                                      stream="stderr"):
                        self.reason += "\n  " + line["text"]
        finally:
            self._owner._note_end(self, is_refused)
        with suppress(Error):
            if self._is_stopped and self.was_ready and self._is_left_over():
                # It exits by itself, so that its run counts as a success.
                self._await_verdict()
            if self._is_left_over():
                self._client.kill_run(self.run)
        with self._owner._lock:
            self._owner._active.discard(self)

    def _is_left_over(self) -> bool:
        return not (self._has_run_ended or self._owner.is_closed
                    or not self.run)


class Workers:
    """Deploys the job, and follows its runs in one event stream.

    The callbacks come in each worker's thread, whose name is the job's id.
    `on_ready` may block on the channel; `on_end` comes once for every worker.
    """

    def __init__(self, client: Client, kind: str, definition: Json,
                 on_ready: Callable[[Worker], None],
                 on_end: Callable[[Worker], None], python: str | None = None):
        self.job = f"/python/{kind}-{uuid.uuid4().hex[:10]}"
        #: Why workers cannot start; empty again once one has started.
        self.failure = ""
        self.is_closed = False
        self._client, self._on_ready, self._on_end = client, on_ready, on_end
        check_worker_keys(client, definition)
        self._definition = worker_job(self.job, definition, python)
        self._expects_own_environment = not (python or has_image(definition))
        self._preferred = preferred_names()
        # All workers get the same code, even if the user edits it meanwhile.
        self._sources: dict[str, object] = {}
        self._active: set[Worker] = set()
        self._failed_rounds = 0
        self._lock, self._job_lock = threading.Lock(), threading.Lock()
        self._pid = os.getpid()
        client.deploy_job(self._definition)
        self._events = client.job_events("job_run_changed", "job_removed")
        threading.Thread(target=self._follow, daemon=True).start()
        atexit.register(self.close)

    def start(self, function: Callable[..., object], *args: object) -> Worker:
        """Returns at once. The task runs `function(channel, *args)`."""
        worker = Worker(self, pickle.dumps((function, args)))
        with self._lock:
            self._active.add(worker)
        threading.Thread(target=worker._live, name=self.job,
                         daemon=True).start()
        return worker

    def explain(self) -> str:
        """Says why workers wait, or cannot start."""
        lines = [f"Workers cannot start: {self.failure}"] * bool(self.failure)
        try:
            found = self._client.explain_job(self.job)
        except Error as error:
            return "\n".join([*lines, str(error)])
        # The last reason is always that the job has no schedule.
        lines += [found["summary"], *found["reasons"][:-1]]
        lines += [f"{one['host']}: {'; '.join(one['reasons'])}"
                  for one in found.get("agents", [])[:EXPLAINED_AGENTS_LIMIT]]
        return "\n".join(filter(None, lines))

    def close(self) -> None:
        """Stops all workers, and removes the job."""
        # A forked child inherits the exit handlers.
        if os.getpid() != self._pid:
            return
        with self._job_lock:
            if self.is_closed:
                return
            self.is_closed = True
            self._events.close()
            for worker in self._all():
                worker.stop()
            try:
                with suppress(NotFound):
                    self._client.remove_job(self.job, force=True)
            except Error as error:
                logging.getLogger("agora").warning(
                    "%s is left for its scheduler to remove: %s", self.job,
                    error)
        atexit.unregister(self.close)

    def _all(self) -> list[Worker]:
        with self._lock:
            return list(self._active)

    def _find_source(self, name: str) -> object:
        if not self._sources.get(name):
            self._sources[name] = find_source(name)
        return self._sources[name]

    def _start_run(self, proof: str) -> str:
        start = functools.partial(self._client.start_run, self.job,
                                  {"WORKER_CLIENT": proof})
        with suppress(NotFound):
            return str(start()["id"])
        # The scheduler removes the job of a client that is idle for long.
        with self._job_lock:
            if not self.is_closed:
                self._client.deploy_job(self._definition)
        return str(start()["id"])

    def _note_environment(self, found: str) -> None:
        """Other versions of libraries can give other results."""
        if found != environment() and self._expects_own_environment:
            self._expects_own_environment = False
            logging.getLogger("agora").warning(
                "a worker cannot read this Python environment, so it uses its "
                "machine's libraries, whose versions may differ; choose the "
                "workers' environment with `python` or `image`")

    def _note_start(self) -> None:
        with self._lock:
            self.failure, self._failed_rounds = "", 0

    def _note_end(self, worker: Worker, is_refused: bool) -> None:
        with self._lock:
            if not worker.was_ready and not worker._is_stopped:
                # Workers that one fault ends together count once.
                self._failed_rounds += worker._round == self._failed_rounds
                if is_refused or self._failed_rounds >= START_ROUNDS_LIMIT:
                    self.failure = worker.reason
        self._on_end(worker)

    def _follow(self) -> None:
        while True:
            try:
                event = next(self._events)
            except StopIteration:
                return
            except Error:
                # Each worker that waits then meets the error by itself.
                event = {}
                time.sleep(1)
            if event.get("job", self.job) == self.job:
                for worker in self._all():
                    if event.get("run", worker.run) == worker.run:
                        worker._changed.set()
