#!/usr/bin/env python3
# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Usage: report.py BUILD

Prints the share of the decision code's lines that the tests have reached, from
the profiles in BUILD/profiles. Writes the other lines to BUILD/unreached.txt.
"""
import collections
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The libraries without actors, sockets, processes or disks.
DECISIONS = re.compile(
    r"agora_(.*_decisions|actors_allocator|actors_frameworks_kit.*"
    r"|actors_frameworks_service_(api|model|names)|actors_mesos_protocol"
    r"|runtime_(resources|security|validation)|storage_(cluster|consensus))")


def libraries_of_sources(build):
    found = {}
    for unit in build.glob("**/Unity/*.cxx"):
        if library := DECISIONS.fullmatch(unit.parents[1].stem):
            for source in re.findall(r'#include "(.*)"', unit.read_text()):
                found[source] = library[1]
    return found


def count_lines(build, sources):
    """Yields each line that has code: its file, number and count."""
    merged = build / "merged.profdata"
    # A process that was killed may leave a broken profile.
    subprocess.run(["llvm-profdata", "merge", "--sparse", "--failure-mode=all",
                    "-o", merged, build / "profiles"], check=True)
    report = subprocess.run(
        ["llvm-cov", "export", "--format=lcov", "--skip-functions",
         f"--instr-profile={merged}", build / "bin/agorad", *sources],
        stdout=subprocess.PIPE, text=True, check=True).stdout
    for record in report.split("SF:")[1:]:
        source = record.partition("\n")[0]
        for number, count in re.findall(r"^DA:(\d+),(\d+)", record, re.M):
            yield source, int(number), int(count)


def main(build):
    libraries = libraries_of_sources(build)
    total, reached = collections.Counter(), collections.Counter()
    with open(build / "unreached.txt", "w") as unreached:
        for source, number, count in count_lines(build, libraries):
            total[libraries[source]] += 1
            reached[libraries[source]] += count > 0
            if count == 0:
                path = pathlib.Path(source)
                print(path.relative_to(ROOT), number,
                      path.read_text().split("\n")[number - 1],
                      sep=":", file=unreached)
    rows = [(name, reached[name], total[name]) for name in sorted(total)]
    for name, part, whole in [*rows, ("all", reached.total(), total.total())]:
        print(f"{name:40}{part:6} of {whole:5} lines {part / whole:7.1%}")
    print(f"The unreached lines are in {unreached.name}.")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
