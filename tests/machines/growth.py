# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Judges whether daemons leak. It has no clock and does no I/O."""
import collections

# What a daemon may gain in a quarter of its life. Memory and disk are in MiB.
SLACK = {"memory": 4, "descriptors": 3, "threads": 1, "mounts": 1, "disk": 8,
         "files": 200}
# These may also rise in one step: a pool starts its threads at their first
# use, and a standby gains connections when it takes over.
STEPPED = ("descriptors", "threads")

Sample = collections.namedtuple("Sample", ["minute", "daemon", "pid", *SLACK])


def long_lives(samples):
    """The samples of each process that lived for over half of the time.

    A restart frees what has leaked, so shorter lives prove nothing.
    """
    lives = collections.defaultdict(list)
    for one in samples:
        lives[one.daemon, one.pid].append(one)
    half = (samples[-1].minute - samples[0].minute) / 2
    return {daemon: life for (daemon, _), life in sorted(lives.items())
            if life[-1].minute - life[0].minute > half}


def levels(life, measure):
    """The lower quartile of a life's third quarter, and the minimum after it.

    Caches and bounded lists fill in the first half. A leak lifts the minimum
    above the quartile, but a spike does not. So does a late step that never
    falls back, and a leak that begins in the last quarter goes unseen.
    """
    values = [getattr(one, measure) for one in life]
    third = sorted(values[len(values) // 2:3 * len(values) // 4])
    return third[len(third) // 4], min(values[3 * len(values) // 4:])


def largest_step(life, measure, low, high):
    """The most that a measure rose at once and for good, from low to high."""
    floor, step = high, 0
    for one in reversed(life):
        value = max(low, getattr(one, measure))
        floor, step = min(floor, value), max(step, floor - value)
    return step


def leaks(samples):
    """One line for each measure whose level rises by more than SLACK."""
    lines = []
    for daemon, life in long_lives(samples).items():
        for measure, slack in SLACK.items():
            before, last = levels(life, measure)
            if measure in STEPPED:
                slack += largest_step(life, measure, before, last)
            if last - before > slack:
                lines.append(f"{daemon} grows in {measure}: {before}, {last}")
    return lines


def restarted(samples):
    """The daemons that have had several processes."""
    pids = collections.defaultdict(set)
    for one in samples:
        # Until its exec, a child has its parent's command line.
        if one.threads > 1:
            pids[one.daemon].add(one.pid)
    return {daemon for daemon in pids if len(pids[daemon]) > 1}
