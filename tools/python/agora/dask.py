# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Dask's base classes are annotated only in part.
# mypy: allow-untyped-calls
"""A Dask cluster whose workers are Agora's tasks: docs/running/dask.md."""
from __future__ import annotations

import asyncio
import atexit
import inspect
import itertools
import logging
import math
import time
from contextlib import ExitStack
from typing import Any, Iterable

try:
    import distributed
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(
        f"agora.dask needs this package's extra [dask]: {error}") from None
import cloudpickle
import dask.config
from dask.utils import parse_bytes, parse_timedelta
from distributed.core import Status, rpc
from distributed.deploy.cluster import Cluster as DaskCluster
from distributed.utils import silence_logging_cmgr
from tornado.ioloop import PeriodicCallback

from . import _dask_worker
from ._answers import Json
from ._client import Client
from ._dask_comm import PREFIX, Tunnel, tunnels
from ._errors import Error, Refused
from ._handshake import with_default_network
from ._requirements import Requirements, read_requirements
from ._worker import Worker
from ._workers import START_ROUNDS_LIMIT, WARN_AFTER_SECONDS, Workers

__all__ = ["Cluster"]

WORKERS_LIMIT = 1000
DEFAULT_MAXIMUM = 64
FAILURE_PAUSE_SECONDS = 30

_log = logging.getLogger("agora")


def _check_count(name: str, count: object) -> None:
    if not isinstance(count, int) or not 0 <= count <= WORKERS_LIMIT:
        raise ValueError(f"{name} must be an integer from 0 to {WORKERS_LIMIT}")


def _job_keys(client: Client, keys: Json) -> Json:
    """Adds a way to other workers, and the variables of Dask's nanny."""
    keys = with_default_network(keys, "cluster")
    if keys.get("network") == "cluster" and not client.api(
            "GET", "network", name="/python").get("settings"):
        raise Refused("these workers reach each other on the cluster network, "
                      "which is off: run `agora network enable`, or pass "
                      "network='host' to share the agents' own network")
    modes = {one.get("mode", "container") for one in keys.get("networks", [])}
    modes.add(keys.get("network", "host"))
    if modes & {"bridge", "container/bridge"}:
        raise ValueError("Dask's workers cannot reach each other on the bridge;"
                         " use the network 'host' or 'cluster'")
    if modes == {"host"}:
        keys = {**keys, "portDefinitions": [*keys.get("portDefinitions", []),
                                            {"name": "dask"}]}
    env = {name: str(value) for name, value in dask.config.get(
        "distributed.nanny.pre-spawn-environ").items() if value is not None}
    # A shuffle needs a text to have the same hash in all workers.
    return {**keys,
            "env": {"PYTHONHASHSEED": "6640", **env, **keys.get("env", {})}}


class _Scheduler(distributed.Scheduler):
    def start_http_server(self, routes: Any, dashboard_address: Any,
                          *arguments: Any, **options: Any) -> None:
        """Only on request, because it admits this machine's other users."""
        if dashboard_address:
            super().start_http_server(routes, dashboard_address, *arguments,
                                      **options)


class Cluster(DaskCluster):
    """Dask's scheduler in this process, and `workers` tasks that work for it.

    The options go to Dask's Worker and Scheduler. `python`, `requirements`,
    `show_output` and `wait_timeout` are as for the Executor. Other keywords,
    such as `image`, are keys of the workers' job.
    The state belongs to the thread of the cluster's event loop.
    """

    def __init__(self, workers: int = 1, *, cpus: float = 1,
                 mem: float | str = "1GiB", python: str | None = None,
                 dashboard_address: str | None = None,
                 worker_options: Json | None = None,
                 scheduler_options: Json | None = None,
                 silence_logs: int = logging.WARNING,
                 client: Client | None = None,
                 requirements: Requirements | None = None,
                 show_output: bool = False, wait_timeout: float = 3600,
                 **definition: Any):
        _check_count("workers", workers)
        if not isinstance(wait_timeout, (int, float)) or not wait_timeout > 0:
            raise ValueError(
                "wait_timeout must be a positive number of seconds")
        files = None if requirements is None else read_requirements(
            requirements, {one.__name__: one.__version__
                           for one in (dask, distributed)})
        client = client or Client()
        self.security = distributed.Security.temporary()
        #: Those that wait, start or work, by their names in Dask.
        self.workers: dict[str, Worker] = {}
        self.scheduler: Any = None
        self._names = map(str, itertools.count())
        self._joined: set[Worker] = set()
        self._target = self._false_starts = self._starved_seconds = 0
        self._paused_until, self._failure = 0.0, ""
        self._tasks = Workers(
            client, "dask",
            _job_keys(client, {"cpus": cpus, "mem": mem, **definition}),
            self._serve, lambda one: self._soon(self._note_end, one), python,
            wait_timeout, show_output, files)
        #: The id of the workers' job.
        self.job = self._tasks.job
        super().__init__(name=self.job)
        self._loop_runner.start()
        atexit.register(self.close)
        self._silence = ExitStack()
        try:
            self._silence.enter_context(silence_logging_cmgr(silence_logs))
            # The stored definition has numbers in place of units.
            stored = client.job(self.job)["definition"]
            self._size = {"nthreads": max(1, int(stored.get("cpus", 1))),
                          "memory_limit": int(stored.get("mem", 128) * 2**20)}
            options = {**self._size, **(worker_options or {})}
            if show_output:
                options.setdefault("silence_logs", silence_logs)
            self._size["nthreads"] = options["nthreads"] or 1
            self._settings = cloudpickle.dumps(
                (dask.config.config, {**options, "security": self.security}))
            self.sync(self._start_scheduler, dict(
                scheduler_options or {}, dashboard_address=dashboard_address))
            self.scale(workers)
        except BaseException:
            self.close()
            raise

    def scale(self, n: int) -> None:
        """Returns at once. Surplus workers first hand over their results."""
        _check_count("the number of workers", n)
        if self.status != Status.running:
            raise Error(self._failure or "the cluster is closed")
        self._soon(self._scale, n)

    def adapt(self, *arguments: Any, minimum: int = 0,
              maximum: int | None = None, **options: Any) -> Any:
        """Follows the load. The options are those of Dask's LocalCluster."""
        _check_count("minimum", minimum)
        caps = [] if maximum is None else [maximum]
        for unit, size in (("cores", self._size["nthreads"]),
                           ("memory", self._size["memory_limit"])):
            if (least := options.pop(f"minimum_{unit}", None)) is not None:
                minimum = max(minimum, math.ceil(parse_bytes(least) / size))
            if (most := options.pop(f"maximum_{unit}", None)) is not None:
                caps.append(min(parse_bytes(most) // size, WORKERS_LIMIT))
                if parse_bytes(most) and not caps[-1]:
                    raise ValueError(f"maximum_{unit} is below one worker's")
        # Dask passes the others on, and then fails at each scaling down.
        if "Adaptive" not in options and not arguments:
            for name in options.keys() - {
                    name for taker in (distributed.Adaptive,
                                       self.scheduler.workers_to_close)
                    for name in inspect.signature(taker).parameters}:
                raise TypeError(f"adapt() takes no {name!r}")
        maximum = min(caps, default=max(minimum, DEFAULT_MAXIMUM))
        _check_count("maximum", maximum)
        if minimum > maximum:
            raise ValueError("minimum must not be above maximum")
        return super().adapt(*arguments, minimum=minimum, maximum=maximum,
                             **options)

    async def scale_down(self, names: Iterable[str]) -> None:
        """Retires these workers. Dask's Adaptive calls it."""
        leaving = {name: self.workers.pop(name) for name in names
                   if name in self.workers}
        self._target = len(self.workers)
        try:
            await self.scheduler.retire_workers(names=list(leaving))
        finally:
            for worker in leaving.values():
                worker.stop()

    def explain(self) -> str:
        """Says why workers wait, or cannot start."""
        return self._failure or self._tasks.explain()

    def close(self, timeout: float | None = None) -> Any:
        """Stops the scheduler and the workers, and removes their job."""
        closing = super().close(timeout)
        if not self.asynchronous:
            self._loop_runner.stop()
            atexit.unregister(self.close)
        return closing

    def __exit__(self, kind: object, error: object, trace: object) -> None:
        self.close()
        if error and self._failure and not isinstance(error, Error):
            # Dask's own error says only that the scheduler is gone.
            raise Error(self._failure)

    def _soon(self, *call: Any) -> None:
        self.scheduler.loop.add_callback(*call)

    async def _start_scheduler(self, options: Json) -> None:
        self.scheduler = _Scheduler(host="127.0.0.1", port=0, protocol=PREFIX,
                                    security=self.security, **options)
        await self.scheduler
        self.scheduler_comm = rpc(
            self.scheduler.address,
            connection_args=self.security.get_connection_args("client"))
        self.periodic_callbacks["starved"] = PeriodicCallback(
            self._warn_without_workers, 1000)
        self.periodic_callbacks["detached"] = PeriodicCallback(
            self._keep_detached_workers, 1000)
        await self._start()
        self._soon(self._close_with_scheduler)

    async def _warn_without_workers(self) -> None:
        """Dask itself waits in silence, even for workers that never fit."""
        is_starved = self.workers and not self.scheduler.workers
        self._starved_seconds = self._starved_seconds + 1 if is_starved else 0
        if self._starved_seconds == WARN_AFTER_SECONDS:
            _log.warning("Dask has no worker yet: %s",
                         await asyncio.to_thread(self.explain))

    def _keep_detached_workers(self) -> None:
        """Or Dask would drop them after `worker-ttl`, with their results."""
        for one in self.scheduler.workers.values():
            worker = self.workers.get(one.name)
            if worker and not worker.is_attached:
                one.last_seen = time.time()

    async def _close_with_scheduler(self) -> None:
        """The scheduler closes by itself at its `idle_timeout`."""
        await self.scheduler.finished()
        await self._close()

    async def _close(self) -> None:
        await super()._close()
        if self.scheduler:
            await self.scheduler.close()
        self._tasks.close()
        self._silence.close()
        for tunnel in list(tunnels.values()):
            if tunnel.local == self.scheduler_address:
                del tunnels[tunnel.peer]

    async def _wait_for_workers(self, n_workers: int = 0,
                                timeout: Any = None) -> None:
        deadline = time.monotonic() + (parse_timedelta(timeout) or float("inf"))
        while (count := len(self.scheduler.running)) < n_workers:
            if self.status != Status.running:
                raise Error(self._failure or "the cluster is closed")
            if time.monotonic() > deadline:
                raise TimeoutError(f"{count} of {n_workers} workers run. "
                                   + await asyncio.to_thread(self.explain))
            await asyncio.sleep(0.05)

    async def _scale(self, count: int) -> None:
        self._target = count
        if count < len(self.workers):
            load = {one.name: (len(one.processing), one.nbytes)
                    for one in self.scheduler.workers.values()}
            names = sorted(self.workers, key=lambda name: load.get(name, ()))
            await self.scale_down(names[:len(names) - count])
        self._fill()

    def _fill(self) -> None:
        while (len(self.workers) < self._target
               and self.status == self.scheduler.status == Status.running
               and time.monotonic() >= self._paused_until):
            name = next(self._names)
            self.workers[name] = self._tasks.start(
                _dask_worker.run, self.scheduler_address, name, self._settings)

    def _serve(self, worker: Worker) -> None:
        Tunnel(worker.channel, self.scheduler, self.scheduler_address,
               worker.channel.receive().decode()).serve()

    def _update_worker_status(self, op: str, msg: Any) -> None:
        super()._update_worker_status(op, msg)
        if op == "add":
            self._false_starts = 0
            self._joined.update(self.workers[name] for name in self.observed
                                if name in self.workers)

    async def _note_end(self, worker: Worker) -> None:
        has_joined = worker in self._joined
        self._joined.discard(worker)
        if worker not in self.workers.values() or self.status != Status.running:
            return
        self.workers = {name: one for name, one in self.workers.items()
                        if one is not worker}
        if worker.crashed or not has_joined:
            _log.warning("the Dask worker %s has ended: %s", worker.run,
                         worker.reason)
        self._false_starts += (worker.crashed and worker.was_ready
                               and not has_joined and not worker.was_offline)
        if not has_joined and (self._tasks.failure
                               or self._false_starts >= START_ROUNDS_LIMIT):
            if not self.workers:
                # Dask would let its computations wait for ever.
                self._failure = f"Dask's workers cannot start: {worker.reason}"
                _log.error("%s", self._failure)
                return await self._close()
            self._paused_until = time.monotonic() + FAILURE_PAUSE_SECONDS
            await asyncio.sleep(FAILURE_PAUSE_SECONDS + 1)
        # Adaptive replaces the worker itself, unless it has just retired it.
        if not (self._adaptive and self._adaptive.periodic_callback):
            self._fill()
