# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Prints what containers cost on Agora and on its peers, in turns.

It fails for a wrong result, never for a figure. tools/bench-peers runs it.
"""
import collections
import contextlib
import json
import os
import pathlib
import random
import tarfile
import threading
import unittest
import urllib.request
from statistics import median

import images
import internet
import runners
from fixture import Site
from host import REGISTRY, until
from meter import Meter

ROUNDS = int(os.environ.get("ROUNDS", 3))
CONTAINERS = 30
LARGE_BYTES = 200 << 20
# One base, and a different small layer on it for each.
VERSIONS = 7


def large_layer(seed):
    """Programs, libraries and headers of this machine, like a usual base."""
    files = sorted(pathlib.Path(top, name) for part in ("bin", "include", "lib")
                   for top, _, names in os.walk(f"/usr/{part}")
                   for name in names)
    random.Random(seed).shuffle(files)
    size, made = 0, set()
    for file in files:
        if not file.is_symlink() and file.stat().st_size < 1 << 19:
            size += file.stat().st_size
            # Builders give each directory an entry.
            for parent in sorted(set(file.parents) - made):
                made.add(parent)
                yield images.entry(f"opt{parent}", type=tarfile.DIRTYPE)
            yield images.entry(f"opt{file}", file.read_bytes())
        if size > LARGE_BYTES:
            return


class Figures:
    """A table of medians, with a column for each engine."""

    def __init__(self):
        self._rows = collections.defaultdict(
            lambda: collections.defaultdict(list))

    def add(self, row, column, value):
        self._rows[row][column].append(value)

    def print(self):
        print()
        for row, columns in self._rows.items():
            print(f"{row}:", ", ".join(f"{column} {median(values):.3g}"
                                       for column, values in columns.items()))


@contextlib.contextmanager
def requests(url):
    """Yields a list, to which each failed request adds its error."""
    failures, stopped = [], threading.Event()

    def ask():
        while not stopped.wait(0.05):
            try:
                urllib.request.urlopen(url, timeout=5).read()
            except OSError as error:
                failures.append(error)
    thread = threading.Thread(target=ask)
    thread.start()
    try:
        yield failures
    finally:
        stopped.set()
        thread.join()


class CostsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        site = cls.site = Site()
        server, = site.masters
        server.shell(site.setup_command(server, "init"))
        cls.agora = runners.Agora("Agora", server)
        cls.docker = runners.Docker("Docker", site.add_host())
        cls.podman = runners.Podman("podman", site.add_host())
        cls.crun = runners.Crun("crun", site.add_host())
        internet.start_registry(site)
        for engine in cls.agora, cls.docker, cls.podman:
            engine.start()
        internet.publish_image(site, "small", [images.entry("small")],
                               Cmd=runners.SERVER)
        cls.crun.start(cls.largest_blob("small"), CONTAINERS)
        cls.meters = {engine: Meter(engine.host) for engine in (
            cls.agora, cls.docker, cls.podman, cls.crun)}

    def setUp(self):
        self.figures = Figures()
        self.addCleanup(self.figures.print)

    def cost(self, engine, command, project=""):
        # Otherwise one engine's sync would wait for the files of another.
        os.sync()
        meter = self.meters[engine]
        return meter.cost_of(lambda: self.assertIsNotNone(
            engine.run(project, f"{meter.joining}; {command}"),
            f"`{command}` has failed on {engine.name}"))

    def publish_versions(self, name, count):
        """Their base is new to every engine."""
        base = list(large_layer(name))
        for version in range(count):
            internet.publish_image(
                self.site, f"{name}-{version}", base,
                [images.entry("etc/version", b"%d" % version)],
                Cmd=runners.SERVER)

    @classmethod
    def largest_blob(cls, image):
        blobs = cls.site.hosts[0].disk / f"{image}-image/blobs/sha256"
        return max(blobs.iterdir(), key=lambda blob: blob.stat().st_size)

    def stored_megabytes(self, engine):
        return int(engine.host.shell(
            f"du -sxk {engine.store} 2>/dev/null || :").partition("\t")[0]
            or 0) / 1024

    def write_project(self, engine, name, text):
        directory = engine.host.disk / "projects" / name
        directory.mkdir(exist_ok=True)
        (directory / "compose.yaml").write_text(text)

    def servers(self, engine):
        found = 0
        for pid in engine.host.processes():
            with contextlib.suppress(OSError):
                found += pathlib.Path(f"/proc/{pid}/cmdline").read_text(
                    ).startswith("httpd\0")
        return found

    def test_idle(self):
        for engine in self.agora, self.docker:
            wake_ups, share = self.meters[engine].idle_rates(20)
            self.figures.add("idle, wake-ups a second", engine.name, wake_ups)
            self.figures.add("idle, % of a core", engine.name, 100 * share)

    def measure_pulls(self, engine, name):
        """A pull costs what a run does, less a run of a cached image."""
        def add(row, value):
            self.figures.add(row, engine.name, value)
        before = self.stored_megabytes(engine)
        cold, *changed, cached = (
            self.cost(engine, f"once {REGISTRY}/{name}-{version}")
            for version in (*range(VERSIONS), 0))
        cold_cpu = cold.cpu_seconds - cached.cpu_seconds
        add("a cold pull, CPU s", cold_cpu)
        add("a run of a cached image, CPU s", cached.cpu_seconds)
        for one in changed:
            add("one changed layer against a cold pull, CPU",
                (one.cpu_seconds - cached.cpu_seconds) / cold_cpu)
            add("one changed layer against a cold pull, bytes",
                one.received_bytes / cold.received_bytes)
        add(f"{VERSIONS} images on one base, GiB",
            (self.stored_megabytes(engine) - before) / 1024)

    def test_pulls(self):
        for name in (f"pull{number}" for number in range(ROUNDS)):
            self.publish_versions(name, VERSIONS)
            base = self.largest_blob(f"{name}-0")
            self.figures.add("a cold pull, CPU s", "tar", self.cost(
                self.crun, f"mkdir {name}; tar -C {name} -xzf {base}"
            ).cpu_seconds)
            for engine in self.agora, self.docker, self.podman:
                self.measure_pulls(engine, name)

    def test_starts(self):
        for engine in self.agora, self.docker, self.podman:
            self.cost(engine, f"once {REGISTRY}/small")
        for _ in range(ROUNDS):
            for engine in self.meters:
                start = self.cost(
                    engine, f"start {REGISTRY}/small {CONTAINERS}")
                until("all run", lambda: self.servers(engine) == CONTAINERS)
                stop = self.cost(engine, f"stop {CONTAINERS}")
                until("all have ended", lambda: not self.servers(engine))
                for row, value in (
                        ("start, s", start.seconds), ("stop, s", stop.seconds),
                        ("both, CPU s", start.cpu_seconds + stop.cpu_seconds)):
                    self.figures.add(f"{CONTAINERS} containers: {row}",
                                     engine.name, value)

    def test_releases(self):
        self.publish_versions("release", ROUNDS + 1)
        for version in range(ROUNDS + 1):
            for engine in self.agora, self.docker:
                self.write_project(engine, "shop",
                                   runners.project(f"release-{version}", "1"))
                if version == 0:
                    self.cost(engine, "release", "shop")
                    continue
                with requests(
                        f"http://{engine.host.address}:3000/version") as failed:
                    cost = self.cost(engine, "release", "shop")
                self.assertEqual(engine.run("shop", "http 3000/version"),
                                 str(version))
                self.assertFalse(failed and engine is self.agora, failed)
                self.figures.add("a small change of a large image, s",
                                 engine.name, cost.seconds)
                self.figures.add("its failed requests", engine.name,
                                 len(failed))
        for engine in self.agora, self.docker:
            self.cost(engine, "down", "shop")

    def test_settings(self):
        project = json.loads(runners.project("small", "${RELEASE:-0}"))
        project["services"]["web0"]["command"] = [
            *runners.SERVER[:2],
            f"printf $$RELEASE >/etc/version; {runners.SERVER[2]}"]
        for engine in self.agora, self.docker:
            self.write_project(engine, "tuned", json.dumps(project))
            self.cost(engine, "release", "tuned")
        for value in range(1, ROUNDS + 1):
            for engine in self.agora, self.docker:
                with requests(
                        f"http://{engine.host.address}:3000/version") as failed:
                    cost = self.cost(engine, f"change RELEASE={value}", "tuned")
                self.assertEqual(engine.run("tuned", "http 3000/version"),
                                 str(value))
                self.assertFalse(failed and engine is self.agora, failed)
                for row, figure in (
                        ("a changed setting, s", cost.seconds),
                        ("its failed requests", len(failed)),
                        ("no change, s",
                         self.cost(engine, "release", "tuned").seconds)):
                    self.figures.add(row, engine.name, figure)
        for engine in self.agora, self.docker:
            self.cost(engine, "down", "tuned")

    def test_builds(self):
        internet.publish_image(self.site, "base", list(large_layer("base")))
        for version in range(ROUNDS + 1):
            for engine in self.agora, self.docker:
                project = json.loads(runners.project("", "1"))
                for service in project["services"].values():
                    del service["image"]
                    service["build"] = "."
                self.write_project(engine, "built", json.dumps(project))
                folder = engine.host.disk / "projects/built"
                (folder / "version").write_text(str(version))
                (folder / "Dockerfile").write_text(
                    f"FROM {REGISTRY}/base\nRUN touch /installed\n"
                    f"COPY version /etc\nCMD {json.dumps(runners.SERVER)}\n")
                costs = [self.cost(engine, "rebuild", "built")
                         for _ in range(2)]
                self.assertEqual(engine.run("built", "http 3000/version"),
                                 str(version))
                for row, cost in zip(
                        ("one changed line, s", "an unchanged build, s")
                        if version else ("a first build, s",), costs):
                    self.figures.add(row, engine.name, cost.seconds)
        for engine in self.agora, self.docker:
            self.cost(engine, "down", "built")

    def time_project(self, engine, title, **shape):
        for step, command in (("up", "release"), ("edit", "release"),
                              ("down", "down")):
            self.write_project(engine, "site",
                               runners.project("small", step, **shape))
            self.figures.add(f"{title}: {step}, s", engine.name,
                             self.cost(engine, command, "site").seconds)

    def test_projects(self):
        for engine in self.agora, self.docker:
            self.cost(engine, f"once {REGISTRY}/small")
        for _ in range(ROUNDS):
            self.time_project(self.agora, "three instances", replicas=3)
            for engine in self.agora, self.docker:
                self.time_project(engine, "five services", services=5)
