# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Scenarios of the probing image. Each yields its facts as (name, value)."""
import functools
import pathlib

import internet
from images import entry
from project import REBOOT, START_SECONDS, STEPS
from real_images import directory

PLACES = {"own-files": "/own", "image-volume": "/image-volume",
          "named-volume": "/named", "anonymous-volume": "/anonymous",
          "empty-bind": "/empty", "filled-bind": "/filled", "tmpfs": "/scratch",
          "shared-memory-files": "/dev/shm"}
VOLUMES = ["named:/named", "/anonymous", "./empty:/empty", "./filled:/filled"]
# The image has a file in each of these, which a volume gets and a bind hides.
COVERED = ["/named", "/anonymous", "/empty", "/filled", "/fixed", "/scratch"]
MOUNTS = {
    "volumes": [*VOLUMES, "./fixed:/fixed:ro", "./file:/file", "/new"],
    "tmpfs": ["/scratch"], "secrets": ["secret"], "configs": ["config"],
    "command": [*COVERED, "/file", "/new", "/filled/settings",
                "/run/secrets/secret", "/config"]}
# The keys of the service, by project.
SETTINGS = {
    "plain": {},
    "user": {"user": "web"},
    "number": {"user": "4321"},
    "init": {"init": True},
    "read-only": {"read_only": True, "tmpfs": ["/tmp"]},
    "few-capabilities": {"cap_drop": ["ALL"],
                         "cap_add": ["CHOWN", "SETUID", "SETGID"],
                         "security_opt": ["no-new-privileges:true"]},
    "settings": {"working_dir": "/missing", "shm_size": "128m",
                 "hostname": "chosen", "environment": {"PORT": "3000"},
                 "mem_limit": "256m", "ulimits": {"stack": 1 << 22},
                 "extra_hosts": ["extra:10.0.0.99"], "group_add": ["77"],
                 "sysctls": {"net.core.somaxconn": 777}},
    "mounts": MOUNTS,
    "user-mounts": {**MOUNTS, "user": "web"}}
# A policy, and the statuses with which the program exits in turn.
POLICIES = {"always": (0, 1), "unless-stopped": (0, 1), "on-failure": (1, 0),
            "on-failure:2": (1, 1, 1), "no": (1,), "unset": (0,)}
# Longer than either engine waits before one of the first restarts.
RESTART_SECONDS = 15


def publish(site):
    layer = [entry("probe", pathlib.Path(__file__).with_name("probe")
                   .read_bytes())]
    for path in ("/image-volume", *COVERED):
        layer += [directory(path[1:], 1234, 0o775),
                  entry(f"{path[1:]}/of-image")]
    internet.publish_image(site, "probe", layer, Entrypoint=["/probe"],
                           Env=["HOST=0.0.0.0"], Volumes={"/image-volume": {}})


def await_facts(project):
    return project.require(project.inside("cat /dev/shm/facts"), START_SECONDS)


def start(project, **keys):
    project.define(
        {"probe": {"image": "probe", **keys}},
        dict.fromkeys(("filled/settings", "fixed/settings", "file", "secret",
                       "config"), "1"),
        volumes={"named": {}}, secrets={"secret": {"file": "secret"}},
        configs={"config": {"file": "config"}})
    project.up()
    return await_facts(project)


def see_process(project):
    for line in start(project, **SETTINGS[project.name]).splitlines():
        fact, value = line.split("=", 1)
        yield f"{fact}:{project.name}", value
    yield f"exec:{project.name}", project.run(project.inside(
        "echo $(id -u) $(id -g) $PWD $RELEASE"))


def see_data(project):
    """Marks each place before each step, and looks for the marks after it."""
    def ask(script):
        return project.require(project.inside(script))

    start(project, volumes=VOLUMES, tmpfs=["/scratch"])
    project.write({"filled/early": ""})
    project.up()
    yield "unwritten-bind:local-edit", "early" in ask("ls /filled")
    for step in STEPS:
        await_facts(project)
        marks = " ".join(f"{path}/{step}" for path in PLACES.values())
        before = ask("rm -f /named/stopped; mkdir -p /own; "
                     f"touch {marks} && hostname")
        yield from project.take(step)
        yield f"same-hostname:{step}", before == ask("hostname")
        yield f"graceful-stop:{step}", ask("cat /named/stopped || :")
        kept = ask(f"ls {marks} || :").split()
        for place, path in PLACES.items():
            yield f"{place}:{step}", f"{path}/{step}" in kept
    before = project.require(project.start_time())
    project.up()
    yield "same-process:repeated-up", before == project.run(
        project.start_time())
    project.write({"empty/added": "", "filled/added": ""})
    project.up()
    for bind in "empty", "filled":
        yield f"{bind}-bind:local-edit", "added" in ask(f"ls /{bind}")
        yield (f"{bind}-bind:local-copy",
               (project.directory / bind / STEPS[-1]).exists())


def see_stop_signal(project):
    start(project, volumes=["named:/named"], stop_signal="SIGUSR1")
    yield from project.take("restart")
    yield "graceful-stop:signal", project.run(
        project.inside("cat /named/stopped"))


def see_restarts(policy, project):
    """Only a wait can show that a program is not started again."""
    def runs(*other_than):
        return bool(project.run(project.start_time(*other_than),
                                RESTART_SECONDS))

    # Without `x-agora`, "no" would make a job, for whose end `up` waits.
    start(project, restart=policy, **{"x-agora": {"minReadySeconds": 0}})
    restarts = []
    for status in POLICIES[policy]:
        await_facts(project)
        before = project.require(project.start_time())
        project.run(project.inside(f"echo {status} >/dev/shm/end"))
        restarts.append(runs(before))
        if not restarts[-1]:
            break
    yield f"restarted:{policy}", restarts
    yield REBOOT
    yield f"runs-after-reboot:{policy}", runs()
    project.up()
    yield f"runs-after-up:{policy}", runs()


def see_unhealthy_port(project):
    start(project, ports=["6090:80"], healthcheck={
        "test": "! ls /dev/shm/sick || ! echo >>/dev/shm/sick",
        "interval": "200ms", "retries": 1},
        entrypoint=["sh", "-c", "echo up | tee /tmp/a /dev/shm/facts; "
                    "exec httpd -fh /tmp"])
    yield "published-port:healthy", project.run("http 6090/a", START_SECONDS)
    project.require(project.inside("touch /dev/shm/sick"))
    project.require(project.inside("test -s /dev/shm/sick"), START_SECONDS)
    yield "published-port:unhealthy", project.run(
        "if http 6090/a; then exit 1; fi", RESTART_SECONDS) is None


SCENARIOS = {
    "data": see_data, "unhealthy": see_unhealthy_port,
    "stop-signal": see_stop_signal,
    **{f"restart-{policy.replace(':', '-')}":
       functools.partial(see_restarts, policy) for policy in POLICIES},
    **dict.fromkeys(SETTINGS, see_process)}
