# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Samples what each daemon holds, from /proc and its disk, and plots it."""
import contextlib
import csv
import os
import pathlib
import re
import subprocess
import threading
import time

from growth import SLACK, Sample
from host import USERS

PERIOD = 15
# Of one line in the plot, at most. The CSV file has all samples.
POINTS = 80
# These grow by design, up to limits of their own.
BOUNDED = ("history", "backups")
# Twice the soak's sandbox age. Younger files follow the placement of tasks.
OLD_MINUTES = 10


def daemons(host):
    """Yields the kind and the pid of each node. Tenants' ones are tasks."""
    for pid in host.processes():
        with contextlib.suppress(OSError):
            program, *words = pathlib.Path(
                f"/proc/{pid}/cmdline").read_text().split("\0")
            if program.endswith("agorad") and words[0] in USERS:
                yield words[0] if program == "agorad" else "tenant", pid


def disk_use(directory):
    # Files vanish meanwhile, which du reports as a failure.
    printed = subprocess.run(
        # Logs reserve blocks that would hide what is written to them.
        ["du", "-sxm", "--apparent-size", directory,
         *(f"--exclude={directory / name}" for name in BOUNDED)],
        capture_output=True, text=True).stdout
    return int(printed.split()[0]) if printed else 0


def old_files(directory):
    pruned = [word for name in BOUNDED
              for word in ("-path", directory / name, "-prune", "-o")]
    return len(subprocess.run(
        ["find", directory, "-xdev", *pruned, "-cmin", f"+{OLD_MINUTES}",
         "-printf", "."], capture_output=True).stdout)


def measure(host, kind, pid):
    process = pathlib.Path(f"/proc/{pid}")
    status = dict(re.findall(r"(\w+):\s+(\d+)",
                             (process / "status").read_text()))
    # Without the program's own pages, which the kernel loads as they are used.
    return (round(int(status["RssAnon"]) / 1024, 1),
            len(os.listdir(process / "fd")), int(status["Threads"]),
            len((process / "mountinfo").read_text().splitlines()),
            disk_use(host.data / kind), old_files(host.data / kind))


@contextlib.contextmanager
def sampling(hosts, path):
    """Yields a list that fills with Samples, which also go to a CSV file."""
    samples, stopped, start = [], threading.Event(), time.monotonic()

    def run(table):
        table.writerow(Sample._fields)
        while not stopped.wait(PERIOD):
            minute = round((time.monotonic() - start) / 60, 2)
            for host in hosts:
                for kind, pid in daemons(host):
                    # The process may end at any time.
                    with contextlib.suppress(OSError, KeyError):
                        samples.append(Sample(minute, f"{kind} {host.number}",
                                              pid, *measure(host, kind, pid)))
                        table.writerow(samples[-1])

    with open(path, "w", buffering=1) as file:
        thread = threading.Thread(target=run, args=[csv.writer(file)])
        thread.start()
        try:
            yield samples
        finally:
            stopped.set()
            thread.join()


def plot(lives, path):
    """Writes an SVG with a row for each measure and a column for each kind."""
    kinds = sorted({daemon.split()[0] for daemon in lives})
    script = [f'set terminal svg size {300 * len(kinds)},1200 font "sans,11" '
              'background "white"', "set grid", "set yrange [0:*]",
              "set key bottom right", 'set xlabel "minutes"',
              f"set multiplot layout {len(SLACK)},{len(kinds)}"]
    for name in SLACK:
        for kind in kinds:
            chosen = [daemon for daemon in lives if daemon.startswith(kind)]
            unit = ", MiB" if name in ("memory", "disk") else ""
            script += [f'set title "{kind}: {name}{unit}"', "plot " + ", ".join(
                f'"-" with lines title "{daemon}"' for daemon in chosen)]
            for daemon in chosen:
                life = lives[daemon]
                script += [f"{one.minute} {getattr(one, name)}"
                           for one in life[::len(life) // POINTS + 1]] + ["e"]
    with open(path, "w") as file:
        subprocess.run(["gnuplot"], input="\n".join(script), text=True,
                       stdout=file, stderr=subprocess.DEVNULL, check=True)
