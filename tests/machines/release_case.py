# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Working and broken releases through each client, judged from outside.

Each release changes one thing in a good definition or program. The judge asks
every balancer, and never Agora.
"""
import concurrent.futures
import contextlib
import dataclasses
import json
import logging
import os
import pathlib
import random
import signal
import subprocess
import threading
import time

import internet
from clients import Instance, fetch
from daily_case import Receiver, add_webhook, await_message
from host import HERE, REGISTRY, until
from pipeline_cases import VENV
from workload import TENANT

# Longer than the slow starters need, and shorter than Agora's own patience.
WAIT_SECONDS = 40
PYTHON = """import agora, json, sys
client = agora.Client(sys.argv[1], ca_file="ca.pem", tenant=sys.argv[2],
                      token=open("admin.token").read().strip())
started = client.deploy_app(json.load(open(sys.argv[3])))
ended = client.wait_for_deployment(started["deploymentId"], int(sys.argv[4]))
sys.exit(ended["state"] != "SUCCEEDED" and ended["reason"])"""


@dataclasses.dataclass
class Release:
    port: int = 8080
    listen: str = "8080"
    before: str = "true"
    program: str = "httpd"
    more_domains: tuple = ()
    domains_key: str = "domains"
    health: bool = False

    def command(self, name, number):
        return (f"mkdir /tmp/www; echo {name} - {number} >/tmp/www/index.html; "
                f"{self.before}; "
                f"exec {self.program} -f -p {self.listen} -h /tmp/www")


WORKING = {
    "plain": Release(),
    "checked": Release(health=True),
    "moved port": Release(port=9000, listen="9000"),
    "slow": Release(before="sleep 12"),
    "slow beside another port": Release(before="httpd -p 7000; sleep 12")}
BROKEN = {
    "wrong port": Release(port=80),
    "checked wrong port": Release(port=80, health=True),
    "moved program": Release(listen="9001"),
    "loopback": Release(listen="127.0.0.1:8080"),
    "checked loopback": Release(listen="127.0.0.1:8080", health=True),
    "never listens": Release(before="sleep 3600"),
    "mistyped program": Release(program="htpd"),
    "taken domain": Release(more_domains=("web.example",)),
    "bad domain": Release(more_domains=("https://x.example",)),
    "mistyped key": Release(domains_key="domain")}


class Site:
    """One app, which one client releases."""

    def __init__(self, cluster, client, tenant=""):
        self.cluster, self.client, self.tenant = cluster, client, tenant
        self.name = f"by-{client}"
        self.balancers = [host.address for host in cluster.masters]
        self.number = 0
        self.requests = 0
        self.wrong = []

    def definition(self, release):
        command = release.command(self.name, self.number)
        domains = {release.domains_key: [f"{self.name}.example",
                                         *release.more_domains],
                   "http": {"httpsOnly": False}}
        if self.client != "up":
            return {"id": f"/{self.name}", "image": f"{REGISTRY}/web",
                    "cmd": command, "port": release.port, "instances": 2,
                    "cpus": 0.01, "mem": 32, **domains,
                    **({"health": "/"} if release.health else {})}
        check = {"test": f"wget -qO- 127.0.0.1:{release.port}",
                 "interval": "1s", "start_period": "30s"}
        return {"name": self.name, "services": {"web": {
            "image": f"{REGISTRY}/web", "command": ["sh", "-c", command],
            "deploy": {"replicas": 2}, "stop_grace_period": "1s",
            "x-agora": {"port": release.port, **domains},
            **({"healthcheck": check} if release.health else {})}}}

    def send(self, release):
        file = self.cluster.directory / f"{self.name}.json"
        file.write_text(json.dumps(self.definition(release)))
        if self.client == "python":
            return subprocess.run(
                [VENV / "bin/python", "-B", "-c", PYTHON,
                 self.cluster.master_list, self.tenant, file,
                 str(WAIT_SECONDS)], capture_output=True,
                cwd=self.cluster.directory, text=True,
                env={"PYTHONPATH": HERE.parents[1] / "tools/python"})
        words = {"deploy": ["app", "deploy"], "apply": ["apply"],
                 "up": ["up", "-f"]}[self.client]
        return self.cluster.tool(*words, file, "--wait",
                                 f"--wait-timeout={WAIT_SECONDS}s",
                                 tenant=self.tenant)

    def answers(self):
        self.requests += len(self.balancers)
        return [fetch(balancer, self.name) for balancer in self.balancers]

    @contextlib.contextmanager
    def browsed(self, has_traffic):
        """Yields the errors of the requests meanwhile."""
        done, lost = threading.Event(), []

        def browse():
            while has_traffic and not done.wait(0.2):
                lost.extend(one for one in self.answers()
                            if not isinstance(one, Instance))
        browser = threading.Thread(target=browse)
        browser.start()
        try:
            yield lost
        finally:
            done.set()
            browser.join()

    def release(self, title, release, works):
        self.number += 1
        with self.browsed(self.number > 1) as lost:
            sent = self.send(release)
            answers = self.answers() + self.answers()
        is_served = set(answers) == {Instance(self.name, "-", str(self.number))}
        logging.info("%s, %s: %s %s", self.name, title, answers, sent.stderr)
        if not (sent.returncode == 0) == is_served == works or lost:
            self.wrong.append(
                f"{self.name}, {title}: status {sent.returncode}, "
                f"{'served' if is_served else 'not served'}, "
                f"{len(lost)} requests lost")

    def play(self, seed):
        draw = random.Random(f"{seed} {self.client}")
        broken = ["wrong port", *draw.sample(sorted(BROKEN), 3)]
        self.release("first", WORKING["plain"], True)
        for title in broken:
            self.release(title, BROKEN[title], False)
            title = draw.choice(sorted(WORKING))
            self.release(title, WORKING[title], True)


def check_false_alarms(cluster, site):
    """A worker, a sleeping app and a dead balancer must all pass."""
    file = cluster.directory / "others.json"
    for version in "12":
        sleeper = Site(cluster, "sleeper").definition(Release())
        file.write_text(json.dumps([
            {"id": "/worker", "cmd": f"exec sleep 36{version}0", "cpus": 0.01},
            {**sleeper, "instances": 1, "env": {"V": version},
             "autoscale": {"min": 0, "max": 1, "sleepAfter": 10}}]))
        cluster.agora("apply", file, "--wait")
        until("it sleeps", lambda: "asleep" in cluster.agora("app", "list"))
        cluster.agora("app", "wait", "/by-sleeper")
    victim = cluster.masters[-1]
    site.balancers.remove(victim.address)
    with cluster.clients.avoiding(victim.address):
        victim.stop("discovery", "KILL")
        site.release("one dead balancer", Release(), True)
        victim.start("discovery")


def servers_of(site):
    page = f"{site.name} - {site.number}\n"
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if ((process / "comm").read_text() == "httpd\n" and
                    (process / "root/tmp/www/index.html").read_text() == page):
                yield int(process.name)


def time_dead_site(cluster, site, has_traffic):
    """Freezes its servers until a channel hears of it."""
    assert not Receiver.bodies, f"false alarms: {Receiver.bodies}"
    servers, began = list(servers_of(site)), time.monotonic()
    for pid in servers:
        os.kill(pid, signal.SIGSTOP)
    with site.browsed(has_traffic):
        await_message(f"/{site.name}", "failing")
        cluster.notes.append(
            f"a dead site {'with' if has_traffic else 'without'} traffic was "
            f"reported after {time.monotonic() - began:.0f} s")
        for pid in servers:
            os.kill(pid, signal.SIGCONT)
        # Only requests that succeed make up for those that have failed.
        await_message(f"/{site.name}", "resolved")


def releases(cluster):
    """Exit 0 exactly if a release is served; a broken one costs no request."""
    internet.publish_web_image(cluster)
    cluster.agora("policy", "set", TENANT, "--user-namespace")
    sites = [Site(cluster, "deploy"), Site(cluster, "apply", TENANT),
             Site(cluster, "up"), Site(cluster, "python")]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda site: site.play(cluster.options.seed), sites))
    wrong = [line for site in sites for line in site.wrong]
    assert not wrong, "; ".join(wrong)
    check_false_alarms(cluster, sites[0])
    assert not sites[0].wrong, sites[0].wrong
    cluster.probe_from_outside()
    add_webhook(cluster, "failing")
    time_dead_site(cluster, sites[1], False)
    time_dead_site(cluster, sites[1], True)
    cluster.notes.append(
        f"judged {sum(site.number for site in sites)} releases by "
        f"{sum(site.requests for site in sites)} requests")
