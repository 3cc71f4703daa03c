# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs suites of the cluster network, each in namespaces of its own.

It needs root. The machines are those of tests/machines.
"""
import argparse
import logging
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / name)
             for name in ("machines", "containers", "docker", "docs",
                          "support", "volumes")]
import play  # noqa: E402

SUITES = ("local", "traffic", "faults", "encryption", "problems", "traps",
          "compose", "rules", "balancer", "lost_binds", "releases",
          "builds", "bases", "kept_images", "primary",
          "firewall", "exposure", "goals", "bind_goals", "address",
          "balancer_goals", "cost_goals", "encryption_goals", "waits")


def parse_options():
    parser = argparse.ArgumentParser(prog="tools/test-long network",
                                     description=__doc__)
    add = parser.add_argument
    add("suites", nargs="*", metavar="SUITE", default=SUITES,
        help=f"of {', '.join(SUITES)}; default: all")
    add("-k", action="append", default=[], metavar="TEXT",
        help="only the tests with this in their names")
    add("--keep", action="store_true", help="keep the logs even if all pass")
    add("--bin", type=pathlib.Path, default=play.BUILD / "release/bin",
        help="the directory of the programs")
    add("--inside", type=pathlib.Path, help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    if unknown := set(options.suites) - {*SUITES, "docker", "costs",
                                         "dockerfiles", "registry"}:
        parser.error(f"no such suite: {', '.join(unknown)}")
    return options


def run_inside(directory, patterns):
    directory.mkdir()
    os.chdir(directory)
    os.environ["AGORA_BIN_DIR"] = str(directory.with_name("bin"))
    logging.basicConfig(filename="suite.log", level=logging.INFO,
                        format="%(asctime)s %(message)s")
    unittest.main(f"{directory.name}_test", warnings="ignore",
                  argv=["run.py", "-v", *(f"-k{one}" for one in patterns)])


def main():
    options = parse_options()
    os.umask(0o022)
    if options.inside:
        return run_inside(options.inside, options.k)
    if os.geteuid() != 0 or subprocess.run([*play.UNSHARE, "true"]).returncode:
        print("skipped: this needs root, and namespaces", file=sys.stderr)
        return play.SKIPPED
    top = pathlib.Path(tempfile.mkdtemp(prefix="agora-network-"))
    print(f"logs, kept after a failure: {top}", file=sys.stderr)
    (top / "bin").mkdir()
    for program in (*play.PROGRAMS, "agora-buildkit"):
        shutil.copy(options.bin / program, top / "bin")
    try:
        failed = [suite for suite in options.suites if subprocess.run(
            [*play.UNSHARE, sys.executable, "-B", __file__,
             f"--inside={top / suite}", *sys.argv[1:]]).returncode]
    finally:
        play.remove_cgroups(top.name)
    if failed:
        return f"failed: {', '.join(failed)}"
    if not options.keep:
        shutil.rmtree(top)


if __name__ == "__main__":
    sys.exit(main())
