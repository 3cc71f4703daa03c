# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Green means that it answers. The judge is a client of a real HAProxy."""
import json
import pathlib
import signal
import subprocess

import agora
from cluster import BIN, eventually, request
from fixture import SLEEP, ServicesTest

HERE = pathlib.Path(__file__).resolve().parent
SERVER = f"exec python3 -S {HERE}/flaky_server.py"
# The kernel accepts its connections, and nothing answers them.
HANGS = ("exec python3 -c 'import os, socket, time; server = socket."
         "create_server((\"\", int(os.environ[\"PORT0\"]))); time.sleep(600)'")


def app(name, command, domain=None, **fields):
    return {"id": f"/{name}", "cmd": command, "cpus": 0.1, "mem": 64,
            "minReadySeconds": 0, "domains": [domain or name], **fields}


class AnswersTest(ServicesTest):
    def setUp(self):
        self.start()
        self.proxy = self.cluster.reserve()
        self.cluster.start(
            "discovery", "discovery", f"--services=http://{self.services}",
            f"--listen={self.cluster.reserve()}", "--haproxy",
            f"--http-listen={self.proxy}",
            f"--work-dir={self.cluster.directory}/discovery")
        self.addCleanup(self.cluster.stop, "discovery")
        eventually(lambda: self.get("endpoints")["balancers"])
        self.release(app("web", f"{SERVER} old"))
        self.assertEqual(self.answer(), "old")

    def tool(self, status, *arguments, stdin=None):
        done = subprocess.run(
            [BIN / "agora", "--master", self.cluster.master_list, *arguments],
            input=stdin, text=True, timeout=120, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def release(self, definition, *flags, status=0, by=("app", "deploy")):
        return self.tool(status, *by, "-", "--wait", *flags,
                         stdin=json.dumps(definition))

    def get(self, path):
        return json.loads(request(self.services, f"/agora/{path}").data)

    def health(self):
        return self.get("health/web")["services"][0]["health"]

    def answer(self, host="web", path="/"):
        response = request(self.proxy, path, None, {"Host": host})
        return (response.data.decode() if response.status == 200
                else response.status)

    def await_stuck(self):
        [running] = json.loads(request(self.services, "/v2/deployments").data)
        path = f"deployments/{running['id']}"
        eventually(lambda: self.get(path)["verdict"]["stuck"])

    def test_a_release_that_does_not_answer_replaces_nothing(self):
        for broken, by in (SLEEP, ("app", "deploy")), (HANGS, ("apply",)):
            served = self.answer()
            self.release(app("web", broken), "--wait-timeout=1s", status=1,
                         by=by)
            self.await_stuck()
            self.assertEqual(self.answer(), served)
            for shown in self.explain("/web"), self.tool(0, "app", "list"):
                self.assertIn("does not answer on $PORT0", shown)
            self.release(app("web", f"{SERVER} {by[0]}"), by=by)
            self.assertEqual(self.answer(), by[0])

    def test_a_release_that_answers_500_replaces_nothing(self):
        broken = app("web", f"{SERVER} bad broken")
        self.assertIn("answers GET / with 500", self.release(
            broken, "--wait-timeout=8s", status=1))
        self.await_stuck()
        self.assertEqual({self.answer() for _ in range(10)}, {"old"})
        # Its own check decides, and the next version fails no worse.
        self.release({**broken, "health": "/health"})
        self.release({**broken, "env": {"V": "2"}})
        self.assertEqual(self.answer(path="/health"), "bad")

    def test_a_release_that_fails_its_check_is_corrected_without_force(self):
        fault = self.cluster.directory / "fault"
        fault.touch()
        self.assertIn("has yet to pass its checks", self.release(
            app("web", f"{SERVER} bad", health=f"/outage{fault}"),
            "--wait-timeout=8s", status=1))
        self.release(app("web", f"{SERVER} new"))
        self.assertEqual(self.answer(), "new")

    def test_a_repeated_release_forgets_the_crashes_before_it(self):
        program = self.cluster.directory / "program"
        shop = app("shop", str(program), backoffFactor=2)
        self.release(shop, status=1)
        program.write_text(f"#!/bin/sh\n{SERVER} shop")
        program.chmod(0o755)
        self.release(shop)
        self.assertEqual(self.answer("shop"), "shop")

    def test_a_slow_starter_and_a_worker_pass(self):
        self.release(app("web", f"sleep 2; {SERVER} new"))
        self.assertEqual(self.answer(), "new")
        for version in "12":
            self.release({"id": "/worker", "cmd": SLEEP, "cpus": 0.1,
                          "minReadySeconds": 0, "env": {"V": version}})

    def test_another_apps_domain_fails_the_release_and_costs_no_route(self):
        staging = app("staging", f"{SERVER} staging", "web")
        output = self.release(staging, status=1)
        self.assertIn("its domain web belongs to /web", output)
        self.assertRegex(output, "agora: /staging is not routed .* belongs to")
        eventually(lambda: "/staging is failing: it is not routed"
                   in self.tool(0, "app", "list"))
        self.release({**staging, "domains": ["staging"]})
        self.assertRegex(
            self.release({**staging, "domains": ["staging", "web"]}, status=1),
            "agora: /staging cannot be routed: .*old version still serves")
        self.assertEqual([self.answer("staging"), self.answer()],
                         ["staging", "old"])

    def test_a_mistyped_domain_changes_nothing(self):
        mistyped = app("web", f"{SERVER} new")
        mistyped["domain"] = mistyped.pop("domains")
        self.assertIn("/web would lose its domains", self.tool(
            1, "app", "deploy", "-", stdin=json.dumps(mistyped)))
        self.release({**mistyped, "id": "/other"}, status=1, by=("apply",))
        self.assertEqual(self.answer(), "old")
        self.assertNotIn("/other", self.tool(0, "app", "list"))

    def test_failing_requests_are_not_fine(self):
        fault = self.cluster.directory / "fault"
        fault.touch()

        def state_after_requests():
            self.answer(path=f"/outage{fault}")
            return self.health()["state"]
        eventually(lambda: state_after_requests() == "failing")
        self.assertRegex(self.tool(0, "app", "list"),
                         r"(?s)/web +failing +1/1.*requests of the last minute")
        self.assertRegex(self.tool(1, "doctor"), "app /web: is failing")
        self.assertIn("is failing", json.dumps(
            self.cluster.get("/agora/app-doctor")))
        self.assertIn(b'agora_app_health{app="/web",state="failing"} 1',
                      request(self.services, "/metrics/prometheus").data)
        fault.unlink()
        eventually(lambda: state_after_requests() == "fine")

    def test_a_silent_balancer_confirms_nothing(self):
        discovery = self.cluster.process("discovery")
        discovery.send_signal(signal.SIGSTOP)
        self.addCleanup(discovery.send_signal, signal.SIGCONT)
        eventually(lambda: self.health()["state"] == "unknown")
        for name in "web", "shop":
            self.assertIn("no balancer reports", self.release(
                app(name, f"{SERVER} new"), "--wait-timeout=8s", status=1))
        self.assertEqual(self.answer(), "old")
        discovery.send_signal(signal.SIGCONT)
        self.tool(0, "app", "wait", "/")
        self.assertEqual([self.answer(), self.answer("shop")], ["new", "new"])

    def test_python_gets_the_verdict_and_the_obstacles(self):
        client = agora.Client(self.cluster.master_list)

        def outcome(definition):
            return client.wait_for_deployment(
                client.deploy_app(definition)["deploymentId"], timeout=120)
        failed = outcome(app("web", "no-such-program", backoffSeconds=0.1))
        self.assertEqual([failed["state"], failed["verdict"]["code"]],
                         ["FAILED", "crashing"])
        self.assertEqual(outcome(app("web", f"{SERVER} new"))["state"],
                         "SUCCEEDED")
        self.assertEqual(self.answer(), "new")
        self.assertRegex(outcome(app("copy", f"{SERVER} x", "web"))["reason"],
                         "belongs to")
        found = client.check_app(
            {**app("big", SLEEP, "web", cpus=99), "domain": "x"})
        self.assertEqual([one["code"] for one in found],
                         ["ignored_key", "domain_taken", "no_agent"])
        self.assertIn("belongs to /web", found[1]["message"])
