# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The client's side of `_bootstrap.py`: a worker's job, and the way in."""
from __future__ import annotations

import json
import shlex
import socket
import sys
from contextlib import closing
from pathlib import Path
from typing import Any, NamedTuple

from ._answers import Json, check
from ._bootstrap import (ANNOUNCEMENT, SECRET_BYTES, digest, python_version,
                         read_exactly)
from ._client import Client
from ._endpoint import ANSWER_SECONDS, Endpoint
from ._errors import Error, Refused
from ._forward import Forward

# What users bring along from the standard executors and from Dask's clusters.
OTHER_NAMES = {
    "n_workers": "the first argument", "cores": "cpus",
    "threads_per_worker": "cpus", "memory": "mem", "memory_limit": "mem",
    "initializer": "a function with functools.cache, in a module of yours"}
COMMAND = """for python in {0}; do
  [ -x "$(command -v "$python")" ] && exec "$python" -uc "$WORKER_BOOTSTRAP"
done
echo the task finds no Python: it has tried {0} >&2; exit 127"""
HERE = Path(__file__).parent


def check_worker_keys(client: Client, keys: Json) -> None:
    taken = client.request("GET", "/agora/job-keys")["workers"]
    for key in keys:
        if key in OTHER_NAMES:
            raise TypeError(f"workers take no {key!r}; use {OTHER_NAMES[key]}")
        if key not in taken:
            raise TypeError(f"workers take no {key!r}; the keys of their job "
                            f"are {', '.join(taken)}")


def has_image(keys: Json) -> bool:
    return (keys.get("image") is not None
            or "docker" in (keys.get("container") or {}))


def with_default_network(keys: Json, network: str) -> Json:
    """Keeps an image from the host's loopback, unless `keys` ask for that."""
    keys = {key: value for key, value in keys.items() if value is not None}
    docker = keys.get("container", {}).get("docker") or {}
    has_chosen = docker.get("network") or any(
        map(keys.get, ("network", "networks", "portDefinitions")))
    if has_chosen or not has_image(keys):
        return keys
    return {**keys, "network": network}


def worker_job(job: str, keys: Json, python: str | None) -> Json:
    keys = with_default_network(keys, "bridge")
    pythons = ["python%d.%d" % sys.version_info[:2], "python3"]
    if not has_image(keys):
        # Agents that share the client's environment then have its packages.
        pythons.insert(0, sys.executable)
    definition = {
        "description": f"Workers of a Python client on {socket.gethostname()}",
        **keys, "id": job, "overlap": "allow", "removeAfter": "10m",
        # Only the client knows whether a lost worker is still needed.
        "atMostOnce": True, "parameters": {"WORKER_CLIENT": ""},
        "cmd": COMMAND.format(shlex.join([str(python)] if python else pythons)),
        "env": {**keys.get("env", {}),
                "WORKER_BOOTSTRAP": (HERE / "_bootstrap.py").read_text()}}
    # In a network of its own, the agent reaches any port of the task.
    if keys.get("network", "host") == "host" and all(
            one.get("mode") == "host" for one in keys.get("networks", [])):
        definition["portDefinitions"] = [*keys.get("portDefinitions", []),
                                         {"name": "agora"}]
    return definition


def ask(agent: Endpoint, path: str, body: Json | None = None) -> Any:
    try:
        with closing(agent.connect()) as connection:
            connection.request(
                "POST" if body else "GET", path,
                json.dumps(body) if body else None,
                {**agent.headers, "Content-Type": "application/json"})
            with connection.getresponse() as response:
                check(response)
                return json.load(response)
    except OSError as error:
        raise ConnectionError("cannot reach the agent at %s:%d: %s"
                              % (*agent.address, error)) from None


class Port(NamedTuple):
    """Where a worker listens, and the hash of its secret."""

    container: str
    number: int
    proof: str


def find_port(agent: Endpoint, framework: str, task: str) -> Port | None:
    """None if the task does not listen yet."""
    lines = ask(agent, "/agora/logs", {
        "tasks": [{"framework_id": framework, "task_id": task}],
        "grep": f"^{ANNOUNCEMENT}", "wait": 2})["tasks"][0].get("lines")
    if not lines:
        return None
    port, version, proof = lines[0]["text"].split()[-3:]
    if version != python_version():
        raise Refused(
            f"the worker's Python is {version}, but the client's is "
            f"{python_version()}, and pickled functions need the same "
            "version; choose another `python` or `image`")
    containers = [one["container_id"] for one in ask(agent, "/containers")
                  if one["executor_id"] == task
                  and one["framework_id"] == framework]
    return Port(containers[0], int(port), proof) if containers else None


def connect(agent: Endpoint, port: Port, secret: bytes,
            start: bytes = b"") -> Forward:
    """Proves each side to the other. A worker gets `start` only once."""
    forward = Forward(agent, port.container, port.number)
    try:
        peer = forward.socket
        peer.settimeout(ANSWER_SECONDS)
        peer.sendall(secret)
        if digest(bytes(read_exactly(peer, SECRET_BYTES))) != port.proof:
            raise Error("another program listens on the worker's port "
                        f"{port.number}")
        if start:
            peer.settimeout(None)
            peer.sendall(len(start).to_bytes(4, "big") + start)
    except BaseException:
        forward.close()
        raise
    return forward
