# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Exit status 0 of --wait means that the apps work.

`python3 verdicts_test.py FILE` writes the backup of a crashing app; run it as
root.
"""
import json
import os
import pathlib
import subprocess
import sys

from cluster import BIN, eventually, request
from fixture import SLEEP, ServicesTest

ROOT = pathlib.Path(__file__).parents[2]
BACKUP = ROOT / "tests/compatibility/health/crashing-1.backup"
PROMTOOL = ROOT / "build/servers/usr/bin/promtool"
QUICK = {"cpus": 0.1, "mem": 32, "backoffSeconds": 0.1}
CHECKED = {"healthChecks": [{
    "protocol": "COMMAND", "command": {"value": "test -e ready"},
    "delaySeconds": 0, "intervalSeconds": 0.1}]}


class Verdicts(ServicesTest):
    def begin(self, *arguments, definition=None):
        """Starts the admin tool, with `definition` as its last argument."""
        if definition is not None:
            file = self.cluster.directory / "definition.json"
            file.write_text(json.dumps(definition))
            arguments += (file,)
        return self.enterContext(subprocess.Popen(
            [BIN / "agora", *arguments], text=True, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env={**self.cluster.environment,
                 "AGORA_MASTER": self.cluster.master_list}))

    def begin_deploy(self, app, *flags, **fields):
        tool = self.begin("app", "deploy", "--force", "--wait", *flags,
                          definition={"id": app, **QUICK, **fields})
        self.addCleanup(tool.kill)
        return tool

    def expect(self, tool, status, last_line=""):
        output = tool.communicate(timeout=90)[0]
        self.assertEqual(tool.returncode, status, output)
        self.assertRegex(output.splitlines()[-1], last_line or "^", output)
        return output

    def health(self, app):
        answer = json.loads(request(self.services, f"/agora/health{app}").data)
        return answer.get("services", [{"health": {}}])[0]["health"]

    def await_state(self, app, state):
        eventually(lambda: self.health(app).get("state") == state)

    def test_a_rollback_after_a_restart_withdraws_the_release(self):
        def release_after(*commands):
            for command in commands:
                self.cluster.agora("app", command, "/web", "--wait")
            [task] = self.tasks("/web")
            return eventually((self.sandbox(task) / "stdout").read_text)

        self.start()
        for name, commands in (("good", ["restart", "rollback"]), ("bad", [])):
            self.deploy("/web", cmd=f"echo {name}; {SLEEP}", minReadySeconds=0)
            self.assertEqual(release_after(*commands), name + "\n")
        self.assertEqual(release_after("restart", "restart", "rollback"),
                         "good\n")

    def test_show_names_the_image_and_the_domains(self):
        self.start()
        self.deploy("/web", instances=0, image="web:1.2", port=80,
                    domains=["web.example", "www.web.example"])
        self.assertRegex(
            self.cluster.agora("app", "show", "/web"),
            "image +web:1.2\ndomains +web.example, ?www.web.example\n")

    def test_a_program_that_does_not_work_fails_the_command(self):
        self.start()
        missing = "crashes: no-such-program: not found"
        self.expect(self.begin_deploy("/typo", cmd="no-such-program"), 1,
                    f"^agora: /typo {missing}")
        self.assertRegex(self.cluster.agora("app", "list"),
                         r"/typo +crashing +[01]/1 +\d+ restarts?")
        self.expect(self.begin_deploy("/many", cmd="exit 3", instances=8), 1,
                    "/many crashes: command exited with status 3")
        self.expect(self.begin_deploy("/args", args=["no-such-program"]), 1,
                    "/args crashes: .*no-such-program")
        self.expect(
            self.begin_deploy("/checked", cmd="no-such-program", **CHECKED), 1,
            f"/checked {missing}")
        dies = {"cmd": "echo bye >&2; sleep 1; exit 1", "minReadySeconds": 60}
        for _ in range(2):
            self.expect(self.begin_deploy("/dies", **dies), 1,
                        r"/dies crashes: bye \(command exited with status 1\)")
        for command in ("scale", "/dies", "2"), ("restart", "/typo", "--force"):
            self.expect(self.begin("app", *command, "--wait"), 1, "crashes")
        self.expect(self.begin_deploy("/typo", cmd=SLEEP), 0, "succeeded")
        self.assertEqual(self.health("/typo"),
                         {"state": "fine", "restarts": 0, "reason": ""})
        self.expect(self.begin_deploy("/typo", cmd="no-such-program"), 1,
                    f"/typo {missing}")
        self.assertEqual(len(self.tasks("/typo")[:1]), 1)

    def test_a_pod_in_a_group_is_watched_too(self):
        self.start()
        group = {"id": "/shop", "apps": [{"id": "a", "cmd": SLEEP, **QUICK}],
                 "pods": [{"id": "p", "containers": [{
                     "name": "one", "resources": {"cpus": 0.1, "mem": 32},
                     "exec": {"command": {"shell": "exit 4"}}}]}]}
        self.expect(self.begin("app", "deploy", "--wait", definition=group), 1,
                    "/shop/p crashes")
        self.assertRegex(self.cluster.agora("app", "list"),
                         r"/shop/p \(pod\) +crashing")

    def test_a_checked_app_may_crash_until_what_it_needs_is_there(self):
        self.start()
        needed = self.cluster.directory / "database"
        tool = self.begin_deploy(
            "/web", cmd=f"test -e {needed} && touch ready && {SLEEP}",
            **CHECKED)
        eventually(lambda: self.health("/web").get("restarts", 0) > 6)
        self.assertEqual(self.health("/web")["state"], "crashing")
        needed.touch()
        self.expect(tool, 0, "succeeded")
        self.assertEqual(self.health("/web")["state"], "fine")

    def test_one_failure_or_a_cause_that_is_gone_is_no_crash(self):
        self.start()
        needed = self.cluster.directory / "needed"
        self.expect(self.begin_deploy(
            "/once", cmd=f"test -e {needed} && {SLEEP}; touch {needed}"), 0)
        needed.unlink()
        web = {"id": "/web", "cmd": f"test -e {needed} && {SLEEP}", **QUICK,
               "backoffSeconds": 0.001, "backoffFactor": 1000,
               "maxLaunchDelaySeconds": 1000}
        self.expect(self.begin("apply", definition=web), 0)
        self.await_state("/web", "crashing")
        needed.touch()
        self.expect(self.begin("apply", "--wait", definition=web), 0)
        self.assertEqual(self.health("/web")["state"], "fine")

    def test_a_job_that_is_applied_as_an_app_fails_each_time(self):
        self.start()
        for _ in range(2):
            self.expect(self.begin("apply", "--wait", definition={
                "id": "/report", "cmd": "echo done", **QUICK}), 1,
                r"/report crashes: .* may be a job \(kind: job\)")

    def test_an_app_that_goes_away_while_it_is_watched(self):
        self.start()
        slow = {"cmd": SLEEP, "minReadySeconds": 600}

        def watched(app):
            tool = self.begin_deploy(app, **slow)
            while "minReadySeconds" not in (line := tool.stdout.readline()):
                self.assertTrue(line)
            return tool
        tool = watched("/a")
        self.cluster.agora("app", "destroy", "/a")
        self.expect(tool, 1, "/a was removed meanwhile")
        tool = watched("/b")
        self.deploy("/b", wait=False)
        self.expect(tool, 1, "/b was replaced by another version")
        self.expect(self.begin_deploy("/c", "--wait-timeout=2s", **slow), 1,
                    "--wait-timeout")

    def test_the_watch_goes_on_through_a_failover(self):
        self.start()
        fault = self.cluster.directory / "fault"
        tool = self.begin_deploy(
            "/web", minReadySeconds=600,
            cmd=f"until test -e {fault}; do sleep 0.1; done; exit 5")
        eventually(lambda: "minReady" in self.health("/web").get("reason", ""))
        self.cluster.kill("services")
        fault.touch()
        self.cluster.start("services")
        self.expect(tool, 1, "/web crashes: command exited with status 5")

    def test_what_cannot_work_is_said_at_once(self):
        self.start()
        secret = {"cmd": SLEEP, "secrets": {"db": {"source": "password"}},
                  "env": {"DB": {"secret": "db"}}}
        output = self.expect(self.begin_deploy("/secret", **secret), 1,
                             "/secret crashes: .*--secure")
        self.assertRegex(output, "warning: /secret cannot start: .*--secure")
        for fields, missing in (
                ({"cpus": 64}, "cpus:64"),
                ({"gpus": 1}, "gpus:1"),
                ({"constraints": [["rack", "IS", "a"]]}, "rack:IS:a"),
                ({"networks": [{"mode": "container", "name": "blue"}]},
                 "the network blue")):
            for flags in ["--dry-run"], []:
                output = self.expect(self.begin(
                    "app", "deploy", "--force", *flags, definition={
                        "id": "/big", "cmd": SLEEP, **fields}), 0)
                self.assertRegex(output, f"warning: /big never .*{missing}")
            self.await_state("/big", "never fits")
        self.expect(
            self.begin_deploy("/big", "--wait-timeout=3s", cmd=SLEEP, cpus=64),
            1, "--wait-timeout: /big never fits: .*cpus:64")
        self.assertNotIn("warning", self.expect(self.begin_deploy(
            "/db", cmd=SLEEP, minReadySeconds=0, container={"volumes": [
                {"containerPath": "data", "persistent": {"size": 1}}]}), 0))

    def test_a_job_is_checked_as_an_app_is(self):
        self.start()
        job = {"kind": "job", "id": "/train", "cmd": "true", "gpus": 1,
               "secrets": {"db": {"source": "password"}},
               "env": {"DB": {"secret": "db"}}}
        for command in (["job", "deploy", "--dry-run"],
                        ["apply", "--dry-run", "--force"], ["job", "deploy"]):
            output = self.expect(self.begin(*command, definition=job), 0)
            self.assertRegex(output, "warning: /train never fits: .*gpus:1")
            self.assertRegex(output, "warning: /train cannot start: .*--secure")

    def test_a_canary_without_room_or_its_job_is_warned_of(self):
        self.start()
        web = {"id": "/web", "cmd": SLEEP, "cpus": 3, "minReadySeconds": 0,
               "canary": {"steps": [{"percent": 50, "seconds": 5}]}}
        self.expect(self.begin("app", "deploy", "--wait", definition=web), 0)
        checked = {**web, "canary": {**web["canary"], "check": "/smoke"}}
        self.assertIn("the job /smoke, does not exist", self.expect(self.begin(
            "app", "deploy", "--dry-run", definition=checked), 0))
        for command in ["app", "deploy", "--dry-run"], ["apply"]:
            self.assertIn("/web: its canary needs room", self.expect(self.begin(
                *command, definition={**web, "env": {"NEW": "1"}}), 0))

    def test_a_dry_run_refuses_a_locked_app(self):
        self.start()
        self.deploy("/big", wait=False, cpus=64)
        for flags in ["--dry-run"], []:
            self.expect(self.begin("app", "scale", "/big", "2", *flags), 1,
                        "is still running; wait for it, or use --force")
        self.expect(
            self.begin("app", "scale", "/big", "2", "--dry-run", "--force"), 0)

    def test_the_alerts_fire_on_the_metrics(self):
        self.start()
        self.deploy("/typo", wait=False, cmd="exit 1")
        self.deploy("/big", wait=False, cpus=64)
        self.await_state("/typo", "crashing")
        self.await_state("/big", "never fits")
        lines = request(self.services, "/metrics/prometheus").data.decode()
        series = [{"series": line.rpartition(" ")[0], "values": "1x20"}
                  for line in lines.splitlines()
                  if line.startswith("agora_app_health")]
        firing = [{"labels": f'{{alertname="{name}", app="{app}"}}', "value": 1}
                  for name, app in (("AgoraAppCrashing", "/typo"),
                                    ("AgoraAppStuck", "/big"))]
        file = self.cluster.directory / "alerts.json"
        file.write_text(json.dumps({
            "rule_files": [str(ROOT / "docs/examples/app-alerts.yml")],
            "tests": [{"interval": "1m", "input_series": series,
                       "promql_expr_test": [{
                           "expr": 'count by (alertname, app) '
                                   '(ALERTS{alertstate="firing"})',
                           "eval_time": "15m", "exp_samples": firing}]}]}))
        subprocess.run([PROMTOOL, "test", "rules", file], check=True)

    def write_backup(self, file):
        self.start()
        # In another cluster it runs, and never passes its check.
        self.deploy("/web", wait=False, **CHECKED,
                    cmd=f"test -e {self.cluster.directory} && exit 3; {SLEEP}",
                    backoffSeconds=0.001, backoffFactor=1000)
        self.await_state("/web", "crashing")
        self.cluster.agora("backup", file)

    def test_a_stored_crash_keeps_its_restarts(self):
        self.check_stored_crash(BACKUP)

    def test_a_stored_crash_with_a_cause_opens(self):
        self.check_stored_crash(BACKUP.with_name("crashing-2.backup"))

    def check_stored_crash(self, backup):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        self.start_from_backup(backup)
        self.assertEqual(self.health("/web"), {
            "state": "crashing", "restarts": 3, "code": "command_failed",
            "reason": "command exited with status 3"})


if __name__ == "__main__":
    test = Verdicts()
    try:
        test.write_backup(sys.argv[1])
    finally:
        test.doCleanups()
