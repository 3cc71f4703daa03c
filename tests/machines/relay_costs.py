# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What the one port costs, against a client that reaches each node itself."""
import http.client
import ssl
import statistics
import subprocess
import time

import internet
from remote_laptop import NAME, URL

STREAM_MIB = 500


def medians(attempts, rounds):
    """They take turns, so that a busy moment costs each the same."""
    times = {name: [] for name in attempts}
    for _ in range(rounds):
        for name, attempt in attempts.items():
            began = time.perf_counter()
            attempt()
            times[name].append(time.perf_counter() - began)
    return {name: statistics.median(one) for name, one in times.items()}


def describe(figures, unit):
    return ", ".join(f"{name} {one:.1f}"
                     for name, one in figures.items()) + unit


def measure_requests(cluster):
    private = ssl.create_default_context(cafile=cluster.directory / "ca.pem")
    public = internet.browser_trust(cluster)
    public.check_hostname = False
    token = (cluster.directory / "admin.token").read_text().strip()
    leader = cluster.leader()
    standby = next(host for host in cluster.masters if host is not leader)

    def asking(host, port, path):
        link = http.client.HTTPSConnection(
            NAME if port == 443 else host.address, port,
            context=public if port == 443 else private)
        connect = link._create_connection
        link._create_connection = lambda _, *more: connect(
            (host.address, port), *more)

        def ask():
            link.request("GET", path, None,
                         {"Authorization": f"Bearer {token}"})
            answer = link.getresponse()
            assert answer.read() and answer.status == 200
        return ask

    for what, path, direct in (
            ("a master", "/agora/v1/status",
             asking(leader, 5050, "/agora/v1/status")),
            ("a scheduler", "/services/v2/apps",
             asking(cluster.active_scheduler(), 8080, "/v2/apps"))):
        found = medians({"directly": direct,
                         "a standby's 5050": asking(standby, 5050, path),
                         "its 443": asking(standby, 443, path)}, 200)
        cluster.notes.append(f"a request to {what}: " + describe(
            {name: 1000 * one for name, one in found.items()}, " ms"))


def measure_relay(cluster, laptop):
    measure_requests(cluster)
    credentials = [f"--ca-file={cluster.directory}/ca.pem",
                   f"--token-file={cluster.directory}/admin.token"]

    def ways(*words):
        def running(start, *master):
            def run():
                assert start([cluster.programs / "agora", *credentials,
                              "--master", *master, *words]).wait() == 0
            return run

        def inside(command):
            return subprocess.Popen(command, env={}, stdout=subprocess.DEVNULL)

        return {
            "directly": running(inside, cluster.master_list),
            "5050": running(inside,
                            f"https://{cluster.masters[2].address}:5050"),
            "443": running(lambda command: laptop.start(
                *map(str, command), stdout=subprocess.DEVNULL), URL)}

    cluster.notes.append("`agora app list`: " + describe({
        name: 1000 * one for name, one
        in medians(ways("app", "list"), 30).items()}, " ms"))
    cluster.notes.append("the output of `agora exec`: " + describe({
        name: STREAM_MIB / one for name, one in medians(ways(
            "exec", "/curl/db", "--", "head", "-c", f"{STREAM_MIB}M",
            "/dev/zero"), 3).items()}, " MiB/s"))
