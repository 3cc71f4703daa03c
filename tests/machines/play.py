# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Plays faults on the production guide's cluster, under client load.

Each case has a cluster in namespaces of its own. It needs root. The result is
a Markdown table, and the status 1 if a rule is broken.
"""
import argparse
import concurrent.futures
import fcntl
import json
import logging
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from actors_case import actors, start_plain
from cases import AFTERMATH, CASES, case, play
from compose_case import compose
from daily_case import daily_work
from first_day import first_day, start_with_stopwatch
from first_week_case import first_week, start_with_name
from https_case import https, start_with_acme
from lifecycle_cases import (PREVIOUS, replace_servers, start_previous_release,
                             upgrade, upgrade_leader_last)
from network_case import cluster_network
from pipeline_cases import backfill, python
from postgres_case import (postgres, postgres_async, postgres_changes,
                           postgres_restored, start_idle)
from postgres_project_case import postgres_project
from postgres_replace_case import postgres_replace
from postgres_years_case import postgres_upgrade, postgres_years
from production import Production
from project_upgrade_case import upgrade_project
from push_case import push
from rebalance_case import rebalance
from release_case import releases
from safe_defaults_case import (RentedCluster, safe_defaults,
                                safe_defaults_upgraded,
                                start_previous_with_init)
from ship_case import ship
from sleep_case import sleep
from soak import soak
from story_case import start_with_domains, story, upgrade_story
from verdict import COLUMNS, SLOW
from volumes_case import volumes
from whole_story_case import start_with_init, whole_story

BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"
PROGRAMS = ("agora", "agorad", "agora-shim", "agora-fetch")
UNSHARE = ["setpriv", "--pdeathsig=KILL", "unshare", "--net", "--pid",
           "--mount-proc", "--kill-child"]
SKIPPED = 77
LONGEST = {"https", "mix", "whole-story"}
WITH_HTTPS = {"https", "first-day", "first-week", "story", "upgrade-story",
              "whole-story", "safe-defaults", "safe-defaults-upgraded", "push"}
# These cases upgrade from the previous release, which tools/test-long builds.
UPGRADES = {"upgrade", "upgrade-leader-last", "upgrade-story", "whole-story",
            "safe-defaults-upgraded", "postgres-upgrade", "upgrade-project"}
PUBLIC = {"safe-defaults", "safe-defaults-upgraded"}
# These cases build their clusters in their own ways.
STARTS = {upgrade: start_previous_release, https: start_with_acme,
          first_day: start_with_stopwatch, story: start_with_domains,
          upgrade_story: start_previous_release, first_week: start_with_name,
          postgres: start_idle, postgres_changes: start_idle,
          postgres_async: start_idle, postgres_restored: start_idle,
          postgres_years: start_idle, postgres_upgrade: start_idle,
          postgres_project: start_idle, postgres_replace: start_idle,
          upgrade_leader_last: start_previous_release,
          upgrade_project: start_previous_with_init,
          whole_story: start_with_init, actors: start_plain,
          push: start_with_name,
          safe_defaults_upgraded: start_previous_with_init}
for further in (cluster_network, compose, daily_work, replace_servers, volumes,
                backfill, python, rebalance, releases, ship, sleep,
                safe_defaults, *STARTS):
    case(further)
# The soak takes hours, so it runs only by name.
DEFAULT_CASES = list(CASES)
case(soak)


def parse_options():
    parser = argparse.ArgumentParser(
        prog="tools/test-long machines", description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="cases:\n" + "\n".join(f"  {name:22} {function.__doc__}"
                                      for name, function in CASES.items()))
    add = parser.add_argument
    add("cases", nargs="*", metavar="CASE", help="default: all but the soak")
    add("--list", action="store_true", help="only print the chosen cases")
    add("--nginx", action="store_true", help="in place of HAProxy")
    # With more, one case's load makes the requests of another slow.
    add("--jobs", type=int, default=len(os.sched_getaffinity(0)),
        help="cases at a time (one for each core)")
    add("--minutes", type=float, default=20, help="of https, mix and soak (20)")
    add("--seed", type=int, default=1,
        help="of mix, soak, jobs and releases (1)")
    add("--backups", type=int, default=20, help="of safe-defaults (20)")
    add("--plot", type=pathlib.Path, default=BUILD / "soak.svg",
        help="for the soak's figures, with a CSV file beside it")
    add("--quick", action="store_true",
        help="for busy cores: allow slow requests, skip the aftermath, and "
             "renew short certificates only twice")
    add("--keep", action="store_true", help="keep the logs even if all pass")
    add("--bin", type=pathlib.Path, default=BUILD / "release/bin",
        help="the directory of the programs")
    add("--previous-bin", type=pathlib.Path, help="that of those to upgrade")
    add("--inside", type=pathlib.Path, help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    if unknown := set(options.cases) - set(CASES):
        parser.error(f"no such case: {', '.join(unknown)}; --help lists them")
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    if options.backups < 1:
        parser.error("--backups must be at least 1")
    unfit = WITH_HTTPS if options.nginx else set()
    if unfit & set(options.cases):
        parser.error("only HAProxy serves HTTPS; leave out --nginx")
    options.cases = [name for name in dict.fromkeys(
        options.cases or DEFAULT_CASES) if name not in unfit]
    if options.list:
        print(*options.cases, sep="\n")
        parser.exit()
    options.releases = {"current": options.bin}
    if UPGRADES.intersection(options.cases):
        options.releases[PREVIOUS] = (options.previous_bin or BUILD
                                      / f"release-{PREVIOUS}/build/release/bin")
    for directory in options.releases.values():
        if not options.inside and not (directory / "agorad").exists():
            parser.error(f"{directory} has no agorad")
    return options


def play_inside(directory, options):
    """Plays the case that `directory` is named after."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
    kind = RentedCluster if directory.name in PUBLIC else Production
    cluster = kind(directory, directory.with_name("current"), options)
    problems = []
    try:
        if options.quick:
            cluster.clients.allow(SLOW)
        # Only a start takes much CPU, so clusters start one at a time.
        with open(directory.with_name("start.lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            STARTS.get(CASES[directory.name], Production.start)(cluster)
        play(cluster, directory.name)
        if not options.quick:
            time.sleep(AFTERMATH)
            cluster.settle()
    except (AssertionError, subprocess.SubprocessError) as error:
        logging.exception("the case did not finish")
        problems.append(str(error))
        for listing in ("status", "agents", "tasks", "endpoints"):
            logging.info("\n%s", cluster.tool(listing).stdout)
    finally:
        cluster.clients.stop()
    problems += cluster.clients.record.violations()
    problems += [crash for host in cluster.hosts for crash in host.crashes()]
    (directory / "result.json").write_text(
        json.dumps([cluster.clients.record.figures(), problems, cluster.notes]))


def play_in_namespaces(directory, options):
    """Returns the figures of a case, its problems and its notes."""
    directory.mkdir()
    try:
        with open(directory / "case.log", "w") as log:
            subprocess.run(
                [*UNSHARE, sys.executable, "-B", __file__,
                 f"--inside={directory}", *sys.argv[1:]], check=True,
                stdout=log, stderr=log, timeout=60 * (options.minutes + 30))
        result = json.loads((directory / "result.json").read_text())
    except subprocess.SubprocessError:
        result = ["-"] * len(COLUMNS), [
            (directory / "case.log").read_text()[-1000:]], []
    print(f"{directory.name}: {'FAILED' if result[1] else 'ok'}",
          file=sys.stderr)
    return result


def remove_cgroups(prefix):
    top = pathlib.Path("/sys/fs/cgroup")
    for group in {one.resolve() for pattern in (f"{prefix}-*", f"*/{prefix}-*")
                  for one in top.glob(pattern)}:
        subprocess.run(["find", group, "-depth", "-type", "d", "-delete"])


def play_all(top, options):
    # Copies, which every user can run, and which no build replaces.
    for release, source in options.releases.items():
        (top / release).mkdir()
        for program in PROGRAMS:
            shutil.copy(source / program, top / release)
        for program in (*source.glob("agora-postgres"),
                        *source.glob("agora-actors"),
                        *source.glob("agora-buildkit")):
            shutil.copy(program, top / release)
    pool = concurrent.futures.ThreadPoolExecutor(options.jobs)
    try:
        # The longest cases start first.
        names = sorted(options.cases,
                       key=lambda one: one not in LONGEST)
        jobs = {name: pool.submit(play_in_namespaces, top / name, options)
                for name in names}
        return {name: jobs[name].result() for name in options.cases}
    finally:
        pool.shutdown(cancel_futures=True)
        remove_cgroups(top.name)


def print_results(results):
    rows = [["case", *COLUMNS, "rules"], ["---"] * (len(COLUMNS) + 2)]
    rows += [[name, *figures, "BROKEN" if problems else "kept"]
             for name, (figures, problems, _) in results.items()]
    for row in rows:
        print("|", " | ".join(map(str, row)), "|")
    print()
    for name, (_, problems, notes) in results.items():
        for line in notes + problems:
            print(f"- {name}: {line}")


def main():
    options = parse_options()
    os.umask(0o022)
    if options.inside:
        return play_inside(options.inside, options)
    if os.geteuid() != 0 or subprocess.run([*UNSHARE, "true"]).returncode:
        print("skipped: this needs root, and namespaces", file=sys.stderr)
        return SKIPPED
    top = pathlib.Path(tempfile.mkdtemp(prefix="agora-machines-"))
    print(f"logs, kept after a failure: {top}", file=sys.stderr)
    results = play_all(top, options)
    print_results(results)
    failed = any(problems for _, problems, _ in results.values())
    if not failed and not options.keep:
        shutil.rmtree(top)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
