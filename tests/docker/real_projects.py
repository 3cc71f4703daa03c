# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The scenario of the projects in projects.yaml, as their clients see them."""
import pathlib

import recipes
import yaml
from host import REGISTRY
from network import run
from project import START_SECONDS, STEPS, Project

PROJECTS = yaml.safe_load(
    pathlib.Path(__file__).with_name("projects.yaml").read_text())
# The steps at which Docker discards each kind of mount.
DISCARDED = {"bind": (), "named-volume": ("down-volumes",),
             "image-volume": ("down", "down-volumes")}
CHECK_SECONDS = 20


def publish(site, names):
    for image in {keys["image"] for name in names
                  for keys in PROJECTS[name]["services"].values()}:
        site.hosts[0].shell(
            f"skopeo copy {recipes.build(image)} docker://{REGISTRY}/{image}")


def start(project, case):
    project.define(case["services"], case.get("files", {}),
                   volumes=case.get("volumes", {}))
    project.up()


def read_and_write(project, case):
    """Returns the rows, and then adds one that is named after the step."""
    rows = project.require(case["read"], START_SECONDS).split()
    project.require(case["write"], CHECK_SECONDS)
    return sorted(set(rows))


def fill_in_docker(docker, name):
    """Leaves a directory as a user has it after `docker compose down`."""
    if PROJECTS[name].get("filled-in-docker"):
        project = Project(docker, f"{name}-filled")
        project.step = "docker"
        start(project, PROJECTS[name])
        read_and_write(project, PROJECTS[name])
        project.require("down")
        project.directory.rename(project.directory.name)


def see_clients(project):
    name, case = project.name, PROJECTS[project.name]
    if case.get("filled-in-docker"):
        run("cp", "-aT", f"{name}-filled", project.directory)
    start(project, case)
    failed = set()
    for step in ("up", *STEPS):
        if step != "up":
            yield from project.take(step)
        yield f"{name}.{case['place']}:{step}", read_and_write(project, case)
        for check, script in case.get("checks", {}).items():
            # A lasting difference costs only one wait.
            passes = project.run(
                script, 0 if check in failed else CHECK_SECONDS) is not None
            if not passes:
                failed.add(check)
            yield f"{name}.{check}:{step}", passes


def expected_of_docker(name):
    """Without these facts, a project that is broken everywhere would pass."""
    case = PROJECTS[name]
    rows = ["docker"] if case.get("filled-in-docker") else []
    for step in ("up", *STEPS):
        if step in DISCARDED[case["place"]]:
            rows = []
        yield f"{name}.{case['place']}:{step}", sorted(rows)
        rows.append(step)
        for check in case.get("checks", {}):
            yield f"{name}.{check}:{step}", True


SCENARIOS = dict.fromkeys(PROJECTS, see_clients)
