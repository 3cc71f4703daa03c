# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Times durable actors in turns with the bare log, and with Restate.

tools/bench-actors runs it. All have three members on loopback, which sync.
"""
import argparse
import collections
import contextlib
import json
import os
import pathlib
import re
import signal
import statistics
import subprocess
import threading
import time
import urllib.request

from agora.actors import Service
from cluster import BIN, eventually
from members import Members

RESTATE = """
cluster-name = "bench"
node-name = "n{number}"
base-dir = "{directory}"
listen-mode = "tcp"
bind-address = "127.0.0.1:{ports[0]}"
advertised-address = "http://127.0.0.1:{ports[0]}"
auto-provision = {provisions}
default-replication = 2
default-num-partitions = {partitions}
default-journal-retention = "0s"
disable-telemetry = true
log-filter = "error"
[metadata-client]
addresses = {peers}
[admin]
bind-address = "127.0.0.1:{ports[1]}"
[ingress]
bind-address = "127.0.0.1:{ports[2]}"
"""
COUNTER = """
const restate = require("@restatedev/restate-sdk");
const counter = restate.object({name: "counter", handlers: {
  Increment: async (context, {padding}) => {
    const value = ((await context.get("state"))?.value ?? 0) + 1;
    context.set("state", {value, padding: "x".repeat(padding)});
    return {value};
  }}});
require("http2")
  .createServer(restate.createEndpointHandler({services: [counter]}))
  .listen(Number(process.argv[1]), "127.0.0.1");
"""
REQUESTS = """
wrk.method, wrk.body = "POST", '{"padding": 250}'
wrk.headers["Content-Type"] = "application/json"
wrk.headers["Authorization"] = "Bearer sesame"
function request()
  return wrk.format(nil, "/counter/" .. math.random(10000) .. "/Increment")
end
function done(all, latency)
  print("result", (all.requests - all.errors.status) / all.duration * 1e6,
        latency:percentile(50), all.errors.status)
end
"""


def start_restate(members, modules, partitions):
    """Returns a node's URL, and the processes: the handlers' last."""
    ports = [[members.reserve() for _ in range(4)] for _ in range(3)]
    peers = json.dumps([f"http://127.0.0.1:{own[0]}" for own in ports])
    commands = []
    for number, own in enumerate(ports):
        file = members.directory / f"restate{number}.toml"
        file.write_text(
            RESTATE.format(number=number,
                           directory=members.directory / "restate", ports=own,
                           provisions=json.dumps(number == 0), peers=peers,
                           partitions=partitions))
        commands.append([
            *modules.glob("@restatedev/*-linux-*/bin/restate-server"),
            "--config-file", file])
    commands.append(["node", "-e", COUNTER, str(ports[0][3])])
    processes = [
        subprocess.Popen(
            words, stdout=subprocess.DEVNULL, env={
                **os.environ, "NODE_PATH": modules, "RESTATE_LOGGING": "ERROR"})
        for words in commands]
    for process in processes:
        members.enter_context(process)
        members.callback(process.kill)

    def post(port, path, body):
        return urllib.request.urlopen(
            urllib.request.Request(f"http://127.0.0.1:{port}{path}",
                                   json.dumps(body).encode(),
                                   {"Content-Type": "application/json"}),
            timeout=20)

    eventually(lambda: post(ports[0][1], "/deployments", {
        "uri": f"http://127.0.0.1:{ports[0][3]}"}))
    for key in range(100):
        eventually(lambda: post(ports[0][2], f"/counter/{key}/Increment", {
            "padding": 1}))
    return f"http://127.0.0.1:{ports[0][2]}", processes


def cpu_seconds(pids):
    stats = (pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")
             [2].split() for pid in pids)
    return sum(int(stat[11]) + int(stat[12]) for stat in stats) / 100


def pids_of(members):
    """The keepers', and then their workers'."""
    keepers = [member.process.pid for member in members.all]
    return keepers + [
        int(child) for pid in keepers
        for file in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
        for child in file.read_text().split()]


def by_http(members, url, pids, in_flight, seconds):
    script = members.directory / "requests.lua"
    script.write_text(REQUESTS)
    before = cpu_seconds(pids)
    rate, median, errors = map(
        float,
        subprocess.check_output([
            "wrk", "-t1", f"-c{in_flight}", f"-d{seconds}s", "--timeout=30s",
            "-s", script, url], text=True).rpartition("result")[2].split())
    assert not errors, f"{errors} requests to {url} have failed"
    return rate, median, (cpu_seconds(pids) - before) / (rate * seconds) * 1e6


def by_handle(url, verb, actors, in_flight, calls):
    return [
        *map(
            float,
            subprocess.check_output([
                BIN / "probe-client", url, verb,
                *map(str, (actors, in_flight, calls))]).split())][:2]


def bare_log(in_flight, seconds):
    figures = json.loads(subprocess.check_output([
        BIN / "agora-load", "log", "--members=3", f"--outstanding={in_flight}",
        "--size=256", f"--seconds={seconds}s"], stderr=subprocess.DEVNULL))
    return figures["entries_per_second"], figures["p50_ms"] * 1000


def compare_rates(options):
    figures = collections.defaultdict(list)
    with Members() as members:
        url = members.found().url()
        # Any member takes calls, and two of three pass them on.
        follower = next(one for one in members.all
                        if one is not members.leader())
        own = f"https://127.0.0.1:{follower.ports[1]}"
        peer, others = (start_restate(members, options.modules,
                                      options.partitions)
                        if options.modules else (None, []))

        def pause_peer(how):
            for process in others:
                process.send_signal(how)

        # Node.js compiles the handlers only under load.
        if peer:
            by_http(members, peer, [], 64, 15)
        for _ in range(options.rounds):
            for in_flight in (1, 256):
                if peer:
                    figures[f"Restate by HTTP, {in_flight}"].append(
                        by_http(members, peer,
                                [server.pid for server in others[:3]],
                                in_flight, options.seconds))
                figures[f"actors by HTTPS, {in_flight}"].append(
                    by_http(members, own, pids_of(members), in_flight,
                            options.seconds))
        # An idle Restate is busy too.
        pause_peer(signal.SIGSTOP)
        for _ in range(options.rounds):
            for in_flight in (1, 256):
                figures[f"the bare log, {in_flight}"].append(
                    bare_log(in_flight, options.seconds))
            for verb, actors, in_flight, calls in (("write", 10_000, 1, 2_000),
                                                   ("read", 10_000, 1, 2_000),
                                                   ("write", 10_000, 256,
                                                    80_000), ("write", 1, 256,
                                                              80_000)):
                figures[f"{verb}s to {actors} by handle, {in_flight}"].append(
                    by_handle(url, verb, actors, in_flight, calls))
    print(
        "what, in flight: calls/s, median and servers' CPU in microseconds"
    )
    for name, rounds in figures.items():
        print(f"{name}:",
              *(round(statistics.median(column)) for column in zip(*rounds)))


def longest_call(service, during):
    """Calls one at a time, until the first call after `during` has ended."""
    times, is_over = [], threading.Event()

    def call():
        while not is_over.is_set():
            began = time.monotonic()
            service.call("counter/pause", "Increment")
            times.append(time.monotonic() - began)

    caller = threading.Thread(target=call)
    caller.start()
    during(lambda: service.call("counter/pause", "Increment"))
    is_over.set()
    caller.join()
    return round(max(times), 2)


def time_faults(members):
    def service_at(member):
        return Service(
            re.sub("http=[^&]*", f"http=127.0.0.1:{member.ports[1]}",
                   members.url()))

    for fault in ("killed", "silent", "stopped") * 3:
        leader = members.leader()
        service = service_at(
            next(one for one in members.all if one is not leader))

        def strike(call):
            with leader.paused(
            ) if fault == "silent" else contextlib.nullcontext():
                if fault != "silent":
                    leader.stop(signal.SIGKILL if fault ==
                                "killed" else signal.SIGTERM)
                call()

        print(f"the leader is {fault}: {longest_call(service, strike)} s")
        if fault != "silent":
            leader.start()
        members.await_ready()


def time_transfers():
    with Members(shards=2) as members:
        service = Service(members.found().url())
        shards = {
            json.loads(members.command("show", f"account/{key}"))["shard"]: key
            for key in "abcdef"}
        service.call(f"account/{shards[0]}", "Deposit", {"amount": 1000})
        times = []
        for sent in range(1, 301):
            began = time.monotonic()
            service.call(f"account/{shards[0]}", "Transfer",
                         {"to": shards[1], "amount": 1})
            while service.call(f"account/{shards[1]}",
                               "GetBalance")["balance"] < sent:
                pass
            times.append(time.monotonic() - began)
        print("a transfer to another shard, until Python reads it there:",
              round(statistics.median(times) * 1e6), "microseconds")


def time_upgrade():
    """Restarts each member in turn, while 256 writes are in flight."""
    with Members() as members:
        members.found()
        client = subprocess.Popen(
            [BIN / "probe-client", members.url(), "write", "10000", "256",
             "600000"], stdout=subprocess.PIPE)
        members.callback(client.kill)
        service = Service(members.url())
        eventually(lambda: service.call("counter/load-0", "Read"))
        for member in members.all:
            member.stop(signal.SIGTERM)
            member.start()
            members.await_ready()
        assert client.poll() is None, "the load has ended too soon"
        figures = client.communicate(timeout=300)[0].split()
        assert client.returncode == 0, "a call has failed"
        snapshots = sum(member.log().count("snapshot begins")
                        for member in members.all)
        print(f"an upgrade at {float(figures[0]):.0f} writes a second:",
              f"{snapshots} snapshots, and the longest call took",
              f"{int(figures[2]) / 1e6:.2f} s")


def measure_footprint(options):
    with Members() as members:
        members.found()
        before = cpu_seconds(pids_of(members))
        time.sleep(10)
        idle = (cpu_seconds(pids_of(members)) - before) / 0.3
        print(f"an idle member: {idle:.1f} % of a core")
        url = members.url()
        by_handle(url, "write", options.stored, 256, options.stored)
        by_handle(url, "write", 10_000, 256, 100_000)
        sizes = [
            int(
                re.search(r"VmHWM:\s*(\d+)",
                          pathlib.Path(f"/proc/{pid}/status").read_text())[1])
            >> 10 for pid in pids_of(members)]
        print(
            f"{options.stored} actors; peak MiB of keepers and workers:",
            *sizes)
        time_faults(members)


def main():
    parser = argparse.ArgumentParser(prog="tools/bench-actors",
                                     description=__doc__)
    parser.add_argument("parts", nargs="*",
                        help="rates, transfers, upgrade or footprint")
    parser.add_argument("--modules", type=pathlib.Path,
                        help="node_modules with Restate's server and SDK")
    parser.add_argument("--partitions", type=int, default=3, help="of Restate")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--stored", type=int, default=1_000_000)
    options = parser.parse_args()
    parts = {
        "rates": lambda: compare_rates(options), "transfers": time_transfers,
        "upgrade": time_upgrade,
        "footprint": lambda: measure_footprint(options)}
    for name in options.parts or parts:
        parts[name]()


if __name__ == "__main__":
    main()
