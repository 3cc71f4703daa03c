# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The same projects on Docker and on Agora, as processes and clients see them.

Each difference must stand in the manual's list, and each entry there must
still differ. A fact's name is WHAT:WHERE, and WHERE is a project or a step.
"""
import collections
import fnmatch
import json
import os
import pathlib
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

import internet
import probes
import real_projects
from engines import Agora, Docker, LocalAgora
from fixture import Site
from project import REBOOT, Project, Stuck

HERE = pathlib.Path(__file__).resolve().parent
MANUAL = HERE.parents[1] / "docs/reference/compose.md"
SCENARIOS = {**real_projects.SCENARIOS, **probes.SCENARIOS}
ENGINES = os.environ.get("ENGINES", "local init").split()
# For each engine. Projects spend most of their time waiting.
PARALLEL_PROJECTS = 6


def listed_differences():
    section = MANUAL.read_text().partition("## What differs from Docker")[2]
    cells = re.findall(r"(?m)\| ([^|]*) \|$", section.partition("\n## ")[0])
    return re.findall("`([^`]+)`", " ".join(cells))


def play(project):
    outcome = True
    try:
        yield from SCENARIOS[project.name](project)
    except Stuck as reason:
        outcome = str(reason)
        print(f"{project.name} on {project.engine.name}: {reason}", flush=True)
        project.run(f"logs {project.service} | tail -n 40 >&2")
    yield f"finished:{project.name}", outcome
    project.run("down")


def observe(engine, names):
    facts = {}

    def awaits_reboot(scenario):
        for fact in scenario:
            if fact is REBOOT:
                return True
            facts.update([fact])

    scenarios = [play(Project(engine, name)) for name in names]
    with ThreadPoolExecutor(PARALLEL_PROJECTS) as pool:
        while any(list(pool.map(awaits_reboot, scenarios))):
            engine.host.shell("sync -f /srv")
            engine.reboot()
    (engine.host.logs / "facts.json").write_text(
        json.dumps(facts, indent=1, sort_keys=True))
    return facts


def start_engines(site):
    """Docker comes first."""
    engines = [Docker("Docker", site.add_host())]
    if "local" in ENGINES:
        engines.append(LocalAgora("agorad local", site.add_host()))
    if "init" in ENGINES:
        secure, = site.masters
        secure.shell(site.setup_command(secure, "init"))
        engines.append(Agora("agorad init", secure))
    internet.start_registry(site)
    for engine in engines:
        engine.start()
    return engines


def print_differences(differences):
    """Facts that differ in the same way share a line."""
    lines = collections.defaultdict(list)
    for fact, values in sorted(differences.items()):
        what, _, where = fact.partition(":")
        lines[what, str(values)].append(where)
    for (what, values), places in lines.items():
        print(f"{what}:{','.join(places)} {values}", flush=True)


class DockerTest(unittest.TestCase):
    maxDiff = None
    names = list(SCENARIOS)

    def test_only_the_listed_facts_differ(self):
        self.assertTrue(self.names, f"the projects: {', '.join(SCENARIOS)}")
        site = Site()
        engines = start_engines(site)
        real = [name for name in self.names if name in real_projects.PROJECTS]
        probes.publish(site)
        real_projects.publish(site, real)
        expected = {f"finished:{name}": True for name in self.names}
        for name in real:
            real_projects.fill_in_docker(engines[0], name)
            expected.update(real_projects.expected_of_docker(name))
        with ThreadPoolExecutor() as pool:
            right, *others = pool.map(lambda one: observe(one, self.names),
                                      engines)
        differences = {}
        for engine, seen in zip(engines[1:], others):
            for fact in right.keys() & seen.keys():
                if seen[fact] != right[fact]:
                    differences.setdefault(
                        fact, {"Docker": right[fact]})[engine.name] = seen[fact]
        print(f"\n{len(differences)} of {len(right)} facts differ")
        print_differences(differences)
        listed = listed_differences()
        is_whole = len(self.names) == len(SCENARIOS) and len(others) == 2
        problems = {
            "wrong on Docker": [
                f"{fact}={right[fact]}" for fact, value in expected.items()
                if right.get(fact, value) != value],
            "unlisted": sorted(
                fact for fact in differences
                if not any(fnmatch.fnmatch(fact, one) for one in listed)),
            "outdated": [one for one in listed
                         if is_whole and not fnmatch.filter(differences, one)]}
        if any(problems.values()):
            self.fail("".join(f"\n{kind}: {' '.join(facts)}"
                              for kind, facts in problems.items() if facts))


def load_tests(loader, *_):
    """-k chooses projects, which are one test because they share a reboot."""
    test = DockerTest("test_only_the_listed_facts_differ")
    test.names = [name for name in SCENARIOS if any(
        fnmatch.fnmatch(name, one) for one in loader.testNamePatterns or ["*"])]
    return unittest.TestSuite([test])
