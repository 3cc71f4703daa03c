# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures the way from unpacked programs to HTTPS, and an idle server."""
import array
import collections
import contextlib
import logging
import mmap
import pathlib
import re
import subprocess
import time

import internet
from clients import Instance, fetch
from host import REGISTRY, until
from production import printed_tokens

APP = f"{{id: /web, image: {REGISTRY}/web, port: 8080, domains: [web.example]}}"
# Seconds without work before memory is measured.
IDLE = 30
# In seconds. The usual, growing pauses would count as the cluster's time.
POLL = 0.1


def run_in_foreground(cluster, host, *words):
    """Returns the command's output once the machine is ready."""
    output, ended = host.disk / "terminal", host.disk / "ended"
    output.touch()
    command = cluster.setup_command(host, *words, "--foreground")
    host.shell(f"""rm -r /run/systemd
        ({command} || touch /srv/ended) >/srv/terminal 2>&1 &""")
    until(f"{host.address} is ready", lambda: ended.exists()
          or "\nReady:" in output.read_text(), longest_pause=POLL)
    assert not ended.exists(), output.read_text().splitlines()[-1]
    return output.read_text()


def on_laptop(cluster, *words, given=""):
    done = subprocess.run(
        [cluster.programs / "agora", *words], input=given, text=True,
        env={"HOME": cluster.directory / "laptop"}, timeout=120)
    assert done.returncode == 0, f"agora {words[0]} has failed"


def reach_https(cluster, trust):
    """Yields the name of each step at its end."""
    first, *others = cluster.masters
    cluster.tokens = printed_tokens(
        run_in_foreground(cluster, first, "init", *internet.ACME_FLAGS))
    cluster.copy_credentials()
    yield "init"
    for host in others:
        run_in_foreground(cluster, host, "join", "--server",
                          cluster.tokens["server"])
        yield "join"
    on_laptop(cluster, "login", cluster.tokens["login"])
    yield "login"
    on_laptop(cluster, "app", "deploy", "-", "--wait", given=APP)
    yield "deployment"
    for host in cluster.masters:
        until(f"{host.address} answers by HTTPS", lambda: isinstance(
            fetch(host.address, "web", trust), Instance), longest_pause=POLL)
    yield "certificate"


def start_with_stopwatch(cluster):
    internet.start_ca(cluster, lifetime=90 * 24 * 3600)
    internet.publish_web_image(cluster)
    trust = internet.browser_trust(cluster)
    steps = []
    start = last = time.monotonic()
    for step in reach_https(cluster, trust):
        steps.append(f"{step} {time.monotonic() - last:.1f}")
        last = time.monotonic()
    cluster.notes.append(f"{last - start:.1f} s to an HTTPS answer through "
                         f"each balancer ({', '.join(steps)})")


def resident_pages(process):
    """Yields physical page numbers, as proc_pid_pagemap(5) describes them."""
    mappings = re.findall(r"(?ms)^(\w+)-(\w+) .*?^Rss: +(\d+)",
                          (process / "smaps").read_text())
    with open(process / "pagemap", "rb", buffering=0) as pagemap:
        for *bounds, resident in mappings:
            if int(resident):
                first, end = (int(one, 16) // mmap.PAGESIZE for one in bounds)
                pagemap.seek(8 * first)
                entries = array.array("Q", pagemap.read(8 * (end - first)))
                yield from (one % 2 ** 55 for one in entries if one >> 63)


def describe_memory(host):
    """The sum of RSS counts shared pages many times. That of PSS is too low,
    since these machines share one page cache. Distinct pages are what a real
    machine needs."""
    sums, pages = collections.Counter(), set()
    for pid in host.processes():
        process = pathlib.Path(f"/proc/{pid}")
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            sizes = {name: int(kib) * 1024 for name, kib in re.findall(
                r"(Rss|Pss|Pss_Anon): +(\d+)",
                (process / "smaps_rollup").read_text().split("Swap")[0])}
            words = (process / "cmdline").read_text().split("\0")
            logging.info("%s: %s has %s", host.address, words[:2], sizes)
            sums.update(sizes)
            pages.update(resident_pages(process))
    return (f"{len(pages) * mmap.PAGESIZE / 1e6:.0f} MB in distinct pages "
            f"(PSS {sums['Pss'] / 1e6:.0f}, RSS {sums['Rss'] / 1e6:.0f})")


def check_logs(cluster):
    top = cluster.directory
    tokens = list(cluster.tokens.values())
    tokens += [file.read_text().strip() for file in top.rglob("*.token")]
    for file in top.rglob(".config/agora/login"):
        tokens.append(file.read_text().splitlines()[1])
    # Only the output of `init` is meant to have tokens.
    logs = [host.disk / "terminal" for host in cluster.masters[1:]]
    for pattern in ("*.log", "stdout", "stderr"):
        logs += top.rglob(pattern)
    # Nodes' databases have files of that name too.
    logs = [file for file in logs if not file.stem.isdigit()]
    for file in logs:
        text = file.read_text(errors="replace")
        assert not any(token[-20:] in text for token in tokens), (
            f"{file} has a token")
    cluster.notes.append(
        f"none of {len(set(tokens))} tokens is in any of {len(logs)} logs")


def first_day(cluster):
    """Times three commands and a deployment; for the figures, run it alone."""
    time.sleep(0 if cluster.options.quick else IDLE)
    for host in cluster.masters:
        cluster.notes.append(
            f"the idle server {host.address} has {describe_memory(host)}")
    check_logs(cluster)
