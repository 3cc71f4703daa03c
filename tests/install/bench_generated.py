# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures the project of `agora framework new`: see docs/performance.md."""
import argparse
import asyncio
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from cluster import BIN, Cluster, eventually
from queue_process import get, put, running, scheduler


def build(directory):
    for command in ([BIN / "agora", "framework", "new", "my-queue"],
                    ["cmake", "-S", "my-queue", "-B", "build",
                     f"-DCMAKE_PREFIX_PATH={BIN.parent}"],
                    ["cmake", "--build", "build"]):
        subprocess.run(command, cwd=directory, stdout=sys.stderr, check=True)
    return pathlib.Path(directory, "build/bin/my-queue")


async def submit(address, items, clients):
    """Each client waits for an answer before it sends its next item."""
    body = '{"command": "true", "cpus": 1}'

    async def client(first):
        reader, writer = await asyncio.open_connection(*address.split(":"))
        for item in range(first, items, clients):
            writer.write(f"PUT /items/{item} HTTP/1.1\r\nHost: {address}\r\n"
                         f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
            head = await reader.readuntil(b"\r\n\r\n")
            assert head.startswith(b"HTTP/1.1 201"), head
            await reader.readexactly(
                int(head.split(b"Content-Length:")[1].split()[0]))
        writer.close()
    await asyncio.gather(*map(client, range(clients)))


def order(emulator, number, **what):
    print(json.dumps({"id": number, **what}), file=emulator.stdin, flush=True)
    for report in map(json.loads, emulator.stdout):
        assert "error" not in report, report
        if int(report.get("done", 0)) == number:
            return report


def cpu_seconds(process):
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def measure(options, enter):
    """Yields names and figures. `enter` keeps a context until the end."""
    start = time.monotonic()
    program = options.program or build(enter(tempfile.TemporaryDirectory()))
    if not options.program:
        yield "build_seconds", time.monotonic() - start
    cluster = enter(Cluster(masters=options.masters, agents=0, secure=False))
    emulator = enter(running(
        cluster, BIN / "agora-load", "emulate", "--work-dir",
        cluster.directory, stdin=subprocess.PIPE,
        stdout=subprocess.PIPE, text=True))
    order(emulator, 1, start_agents={"count": options.agents})
    eventually(lambda: cluster.metric("master/slaves_active") == options.agents)
    active = enter(scheduler(cluster, program))

    start = time.monotonic()
    asyncio.run(submit(active.address, options.items, options.clients))
    yield "acknowledged_per_second", options.items / (time.monotonic() - start)
    while get(active.address)["done"] < options.items:
        assert time.monotonic() < start + 600, get(active.address)
        time.sleep(0.2)  # Counting takes the scheduler's time.
    yield "done_per_second", options.items / (time.monotonic() - start)
    assert int(order(emulator, 2, tally={})["tasks_started"]) == options.items
    for name, process in (("scheduler", active), ("agents", emulator),
                          ("leader", cluster.process(cluster.leader()))):
        yield f"{name}_cpu_us", cpu_seconds(process) * 1e6 / options.items

    for name in ("takeover_1", "takeover_2", "takeover_3"):
        standby = enter(scheduler(cluster, program))
        start = time.monotonic()
        active.kill()
        active.wait()
        eventually(lambda: put(standby.address, name, command="true") < 300)
        yield f"{name}_seconds", time.monotonic() - start
        active = standby


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", help="a scheduler that is built already")
    for flag, default in (("--items", 20000), ("--clients", 128),
                          ("--agents", 100), ("--masters", 1)):
        parser.add_argument(flag, type=int, default=default)
    with contextlib.ExitStack() as stack:
        figures = measure(parser.parse_args(), stack.enter_context)
        print(json.dumps({name: round(value, 2) for name, value in figures}))
