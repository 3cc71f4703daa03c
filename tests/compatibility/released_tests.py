# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs the tests of an earlier release against today's programs.

In the mix `new`, all programs and the Python package are today's. In the mix
`old`, the admin tool and the package are the release's, and the cluster is
today's. released_differences.toml lists what may differ.
"""
import argparse
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
ISOLATED = TOP / "tests/support/isolated"
MIXES = "new", "old"
CLASSES = "wording", "addition", "corrected", "internals"
TIMEOUT_SECONDS = 900

# The tests to run, as patterns of their names in ctest.
IN_BOTH_MIXES = r"""
    habits (admin_tool|python|services|jobs|logs|notify)\..* web_ui\.api
    doctor\.(drill|findings) history\.(story|use) network\.compose
    security\.(advise|credentials|daily_work|obstacles|secrets|site|sso)
    security\.(tenants|tokens) volumes\.(backup_jobs|copy|external|following)
    containers\.short_keys mesos_api\.tools
    (ClusterAdminToolTest|DurableBatchTest|LogAdminTest)\..*
    (ResidentTest|SharingCommandsTest)\..*
""".split()
# The admin tool is not their main client, or needs no cluster for them.
ONLY_IN_NEW = r"""
    schemas\..* mesos_api\.(agent|operator|scheduler)
    security\.(downloads|routes)
    (command_lines|LocalServicesTest|ServicesTest)\..*
""".split()


@dataclasses.dataclass
class Test:
    mix: str
    name: str
    command: list
    directory: str
    environment: dict

    def only(self, cases):
        """The same suite of unittest, cut down to `cases`."""
        *start, module = self.command
        if not module.endswith("_test") or not cases:
            return self
        return dataclasses.replace(self, command=[*start, *cases])


def read_differences():
    text = (HERE / "released_differences.toml").read_text()
    differences = tomllib.loads(text).get("difference", [])
    changelog = " ".join((TOP / "CHANGELOG.md").read_text().split())
    for one in differences:
        if one["class"] not in CLASSES or not one["reason"]:
            sys.exit(f"a difference needs a class and a reason: {one}")
        if one["class"] == "corrected" and one["changelog"] not in changelog:
            sys.exit(f"CHANGELOG.md does not say: {one['changelog']}")
    return differences


def lay_out_programs(build, mix, release, programs):
    """Copies them, so that a build meanwhile does not change the mix."""
    (build / "bin").mkdir(parents=True)
    for program in programs.glob("agora*"):
        is_old = mix == "old" and program.name == "agora"
        shutil.copy(release / "build/release/bin/agora" if is_old else program,
                    build / "bin")
    (build / "tests").symlink_to(release / "build/release/tests")


def lay_out_tree(tree, release, differences):
    """The release's tree, with a copy of its tests that has the edits."""
    shutil.copytree(release / "tests", tree / "tests", symlinks=True)
    for entry in release.iterdir():
        if entry.name not in ("tests", "build"):
            (tree / entry.name).symlink_to(entry)
    for one in differences:
        for edit in one.get("edit", ()):
            file = tree / "tests" / edit["file"]
            text = file.read_text()
            if text.count(edit["was"]) != 1:
                sys.exit(f"{edit['file']} must have this once: {edit['was']}")
            file.write_text(text.replace(edit["was"], edit["now"]))


def share_clients(tree):
    """Lends `tree` what `tools/setup clients` has installed."""
    for name in "clients", "python", "servers":
        if not (link := tree / "build" / name).exists():
            link.unlink(missing_ok=True)
            link.symlink_to((TOP / "build" / name).resolve())


def list_tests(release):
    listed = subprocess.run(
        ["ctest", "--show-only=json-v1", "--label-regex", "integration"],
        cwd=release / "build/release", stdout=subprocess.PIPE, check=True)
    return json.loads(listed.stdout)["tests"]


def prepare(mix, tree, listed, options):
    """Lays the mix out in `tree`, and returns its tests."""
    release = options.release
    differences = [one for one in read_differences()
                   if mix in one.get("mixes", MIXES)]
    lay_out_tree(tree, release, differences)
    lay_out_programs(tree / "build/release", mix, release, options.programs)
    share_clients(tree)
    places = {"tests": tree / "tests",
              "build/release/bin": tree / "build/release/bin",
              "build/python": (TOP / "build/python").resolve()}
    if mix == "new":
        places["tools/python"] = TOP / "tools/python"

    def moved(text):
        for old, new in places.items():
            text = text.replace(f"{release}/{old}", str(new))
        return text

    left_out = {name for one in differences for name in one.get("cases", ())}
    patterns = IN_BOTH_MIXES + (ONLY_IN_NEW if mix == "new" else [])
    tests = []
    for pattern in patterns:
        if not any(re.fullmatch(pattern, one["name"]) for one in listed):
            sys.exit(f"the release's build has no test {pattern}")
    for one in listed:
        if (one["name"] in left_out or not re.search(options.R, one["name"])
                or not re.fullmatch("|".join(patterns), one["name"])):
            continue
        has = {each["name"]: each["value"] for each in one["properties"]}
        tests.append(Test(
            mix, one["name"], [*map(moved, one["command"])],
            moved(has["WORKING_DIRECTORY"]),
            dict(moved(pair).split("=", 1)
                 for pair in has.get("ENVIRONMENT", ()))
        ).only(options.case))
    return tests


def run(test, log):
    """Returns whether it has passed, and the cases that unittest blames."""
    began = time.monotonic()
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("w") as out, subprocess.Popen(
            [ISOLATED, *test.command], cwd=test.directory, stdout=out,
            stderr=out, stdin=subprocess.DEVNULL,
            env={**os.environ, **test.environment}) as process:
        try:
            has_passed = process.wait(TIMEOUT_SECONDS) == 0
        except subprocess.TimeoutExpired:
            has_passed = False
            process.terminate()
    cases = sorted({*re.findall(r"^(?:FAIL|ERROR): \w+ \(([\w.]+)\)",
                                log.read_text(errors="replace"), re.M)})
    print(f"{'passed' if has_passed else 'FAILED'} {test.mix} {test.name}, "
          f"{time.monotonic() - began:.0f} s", *cases, sep="\n  ", flush=True)
    return has_passed, cases


def run_all(tests, options):
    """Returns the logs of the tests that fail, also when they run alone."""
    def log(test, suffix=""):
        return options.logs / test.mix / f"{test.name}{suffix}.log"

    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = [*pool.map(lambda test: run(test, log(test)), tests)]
    failed = []
    for test, (has_passed, cases) in zip(tests, results):
        if has_passed:
            continue
        if options.once:
            failed.append(log(test))
            continue
        # The release's tests have short deadlines, and races of their own.
        print(f"again, alone; see {log(test)}", flush=True)
        if not run(test.only(cases), log(test, ".alone"))[0]:
            failed.append(log(test, ".alone"))
    return failed


def parse_options():
    def path(text):
        return pathlib.Path(text).resolve()

    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("release", type=path, help="the release's tree, with build/release")
    add("-R", default="", metavar="REGEX", help="only tests with such names")
    add("--mix", choices=MIXES, help="only this one")
    add("--case", action="append", metavar="MODULE.CLASS.TEST",
        help="only this case of the suite that -R names")
    add("--once", action="store_true", help="repeat no failure")
    add("--jobs", type=int, default=os.cpu_count())
    add("--programs", type=path, default=TOP / "build/release/bin")
    add("--logs", type=path, default=TOP / "build/released")
    return parser.parse_args()


def main():
    options = parse_options()
    if subprocess.run([ISOLATED, "--available"]).returncode != 0:
        sys.exit("these tests need namespaces, so run them as root")
    # The paths of servers are compiled into the release's C++ tests.
    share_clients(options.release)
    listed = list_tests(options.release)
    with tempfile.TemporaryDirectory(prefix="agora-released-") as work:
        # Tasks run the programs as other users.
        os.chmod(work, 0o755)
        tests = [test for mix in MIXES if options.mix in (None, mix)
                 for test in prepare(mix, pathlib.Path(work, mix), listed,
                                     options)]
        failed = run_all(tests, options)
    print(*failed, f"{len(tests) - len(failed)} passed, {len(failed)} failed",
          sep="\n")
    return 1 if failed or not tests else 0


if __name__ == "__main__":
    sys.exit(main())
