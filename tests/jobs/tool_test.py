# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora job`, and the example in docs/running/jobs.md."""
import http.server
import os
import re
import threading

from cluster import eventually, request
from tool_fixture import MANUALS, ToolTest

MANUAL = MANUALS / "jobs.md"


class JobCommandsTest(ToolTest):
    def proxy(self, alter):
        """The flag for a proxy that answers `alter(path, status, body)`.

        It closes the connection instead if that is None.
        """
        services = self.services

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = self.rfile.read(int(self.headers["Content-Length"] or 0))
                real = request(services, self.path, body, dict(self.headers),
                               self.command)
                if answer := alter(self.path, real.status, real.data):
                    self.send_response_only(answer[0])
                    self.end_headers()
                    self.wfile.write(answer[1])
            do_POST = do_GET

        server = self.enterContext(
            http.server.HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        self.addCleanup(server.shutdown)
        return f"--services http://127.0.0.1:{server.server_port}"

    def test_the_example_in_the_manual(self):
        jobs, commands = re.findall(
            r"```\w+\n(.*?)```", MANUAL.read_text(), re.S)[:2]
        (self.directory / "etl.yml").write_text(
            jobs.replace("./", f"cd {self.directory} && sh "))
        for name, text in [
                ("extract", "echo extract >>steps"),
                ("convert", "echo $1 | tee -a steps"),
                ("load", "echo loading; mkdir tried || exit 0; exit 7")]:
            (self.directory / name).write_text(text)
        deploy, run, runs, logs, explain, retry = re.findall(
            r"agora ([^#;\n]*)", commands)

        # On the day of the change to summer time, 02:30 does not exist.
        self.assertEqual(len(re.findall(
            "(02:30|03:00):00 CES?T", self.agora(deploy))), 3)
        self.agora("job suspend /etl/extract")
        failed, = re.findall(r"job retry (\S+)` goes", self.agora(run, 7))
        self.assertRegex(self.agora(runs), f"{failed} .* failed +dependency")
        self.assertEqual(self.agora(logs), "loading\n")
        self.assertIn("status 7", self.agora(explain))
        self.agora(retry.replace("RUN", failed) + " --wait")
        self.assertEqual(self.states("/etl/load"), ["SUCCEEDED"])
        self.assertCountEqual((self.directory / "steps").read_text().split(),
                              ["extract", *map(str, range(100))])
        self.agora("job logs /etl/convert --index 100", 4)
        self.assertEqual(self.agora("job logs /etl/convert --index 1"), "1\n")
        self.assertNotRegex(self.agora("job list /etl/extract"), "CES?T")
        self.assertRegex(self.agora("job list /etl/c"),
                         "\n/etl/convert +after /etl/extract .* 100/100 .*\n$")

    def test_wait_and_logs_survive_failovers(self):
        gate = self.directory / "gate"
        self.deploy("/gated", f"echo before; until test -e {gate}; "
                    "do sleep 0.05; done; echo after")
        waiter = self.spawn("job run /gated --wait")
        self.assertIn("waiting for run", waiter.stderr.readline())
        follower = self.spawn("job logs -f /gated")
        self.assertEqual(follower.stdout.readline(), "before\n")
        for act in self.cluster.kill, self.cluster.start:
            act("master1")
            act("services")
        gate.touch()
        self.assertEqual(waiter.wait(120), 0, waiter.stderr.read())
        self.assertEqual(follower.stdout.read(), "after\n")
        self.assertEqual(self.states("/gated"), ["SUCCEEDED"])

    def test_a_task_may_clean_up_after_its_timeout(self):
        self.deploy("/slow", "trap 'echo clean; exit 0' TERM; sleep 600 & wait",
                    timeout=0.5)

        # On a starved machine, the signal may arrive before the trap is set.
        def cleans_up():
            output, _ = self.spawn("job run /slow --wait").communicate()
            self.assertRegex(output, "failed .* exceeded its timeout")
            return self.agora("job logs /slow") == "clean\n"
        eventually(cleans_up)

    def test_a_timeout_holds_through_an_agent_restart(self):
        gate = self.directory / "late-gate"
        self.deploy("/late", f"trap '' TERM; until test -e {gate}; do sleep "
                    "0.05; done", timeout=2, taskKillGracePeriodSeconds=600)
        run = self.ask("job run /late")["id"]
        eventually(lambda: re.search("TASK_(KILLING|FAILED)",
                                     self.agora(f"job show {run}")))
        self.cluster.kill("agent1")
        gate.touch()
        self.cluster.start("agent1")
        eventually(lambda: not self.states("/late --active"))
        self.assertIn("exceeded its timeout", self.agora(f"job show {run}"))

    def test_the_working_directory_has_no_escapes(self):
        self.deploy("/in/folder.2", "pwd")
        self.agora("job run /in/folder.2 --wait")
        self.assertRegex(self.agora("job logs /in/folder.2"), "^/[^%]*$")

    def test_a_failed_array_counts_its_failures(self):
        self.deploy("/part", "test $AGORA_JOB_INDEX != 1", array=3)
        self.assertIn("failed 1/3", self.agora("job run /part --wait", 1))

    def test_logs_of_runs_that_never_started(self):
        self.deploy("/unborn", fetch=[{"uri": f"{self.directory}/no-archive"}])
        self.agora("job run /unborn --wait", 125)
        self.deploy("/unborn", cpus=99)
        self.agora("job run /unborn")
        self.agora("job stop /unborn")
        self.assertIn("no-archive", self.agora("job logs /unborn", 4))

    def test_a_lost_answer_starts_no_second_run(self):
        self.deploy("/once", overlap="allow")
        lost = [None]
        flag = self.proxy(lambda _, *answer: lost.pop() if lost else answer)
        self.agora(f"job run /once --wait {flag}")
        self.assertEqual(self.states("/once"), ["SUCCEEDED"])

    def test_parameters_indexes_and_events(self):
        self.deploy("/greet", 'echo "$WHO" $AGORA_JOB_INDEX', array=2,
                    parameters={"WHO": "nobody"})
        run, = self.ask("job run greet -p 'WHO=a=$b' --wait")["runs"]
        self.assertEqual(self.agora("job logs greet --index 1"), "a=$b 1\n")
        self.assertIn("WHO=a=$b", self.agora(f"job show {run['id']}"))
        self.assertIn(f'/greet run="{run["id"]}" state="SUCCEEDED"',
                      self.agora("events"))
        self.assertNotIn("job_run", self.agora("events --type job_deployed"))

        events = self.spawn("events -f").stdout
        os.set_blocking(events.fileno(), False)
        eventually(lambda: self.agora("job run greet --wait")
                   and b"job_run_changed" in (events.buffer.read() or b""))

    def test_a_run_that_fits_nowhere_is_explained_and_stopped(self):
        self.deploy("/huge", cpus=99)
        self.assertIn("go on after --wait-timeout", self.agora(
            "job run /huge --wait --wait-timeout 1ms", 1))
        eventually(lambda: "cpus" in self.agora("explain job /huge"))
        self.agora("job remove /huge", 1)
        self.agora("job stop /huge --dry-run")
        self.assertEqual(self.states("/huge --active"), ["WAITING"])
        self.agora("job stop /huge")
        self.assertEqual(self.states("/huge"), ["KILLED"])
        self.agora("job run /huge")
        self.agora("job remove /huge --force")
        self.agora("job show huge", 4)

    def waiter_at_step_two(self, folder):
        """`job run --wait` and its run, once /FOLDER/two runs for good."""
        self.deploy(f"/{folder}/one", parameters={"SOURCE": "orders"})
        self.deploy(f"/{folder}/two", "echo $SOURCE; exec sleep 600",
                    after="one")
        self.deploy(f"/{folder}/three", after="two")
        waiter = self.spawn(f"job run /{folder}/one --wait")
        run = waiter.stderr.readline().split()[-1]
        eventually(lambda: self.states(f"/{folder}/two") == ["RUNNING"])
        return waiter, run

    def test_show_and_stop_take_the_whole_workflow(self):
        waiter, run = self.waiter_at_step_two("whole")
        follower = self.spawn("job logs -f /whole/two")
        self.assertEqual(follower.stdout.readline(), "orders\n")
        self.assertIn("would be", self.agora(f"job stop {run} --dry-run"))
        by_job = self.spawn("job stop /whole/one")
        self.assertIn(f"`agora job stop {run}` stops", by_job.stderr.read())
        self.assertRegex(
            self.agora(f"job show {run}"),
            "(?s)verdict +running.*SOURCE=orders.*/whole/one +succeeded.*"
            "/whole/two +running.*/whole/three +pending")
        self.assertIn("is being stopped", self.agora(f"job stop {run}"))
        self.assertEqual(waiter.wait(120), 1)
        self.assertIn("it was stopped", waiter.stderr.read())
        self.assertEqual(self.states("/whole/two"), ["KILLED"])
        self.assertIn("has already failed", self.agora(f"job stop {run}"))
        self.assertEqual(
            self.ask(f"job show {run}")["wholeWorkflow"]["state"], "FAILED")

    def test_wait_fails_if_steps_are_removed_meanwhile(self):
        waiter, _ = self.waiter_at_step_two("cut")
        for job in "three", "two":
            self.agora(f"job remove /cut/{job} --force")
        self.assertEqual(waiter.wait(120), 1)
        self.assertIn("the job was removed", waiter.stderr.read())

        self.deploy("/cut/one", "exec sleep 600")
        waiter = self.spawn("job run /cut/one --wait")
        waiter.stderr.readline()
        self.agora("job remove /cut/one --force")
        self.assertEqual(waiter.wait(120), 1)
        self.assertIn("has no verdict", waiter.stderr.read())

    def test_wait_names_each_step_that_did_not_run(self):
        self.deploy("/ml/split")
        self.deploy("/ml/train", after="split")
        self.deploy("/ml/predict", after=["split", "train"])
        self.assertRegex(self.agora("job run /ml/train --wait"),
                         "/ml/predict +succeeded")
        self.deploy("/ml/weekly")
        self.deploy("/ml/report", after=["split", "weekly"])
        self.assertRegex(self.agora("job run /ml/weekly --wait"),
                         "/ml/report +skipped .* waits for /ml/split")
        self.agora("job suspend /ml/predict")
        self.assertIn("/ml/predict did not run: the job was suspended",
                      self.agora("job run /ml/train --wait", 1))

    def test_every_view_shows_one_health(self):
        self.deploy("/ill/hangs", "exec sleep 600", schedule="R//PT1S")
        self.deploy("/ill/fails", "exit 3", retries=1, backoffSeconds=0)
        self.deploy("/ill/huge", cpus=99)
        self.agora("job run /ill/fails --wait", 3)
        self.agora("job run /ill/huge")
        for job, state, more in (("/ill/hangs", "overdue", "is still active"),
                                 ("/ill/fails", "crashing", "2 restarts"),
                                 ("/ill/huge", "never fits", "empty cluster")):
            eventually(lambda: state in self.agora(f"job list {job}"))
            for line in "job show", "explain job":
                self.assertRegex(self.agora(f"{line} {job}"),
                                 f"[Hh]ealth:? +{state}.*{more}")
            self.assertIn(f"job {job}: {state}", self.agora("doctor", 1))
            self.assertIn(
                f'agora_job_health{{id="{job}",state="{state}"}} 1',
                request(self.services, "/metrics/prometheus").data.decode())
            self.agora(f"job remove {job} --force")

    def test_dry_runs_change_nothing(self):
        self.deploy("/dry")
        before = self.ask("job show /dry")
        self.assertIn('cmd: "true" -> "date"', self.agora(
            "job deploy - --dry-run", stdin="[{id: dry, cmd: date}]"))
        for verb in "run", "suspend", "remove":
            self.assertIn("would be", self.agora(f"job {verb} dry --dry-run"))
        self.assertEqual(self.ask("job show /dry"), before)
        self.agora("job suspend /dry")
        self.assertIn("(suspended)", self.agora("job show /dry"))
        self.agora("job resume /dry")
        self.assertFalse(self.ask("job show /dry")["suspended"])

    def test_bad_input_is_refused_with_its_place(self):
        for keys, text in [("after: [b]", "/(1)/after"),
                           ("schedule: 0 0 30 2 *", "/(1)/schedule"),
                           ("retry: 2", "did you mean retries?"),
                           ("tenant: other", "several tenants")]:
            self.assertIn(text, self.agora(
                "job deploy -", 1,
                "[{id: bad/a, cmd: x}, {id: bad/b, cmd: x, %s}]" % keys))
        self.assertIn("has no jobs", self.agora("job deploy -", 1, "[]"))
        self.assertIn("use `agora job deploy`", self.agora(
            "app deploy -", 1, "{kind: job, id: bad, cmd: x}"))
        self.assertEqual(self.ask("job list /bad")["jobs"], [])
        for line in "remove ''", "remove ../a", "run a -p X", "retry /a":
            self.agora(f"job {line}", 2)
        for verb in "run", "runs", "logs", "retry", "stop", "resume", "remove":
            self.agora(f"job {verb} missing", 4)
