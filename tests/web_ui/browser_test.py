# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Starts real clusters, and runs the Playwright scenarios against them."""

import json
import os
import shutil
import subprocess
import unittest

from client import Scheduler
from cluster import BIN, Cluster, eventually, request
from flood import forget_ended_tasks
from https_test import Site
from identity_provider import Provider
from pebble import Pebble
from queue_process import put, scheduler
from secure import TASK_USER, SecureTest
from traffic_test import BalancedTest

MARKUP = "<img src=x onerror=alert(1)><b id=injected>bold</b>"


def run_scenario(cluster, name, **facts):
    """The scenario may ask for "kill NODE" on file descriptor CONTROL_FD."""
    orders, control = os.pipe()
    killed = []
    with subprocess.Popen(
        ["timeout", "600", "node", f"{name}.js"], pass_fds=[control],
        cwd=os.path.dirname(__file__),
        env={**os.environ, "CONTROL_FD": str(control),
             "CLUSTER": json.dumps({"http": cluster.http, **facts})},
    ) as scenario, open(orders) as lines:
        os.close(control)
        for line in lines:
            killed.append(line.split()[1])
            cluster.kill(killed[-1])
    # Only a leader can end the tasks.
    for node in killed:
        cluster.start(node)
    assert scenario.returncode == 0, f"{name}.js failed"


def start_root(cluster, *tenants):
    # The tenants' user may not reach the build directory.
    program = shutil.copy(BIN / "agorad", cluster.directory)
    cluster.start_services("--root", "--tenant-program", program)
    for tenant in tenants:
        cluster.agora("tenant", "create", tenant, "--limit", "cpus:2;mem:1024")


class OperateTest(unittest.TestCase):
    def test_operate(self):
        with Cluster(masters=3, agents=3, resources="cpus:4;mem:4096;disk:4096",
                     agent_flags=["--attributes", "rack:a1"]) as cluster:
            start_root(cluster, "search", "search/ranking")
            agent = cluster.get("/slaves")["slaves"][0]["id"]
            cluster.agora("reserve", agent, "--role", "search", "disk:512")
            cluster.agora("volume", "create", agent, "index", "--role",
                          "search", "--size", "256")
            eventually(lambda: not any(
                one.get("learner")
                for one in cluster.get("/masters")["masters"]))
            leader = cluster.leader()
            Scheduler(cluster.http[leader], name=MARKUP).close()
            run_scenario(cluster, "operate", leader=leader, markup=MARKUP)


class PitfallsTest(unittest.TestCase):
    def test_pitfalls(self):
        with Cluster() as cluster:
            run_scenario(cluster, "pitfalls", services=cluster.start_services())


class DailyTest(unittest.TestCase):
    def test_daily(self):
        with Cluster(agents=2, resources="cpus:4;mem:4096;disk:999") as cluster:
            services = cluster.start_services()
            file = cluster.directory / "definitions.json"
            file.write_text(json.dumps([
                {"id": "/shop/web", "instances": 2, "cpus": 0.5, "mem": 64,
                 "domains": ["shop.example"], "env": {"NOTE": MARKUP},
                 "cmd": 'echo "$NOTE"; echo "Timeout (db)" >&2; '
                        "python3 -m http.server -b 127.0.0.1 $PORT0 "
                        ">/dev/null 2>&1 & "
                        "while sleep 1; do echo request $((i+=1)); done"},
                {"id": "/shop/db", "cmd": "exec sleep 600", "cpus": 0.2,
                 "volumes": {"data": "64MiB"}},
                {"id": "/shop/worker", "cpus": 0.1,
                 "cmd": "echo no queue >&2; exit 3"},
                {"id": "/train", "cmd": "true", "cpus": 99}]))
            cluster.agora("app", "deploy", file)
            file.write_text('{"id": "/report", "cmd": "echo no data; exit 1"}')
            cluster.agora("job", "deploy", file)
            cluster.agora("job", "run", "/report", "--wait", check=False)
            run_scenario(cluster, "daily", markup=MARKUP, services=services)


class CanaryTest(BalancedTest):
    def test_canary(self):
        self.release("new", {"percent": 20}, {"percent": 50})
        rule = {"min": 2, "max": 3, "requestsPerSecond": 1000}
        request(self.services, "/v2/apps/web?force=true",
                json.dumps({"autoscale": rule}), method="PATCH")
        load = self.enterContext(subprocess.Popen(
            ["wrk", "-t1", "-c2", "-d10m", "-HHost: web",
             f"http://{self.proxies['haproxy']}/slow"],
            stdout=subprocess.DEVNULL))
        self.addCleanup(load.kill)
        run_scenario(self.cluster, "canary")


class DemandsTest(unittest.TestCase):
    def test_demands(self):
        with Cluster() as cluster:
            cluster.start_services()
            file = cluster.directory / "apps.json"
            file.write_text(json.dumps([
                {"id": "/huge", "cmd": "true", "cpus": 99},
                {"id": "/filler", "cmd": "exec sleep 600", "cpus": 4,
                 "preemptible": True, "priority": 3}]))
            cluster.agora("app", "deploy", file)
            eventually(lambda: cluster.metric("master/tasks_running"))
            cluster.agora("run", "--name", "urgent", "--", "true")
            run_scenario(cluster, "demands")


class RuntimeTest(unittest.TestCase):
    def test_runtime(self):
        with Cluster() as cluster, subprocess.Popen(
            [BIN / "agora", "run", "--name", "sleeper", "--", "sleep", "600"],
            env={**os.environ, "AGORA_MASTER": cluster.master_list},
        ) as framework:
            try:
                run_scenario(cluster, "runtime")
            finally:
                framework.terminate()


class NotificationsTest(unittest.TestCase):
    def test_notifications(self):
        with Cluster(agents=0) as cluster:
            cluster.agora("notify", "add", "ops", "--on=crashing",
                          "--app=/shop", f"--slack=http://{cluster.reserve()}")
            cluster.agora("notify", "test", "ops", check=False)
            run_scenario(cluster, "notifications")


class NetworkTest(unittest.TestCase):
    def test_network(self):
        # This agent cannot join, so it leaves the machine's network alone.
        with Cluster(agent_flags=["--cni-plugins", "/nonexistent"]) as cluster:
            cluster.start_services()
            cluster.agora("network", "enable", check=False)
            file = cluster.directory / "app.yaml"
            file.write_text("{id: /shop/db, cmd: sleep 600, instances: 0,"
                            " network: cluster, allow: ['serach:/web']}")
            cluster.agora("app", "deploy", file)
            run_scenario(cluster, "network")


class HistoryTest(unittest.TestCase):
    def test_history(self):
        with Cluster() as cluster:
            cluster.start_services()
            file = cluster.directory / "definition.json"
            file.write_text('{"id": "/web", "cmd": "exec sleep 600"}')
            cluster.agora("app", "deploy", file, "--wait")
            file.write_text('{"id": "/etl", "cmd": "echo last words; exit 3"}')
            cluster.agora("job", "deploy", file)
            cluster.agora("job", "run", "/etl", "--wait", check=False)
            forget_ended_tasks(cluster)
            Scheduler(cluster.http["master1"], name="<b>bold</b>").close()
            run_scenario(cluster, "history")


class TwoTenants(SecureTest):
    def setUp(self):
        start_root(self.cluster, "mine", "other")
        for tenant in "mine", "other":
            self.agora(
                "--tenant", tenant, "app", "deploy", "-", "--wait",
                stdin=json.dumps({
                    "id": f"/{tenant}-app", "cpus": 0.1, "mem": 32,
                    "cmd": "echo runs as $(id -un); exec sleep 600"}))

    def run_scenario(self, name, **facts):
        run_scenario(
            self.cluster, name, user=TASK_USER,
            agora=[str(BIN / "agora"), "--master", self.cluster.master_list],
            environment=self.cluster.environment, **facts)


class LoginTest(TwoTenants):
    def test_login(self):
        self.agora("policy", "set", "other", "--bursting")
        self.agora("secret", "set", "db", "--tenant", "other", stdin="old")
        self.agora("--tenant", "other", "app", "deploy", "-", "--wait",
                   stdin="{id: keyed, cmd: exec sleep 600, cpus: 0.1,"
                         " env: {KEY: {secret: db}}}")
        self.agora("secret", "set", "db", "--tenant", "other", stdin="new")
        self.run_scenario(
            "login", admin=self.cluster.token,
            viewer=self.create_token("--tenant", "mine", "--level", "viewer"))


class JobsTest(TwoTenants):
    def test_jobs(self):
        def deploy(flags, *jobs):
            self.agora("job", "deploy", "-", *flags, stdin=json.dumps(
                [{"cmd": "sleep 1", "cpus": 0.1, **job} for job in jobs]))
        deploy(
            [], {"id": "/etl/extract", "cmd": 'sleep 1; echo "$NOTE"',
                 "parameters": {"NOTE": "none"}, "description": MARKUP,
                 "schedule": {"cron": "30 2 1 * *", "timezone": "Asia/Tokyo"}},
            {"id": "/etl/convert", "after": ["extract"], "array": 4,
             "cmd": "sleep 1; echo part $AGORA_JOB_INDEX; "
                    "test $AGORA_JOB_INDEX != 2"},
            {"id": "/etl/check", "after": ["extract"]},
            {"id": "/etl/load", "after": ["extract", "convert", "check"]},
            {"id": "/huge", "cpus": 99})
        for tenant in "mine", "other":
            deploy(["--tenant", tenant],
                   {"id": f"/{tenant}-job", "cmd": "echo runs as $(id -un)",
                    "schedule": {"repeat": "R5//PT3S"}, "overlap": "allow"})
        self.run_scenario(
            "jobs", admin=self.cluster.token, markup=MARKUP,
            viewer=self.create_token("--tenant", "mine", "--level", "viewer"))


class BackfillsTest(TwoTenants):
    def test_backfills(self):
        jobs = [
            {"id": "/etl/extract",
             "cmd": 'echo "COPY=$NOTE" >$AGORA_JOB_OUTPUT',
             "parameters": {"NOTE": "none"}, "outputs": ["COPY"],
             "schedule": {"cron": "30 0 * * * 2025,2099",
                          "dialect": "metronome", "timezone": "Europe/Berlin"}},
            {"id": "/etl/load", "after": "extract", "parameters": {"BAD": ""},
             "outputs": ["ROWS"],
             "cmd": "case $JOB_PLANNED_DATE in $BAD) exit 1;; "
                    "*-04) exec sleep 600; esac; "
                    "echo ROWS=1 >$AGORA_JOB_OUTPUT"},
            {"id": "/etl/alert", "after": "load", "trigger": "failure",
             "cmd": "true"}]
        self.agora("job", "deploy", "-", "--tenant", "mine",
                   stdin=json.dumps([{"cpus": 0.1, **job} for job in jobs]))
        self.run_scenario(
            "backfills", markup=MARKUP, operator=self.create_token(
                "--tenant", "mine", "--level", "operator"))


class CertificatesTest(Site):
    def test_certificates(self):
        self.start_balancer("balancer")
        # The CA's challenges go to a port on which nothing listens.
        self.configure(*Pebble(self, self.cluster.reserve()).flags)
        self.serve("/web", "web.example,*.web.example")
        self.await_problem("web.example", "acme: error")
        run_scenario(self.cluster, "certificates", admin=self.cluster.token)


class QueueTest(SecureTest):
    def test_queue(self):
        with scheduler(self.cluster, BIN.parent / "tests/my-queue",
                       "--role", "team") as queue:
            self.assertEqual(put(queue.address, "a", command="true",
                                 constraints=[f"rack:LIKE:{MARKUP}"]), 201)
            run_scenario(
                self.cluster, "queue", markup=MARKUP,
                viewer=self.create_token("--role", "team", "--level", "viewer"))


class SsoTest(TwoTenants):
    shape = {"masters": 3}

    def test_sso(self):
        eventually(lambda: not any(
            one.get("learner")
            for one in self.cluster.get("/masters")["masters"]))
        leader = self.cluster.leader()
        standby = next(one for one in self.cluster.masters if one != leader)
        provider = self.enterContext(Provider(
            {"user1": ["team"]}, [f"https://{self.cluster.http[standby]}/ui/"]))
        self.agora("sso", "set", "--issuer", provider.issuer,
                   "--client-id", "agora")
        for tenant, level in ("mine", "operator"), ("other", "viewer"):
            self.agora("sso", "grant", "team", "--tenant", tenant,
                       "--level", level)
        self.run_scenario("sso", leader=leader, standby=standby)
