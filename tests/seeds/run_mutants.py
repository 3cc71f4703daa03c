#!/usr/bin/env python3
# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Expects a simulation to fail with each patch of its folder mutants/.

The simulation must be built. The units with patched files are compiled in a
temporary directory and linked ahead of the build's libraries, so neither the
tree nor the build changes. A line "Seeds: A-B" in a patch gives it more seeds,
and "Profile: NAME" another profile.
"""
import argparse
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The folder of each simulation, and its options.
SIMULATIONS = {
    "actor": ("tests/durable_actors", []),
    "cluster": ("tests/simulation", []),
    "job": ("tests/simulation/jobs", []),
    "log": ("tests/log_simulation", []),
    "service": ("tests/simulation/services", ["--profile", "serving"]),
}


def compile_units(build, files, overlay):
    """Yields an object for each unit that `overlay` changes."""
    # A header counts for the sources of its own folder.
    marks = [f"{ROOT / file}" if file.endswith(".cpp")
             else f"{(ROOT / file).parent}/" for file in files]
    entries = json.loads((build / "compile_commands.json").read_text())
    for number, entry in enumerate(entries):
        text = (pathlib.Path(entry["file"]).read_text()
                if "/Unity/" in entry["file"]
                else f'#include "{entry["file"]}"\n')
        if not any(mark in text for mark in marks):
            continue
        unit = overlay / f"{number}.cpp"
        unit.write_text(text.replace(f"{ROOT}/", ""))
        words = shlex.split(entry["command"])
        subprocess.run([*words[:words.index("-o")], "-iquote", overlay,
                        "-fno-inline-functions", "-w", "-c", unit,
                        "-o", unit.with_suffix(".o")], cwd=build, check=True)
        yield unit.with_suffix(".o")


def link_arguments(build, program):
    objects, variables = re.search(
        rf"^build {program}: \S+ ([^|]*).*\n((?:  .*\n)*)",
        (build / "build.ninja").read_text(), re.M).groups()
    return shlex.split(" ".join([objects, *re.findall(
        r"^  (?:FLAGS|LINK_FLAGS|LINK_LIBRARIES) = (.*)", variables, re.M)]))


def build_mutant(build, program, patch, overlay):
    files = re.findall(r"^\+\+\+ b/(\S+)", patch.read_text(), re.M)
    for file in files:
        (overlay / file).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / file, overlay / file)
    subprocess.run(["patch", "--silent", "--strip=1", "--input", patch],
                   cwd=overlay, check=True)
    compiler = re.search(r"^CMAKE_CXX_COMPILER:\w+=(.*)",
                         (build / "CMakeCache.txt").read_text(), re.M)[1]
    arguments = link_arguments(build, program)
    if "-fuse-ld=mold" in arguments:
        # Its child would still have the program open when that is to run.
        arguments.append("-Wl,--no-fork")
    subprocess.run([compiler, *compile_units(build, files, overlay),
                    *arguments, "-o", overlay / "mutant"],
                   cwd=build, check=True)
    return overlay / "mutant"


def first_failure(command, seeds):
    """The seed and its violation; None if all pass."""
    run = subprocess.run([*command, "--stop-at-first", "--seeds", seeds],
                         stdout=subprocess.PIPE, text=True, errors="replace")
    if found := re.search(r"seed (\d+) FAILED: (.*)", run.stdout):
        return found.groups()
    return run.check_returncode()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--simulation", choices=SIMULATIONS, required=True)
    parser.add_argument("--build", type=pathlib.Path,
                        default=ROOT / "build/release")
    parser.add_argument("--seeds", default="1-300")
    parser.add_argument("--jobs", help="seeds that run at a time")
    parser.add_argument("--no-baseline", action="store_true",
                        help="do not check that the product passes the seed")
    parser.add_argument("names", nargs="*", help="of patches; default: all")
    options = parser.parse_args()
    folder, usual = SIMULATIONS[options.simulation]
    jobs = ["--jobs", options.jobs] if options.jobs else []
    mutants = ROOT / folder / "mutants"
    program = f"bin/{options.simulation}_simulation"
    patches = ([mutants / f"{name}.patch" for name in options.names]
               or sorted(mutants.glob("*.patch")))
    missed = 0
    for patch in patches:
        own_seeds = re.search(r"^Seeds: (.*)", patch.read_text(), re.M)
        seeds = own_seeds[1] if own_seeds else options.seeds
        profile = re.search(r"^Profile: (.*)", patch.read_text(), re.M)
        flags = (["--profile", profile[1]] if profile else usual) + jobs
        failure = None
        with tempfile.TemporaryDirectory() as overlay:
            try:
                mutant = build_mutant(options.build, program, patch,
                                      pathlib.Path(overlay))
                failure = first_failure([mutant, *flags], seeds)
            except subprocess.CalledProcessError as error:
                print(error.cmd[0], "failed", file=sys.stderr)
        if failure and not options.no_baseline and first_failure(
                [options.build / program, *flags], failure[0]):
            sys.exit(f"the product itself fails seed {failure[0]}")
        missed += not failure
        print(patch.stem, "seed " + ": ".join(failure) if failure else "MISSED",
              sep=": ", flush=True)
    print(f"{len(patches) - missed} caught, {missed} missed")
    return 1 if missed or not patches else 0


if __name__ == "__main__":
    sys.exit(main())
