# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Python workers as the runs of one temporary job, for the Executor and Dask.

The client always dials, so it needs no open port. When a worker ends, its owner
decides whether to replace it.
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
from ._client import Client
from ._errors import Error, NotFound
from ._handshake import check_worker_keys, worker_job
from ._requests import Requests
from ._requirements import with_cache
from ._sources import Sources, own_files
from ._worker import Worker
from ._worker_main import main as worker_main

START_ROUNDS_LIMIT = 3
WARN_AFTER_SECONDS = 10
EXPLAINED_AGENTS_LIMIT = 5
# The keys of a job that can change what the same requirements install.
INSTALL_KEYS = "image", "container", "fetch", "files"


class Workers:
    """Deploys the job, and follows its runs in one event stream.

    The callbacks come in each worker's thread, whose name is the job's id.
    `on_ready` may block on the channel; `on_end` comes once for every worker.
    """

    def __init__(self, client: Client, kind: str, definition: Json,
                 on_ready: Callable[[Worker], None],
                 on_end: Callable[[Worker], None], python: str | None,
                 wait_timeout: float, show_output: bool,
                 requirements: dict[str, bytes] | None):
        self.job = f"/python/{kind}-{uuid.uuid4().hex[:10]}"
        #: Why workers cannot start; empty again once one has started.
        self.failure = ""
        self.is_closed = self._is_offline = False
        self.wait_timeout = wait_timeout
        self._client, self._on_ready, self._on_end = client, on_ready, on_end
        check_worker_keys(client, definition)
        sources = Sources()
        self._requests = Requests(sources, bool(requirements))
        self._settings = {
            "modules": (sources.names, sources.first_files),
            "wait_timeout": wait_timeout, "show_output": show_output,
            "requirements": requirements and (
                requirements, repr([*map(definition.get, INSTALL_KEYS)]))}
        if requirements:
            definition = with_cache(client, definition)
        self._definition = worker_job(self.job, definition, python)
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

    def _start_message(self, work: bytes) -> bytes:
        return pickle.dumps((own_files(), pickle.dumps(worker_main),
                             {**self._settings, "work": work}))

    def _start_run(self, proof: str, key: str) -> str:
        start = functools.partial(self._client.start_run, self.job,
                                  {"WORKER_CLIENT": proof})
        with suppress(NotFound):
            return str(start(key=key)["id"])
        # The scheduler removes the job of a client that is idle for long.
        with self._job_lock:
            if not self.is_closed:
                self._client.deploy_job(self._definition)
        return str(start(key=key)["id"])

    def _note_outage(self, error: Error | None) -> None:
        with self._lock:
            was_offline, self._is_offline = self._is_offline, bool(error)
        if error and not was_offline:
            logging.getLogger("agora").warning(
                "the cluster is out of reach, so work waits for up to %g s: %s",
                self.wait_timeout, error)

    def _note_start(self) -> None:
        with self._lock:
            self.failure, self._failed_rounds = "", 0

    def _note_end(self, worker: Worker, is_refused: bool) -> None:
        with self._lock:
            # An outage says nothing about whether workers can start.
            if not (worker.was_ready or worker._is_stopped
                    or worker.was_offline and not worker.has_timed_out):
                # Workers that one fault ends together count once.
                self._failed_rounds += worker._round == self._failed_rounds
                if (is_refused or worker.has_timed_out
                        or self._failed_rounds >= START_ROUNDS_LIMIT):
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
