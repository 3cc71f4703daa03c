# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The same projects on Docker and on Agora, as their processes see them.

Each difference must stand in the manual's list, and each entry there must
still differ.
"""
import concurrent.futures
import fnmatch
import pathlib
import re
import time
import unittest

import internet
from engines import Agora, Docker, LocalAgora
from fixture import Site
from host import REGISTRY, until
from images import entry

HERE = pathlib.Path(__file__).resolve().parent
MANUAL = HERE.parents[1] / "docs/reference/compose.md"
# The keys of the service `probe`, by project.
SETTINGS = {
    "plain": {},
    "user": {"user": "web"},
    "number": {"user": "4321"},
    "init": {"init": True},
    "read-only": {"read_only": True, "tmpfs": ["/tmp"]},
    "few-capabilities": {"cap_drop": ["ALL"],
                         "cap_add": ["CHOWN", "SETUID", "SETGID"]},
    "settings": {"working_dir": "/missing", "shm_size": "128m",
                 "hostname": "chosen", "environment": {"PORT": "3000"}}}
# Of all projects: they change with each start, and show whether one happened.
IDENTITY = ("start", "hostname")
PLACES = {"own-files": "/own", "image-volume": "/image-volume",
          "named-volume": "/named", "anonymous-volume": "/anonymous",
          "empty-bind": "/empty", "filled-bind": "/filled", "tmpfs": "/scratch"}
MOUNTS = {"volumes": ["named:/named", "/anonymous", "./empty:/empty",
                      "./filled:/filled"], "tmpfs": ["/scratch"]}
# Longer than either engine waits before a first restart.
RESTART_SECONDS = 15


def listed_differences():
    section = MANUAL.read_text().partition("## What differs from Docker")[2]
    cells = re.findall(r"(?m)\| ([^|]*) \|$", section.partition("\n## ")[0])
    return re.findall("`([^`]+)`", " ".join(cells))


class Project:
    def __init__(self, engine, name, **keys):
        self.engine, self.name = engine, name
        self.keys = {"image": f"{REGISTRY}/probe", "restart": "always",
                     "x-agora": {"minReadySeconds": 0}, **keys}

    def up(self, files=(), **changes):
        self.keys.update(changes)
        self.engine.write(self.name, {"services": {"probe": self.keys},
                                      "volumes": {"named": {}}}, dict(files))
        return self.engine.up(self.name) is not None

    def ask(self, script):
        return self.engine.ask(self.name, script)

    def facts(self, after=None):
        """Those of a later start than that of `after`."""
        def read():
            lines = (self.ask("cat /dev/shm/facts") or "").splitlines()
            found = dict(line.split("=", 1) for line in lines)
            return found != after and found
        return until(f"{self.name} starts on {self.engine.name}", read)

    def end_program(self, status):
        self.ask(f"echo {status} >/dev/shm/end")


def see_process(engine):
    for name, keys in SETTINGS.items():
        project = Project(engine, name, **keys)
        accepted = project.up()
        yield f"accepted:{name}", accepted
        for fact, value in project.facts().items() if accepted else ():
            if fact not in IDENTITY:
                yield f"{fact}:{name}", value
        engine.down(name)


def see_data(engine):
    """Marks each place before each step, and looks for the marks after it."""
    project = Project(engine, "data", **MOUNTS)
    assert project.up({"filled/settings": "1"}), engine.name
    steps = {
        "crash": lambda: project.end_program(1),
        "restart": lambda: engine.restart("data"),
        "edit": lambda: project.up(environment={"RELEASE": "2"}),
        "reboot": lambda: (engine.host.shell("sync -f /srv"), engine.reboot()),
        "down": lambda: (engine.down("data"), project.up()),
        "down-volumes": lambda: (engine.down("data", "--volumes"),
                                 project.up())}
    before = project.facts()
    for step, take in steps.items():
        assert project.ask("mkdir -p /own; touch " + " ".join(
            f"{path}/{step}" for path in PLACES.values())) is not None
        take()
        after = project.facts(before)
        yield f"same-hostname:{step}", before["hostname"] == after["hostname"]
        kept = project.ask(f"ls /*/{step} || :").split()
        for place, path in PLACES.items():
            yield f"{place}:{step}", f"{path}/{step}" in kept
        before = after
    project.up({"empty/added": "", "filled/added": ""})
    for bind in "empty", "filled":
        yield f"{bind}-bind:local-edit", project.ask(f"ls /{bind}/added")
    engine.down("data")


def see_restarts(engine):
    """Only a wait can show that a program is not started again."""
    projects = {
        (policy, status): Project(engine, f"{policy}-{status}", restart=policy)
        for policy in ("always", "on-failure", "unless-stopped")
        for status in (0, 1)}
    for project in projects.values():
        assert project.up(), engine.name
    before = {case: project.facts() for case, project in projects.items()}
    for (_, status), project in projects.items():
        project.end_program(status)
    time.sleep(RESTART_SECONDS)
    for case, project in projects.items():
        facts = project.ask("cat /dev/shm/facts")
        yield (f"restarted:{project.name}",
               bool(facts) and before[case]["start"] not in facts)
        engine.down(project.name)


def observe(engine):
    engine.start()
    return {fact: value for see in (see_process, see_data, see_restarts)
            for fact, value in see(engine)}


class DockerTest(unittest.TestCase):
    maxDiff = None

    def test_only_the_listed_facts_differ(self):
        site = Site()
        secure, = site.masters
        secure.shell(site.setup_command(secure, "init"))
        engines = [Docker("Docker", site.add_host()),
                   LocalAgora("agorad local", site.add_host()),
                   Agora("agorad init", secure)]
        internet.start_registry(site)
        internet.publish_image(
            site, "probe", [entry("probe", (HERE / "probe").read_bytes())],
            Entrypoint=["/probe"], Env=["HOST=0.0.0.0"],
            Volumes={"/image-volume": {}})
        with concurrent.futures.ThreadPoolExecutor() as pool:
            right, *others = pool.map(observe, engines)
        self.assertTrue(all(right[f"accepted:{name}"] for name in SETTINGS))
        differences = {}
        for engine, seen in zip(engines[1:], others):
            for fact in right.keys() & seen.keys():
                if seen[fact] != right[fact]:
                    differences.setdefault(
                        fact, {"Docker": right[fact]})[engine.name] = seen[fact]
        print(f"\n{len(differences)} of {len(right)} facts differ")
        for fact, values in sorted(differences.items()):
            print(fact, values)
        listed = listed_differences()
        self.assertEqual(
            {"unlisted": sorted(
                fact for fact in differences
                if not any(fnmatch.fnmatch(fact, one) for one in listed)),
             "outdated": [one for one in listed
                          if not fnmatch.filter(differences, one)]},
            {"unlisted": [], "outdated": []})
