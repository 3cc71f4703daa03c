# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Backfills, failure steps, outputs, and docs/running/pipelines.md."""
import json
import re

from cluster import eventually
from job_fixture import PAST_DAYS, job
from tool_fixture import MANUALS, ToolTest

RANGE = "--from 2025-01-01 --to 2025-01-03"


class PipelineTest(ToolTest):
    def test_the_example_in_the_manual(self):
        jobs, commands = re.findall(
            r"```\w+\n(.*?)```", (MANUALS / "pipelines.md").read_text(),
            re.S)[:2]
        (self.directory / "etl.yml").write_text(jobs.replace(
            '* * *"', '* * * 2025,2099", dialect: metronome'))
        deploy, backfill, rerun, runs, show = re.findall(
            r"agora ([^#\n]*)", commands)
        self.agora(deploy)
        self.assertIn("3 of 3 would run", self.agora(f"{backfill} --dry-run"))
        self.assertEqual(self.agora("job backfills /etl/extract"),
                         "no backfills\n")
        self.assertIn("3/3: 3 succeeded", self.agora(backfill))
        self.assertIn("3/3: 3 skipped", self.agora(backfill))
        self.agora(rerun)
        # In UTC, that time is on the day before.
        self.assertEqual(self.agora("job logs /etl/load"),
                         "loading 1200 rows of 2025-01-02 into staging\n")
        self.assertEqual(self.agora("job logs /etl/convert --index 1"),
                         "converting 2025-01-02/new users.csv\n")
        self.deploy("/etl-other")
        self.agora("job run /etl-other")
        listed = self.ask(runs)["runs"]
        self.assertEqual(
            {run["job"] for run in listed if run["state"] != "SKIPPED"},
            {"/etl/extract", "/etl/convert", "/etl/load", "/etl/cleanup"})
        self.assertRegex(self.agora(show.replace("RUN", listed[0]["id"])),
                         "(?s)/etl/alert +skipped.*/etl/extract +ROWS +1200")

    def test_a_failed_time_is_reported_and_alone_runs_again(self):
        self.agora("job deploy -", stdin=json.dumps([
            job("/day/work", 'test $JOB_PLANNED_DATE != "$BAD"',
                schedule=PAST_DAYS, parameters={"BAD": "2025-01-02"}),
            job("/day/alert", "echo $AGORA_JOB_FAILED_STEP", after="work",
                trigger="failure")]))
        self.assertIn("after /day/work (on failure)", self.agora("job list"))
        line = f"job backfill /day/work {RANGE} --wait"
        run, = re.findall(r"2025-01-02 00:00:00 UTC +(\S+) +/day/work failed",
                          self.agora(line, 1))
        alert = self.ask(f"job show {run}")["wholeWorkflow"]["steps"][1]
        self.assertEqual(self.agora(f"job logs {alert['run']}"), "/day/work\n")
        self.assertIn("1 succeeded, 2 skipped", self.agora(f"{line} -p BAD="))

    def test_a_cleanup_removes_only_what_the_failed_step_named(self):
        scratch = self.directory / "scratch"
        (scratch / "other").mkdir(parents=True)
        self.agora("job deploy -", stdin=json.dumps([
            job("/tidy/work", f'test "$END" || exit 1; mkdir {scratch}/mine; '
                'echo DIR=mine >>$AGORA_JOB_OUTPUT; eval "$END"',
                outputs=["DIR"], parameters={"END": ""}),
            job("/tidy/clean", f'rm -rf "{scratch}/$DIR"', after="work",
                trigger="always"),
            job("/tidy/alert", "true", after="work", trigger="failure")]))
        for end, status in ("false", 1), ("kill${IFS}-9${IFS}$$", 137), ("", 1):
            self.agora(f"job run /tidy/work --wait -p END={end}", status)
            self.assertEqual(list(scratch.glob("*")), [scratch / "other"])
        self.assertRegex(self.agora("job runs /tidy/clean"),
                         "failed .* not run, .* lacks DIR of /tidy/work")
        alert = self.ask("job runs /tidy/alert")["runs"][0]
        self.assertEqual((alert["state"], alert["missingInputs"]),
                         ("SUCCEEDED", {"DIR": "/tidy/work"}))
        self.assertRegex(self.agora(f"job show {alert['id']}"),
                         "missing:? +DIR of /tidy/work")
        self.assertIn("ran without DIR", self.agora("explain job /tidy/alert"))

    def test_wait_survives_a_restart_of_the_scheduler(self):
        days, gate = self.directory / "days", self.directory / "gate"
        self.deploy("/gated", f"echo $JOB_PLANNED_DATE >>{days}; "
                    f"until test -e {gate}; do sleep 0.05; done",
                    schedule=PAST_DAYS)
        waiter = self.spawn(f"job backfill /gated {RANGE} --wait")
        self.assertIn("waiting for backfill", waiter.stderr.readline())
        eventually(days.exists)
        self.cluster.kill("services")
        gate.touch()
        self.cluster.start("services")
        self.assertEqual(waiter.wait(120), 0, waiter.stderr.read())
        self.assertEqual(days.read_text().split(),
                         ["2025-01-01", "2025-01-02", "2025-01-03"])

    def test_stop_ends_a_backfill_by_its_id_or_by_its_job(self):
        self.deploy("/huge", cpus=999, schedule=PAST_DAYS)
        for by_id in True, False:
            name = self.ask(f"job backfill /huge {RANGE}")["id"]
            eventually(lambda: "WAITING" in self.states("/huge"))
            stop = f"job stop {name if by_id else '/huge'}"
            self.agora(f"{stop} --dry-run")
            self.assertRegex(self.agora("job backfills"),
                             f"{name} +/huge +running")
            self.agora(stop)
            eventually(
                lambda: self.ask(f"job show {name}")["state"] == "KILLED")
        self.assertEqual(self.states("/huge"), ["KILLED"] * 2)

    def test_bad_input_names_its_cause(self):
        self.deploy("/often", schedule="* * * * *", suspended=True)
        self.deploy("/big", "printf 'A=%20000s' x >$AGORA_JOB_OUTPUT",
                    outputs=["A"], required=["WHO"])
        for line, status, cause in [
            ("backfill /often --from 2025-01-01", 2, "--to"),
            ("backfill /often --from 2025-01-02 --to 2025-01-01", 1, "before"),
            ("backfill /often --from 2025-01-01 --to 2025-12-31", 1, "100000"),
            (f"backfill /big {RANGE} -p WHO=me", 1, "schedule"),
            ("run /big", 1, "WHO"),
            ("run /big -p WHO=me --wait", 1, "16 KiB"),
            ("runs /nothing", 4, "/nothing"),
        ]:
            with self.subTest(line):
                self.assertRegex(self.agora(f"job {line}", status), cause)
