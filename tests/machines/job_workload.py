# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Repeating jobs whose tasks print when they begin and end."""
import collections
import datetime
import json
import logging
import random
import re
import time

from host import until
from job_verdict import FORGIVENESS, Execution, Job, Run, is_in_window, problems
from workload import TENANT

JOBS = 24
# The seconds for deploying them, and those in which they are due.
LEAD = 20
SPAN = 190


def epoch_seconds(text):
    return datetime.datetime.fromisoformat(text).timestamp()


def random_job(chance, number, start):
    """As in Jepsen's test, the interval rules out overlap."""
    duration, epsilon = chance.randrange(10), chance.randrange(10, 30)
    interval = duration + epsilon + FORGIVENESS + 1
    first = start + chance.randrange(interval)
    return Job(f"/job-{number}", TENANT if number % 3 == 0 else "",
               range(first, start + SPAN, interval),
               duration, epsilon, at_most_once=number % 2 == 0)


def definition(job):
    first = time.strftime("%FT%TZ", time.gmtime(job.times.start))
    return {
        "id": job.name, "cpus": 0.05, "mem": 32,
        "cmd": f"echo began {job.name} $AGORA_JOB_PLANNED_AT $(date +%s.%N); "
               f"sleep {job.duration} && echo ended $(date +%s.%N)",
        "atMostOnce": job.at_most_once,
        # A run on a lost machine must not hold up the next one.
        "overlap": "allow",
        "schedule": {"repeat": f"R{len(job.times)}/{first}/PT{job.times.step}S",
                     "startingDeadline": f"{job.epsilon}s"}}


class JobWorkload:
    def __init__(self, cluster):
        """Returns when the first jobs are due."""
        self._cluster = cluster
        self._faults = []
        self._start = int(time.time()) + LEAD
        chance = random.Random(cluster.options.seed)
        self._jobs = [random_job(chance, number, self._start)
                      for number in range(JOBS)]
        file = cluster.directory / "jobs.json"
        for tenant in ("", TENANT):
            file.write_text(json.dumps([definition(job) for job in self._jobs
                                        if job.tenant == tenant]))
            cluster.insist("job", "deploy", file, tenant=tenant)
        assert time.time() < self._start, "the jobs were deployed too late"
        time.sleep(self._start - time.time())

    def mark_fault(self, name):
        self._cluster.clients.mark_fault(name)
        self._faults.append(time.time())

    def start_workflow(self):
        """A diamond whose slow branch outlasts the next fault's beginning."""
        file = self._cluster.directory / "workflow.json"
        file.write_text(json.dumps([
            {"id": f"/diamond/{name}", "after": after, "cpus": 0.05, "mem": 32,
             "cmd": f"sleep {seconds}"}
            for name, after, seconds in (
                ("first", [], 0), ("fast", ["first"], 0),
                ("slow", ["first"], 15), ("join", ["fast", "slow"], 0))]))
        self._cluster.insist("job", "deploy", file)
        return json.loads(self._cluster.insist(
            "job", "run", "/diamond/first", "--output", "json"))["id"]

    def check_workflow(self, run):
        def read():
            return self._cluster.get(f"/agora/runs/{run}/workflow", "")
        until("the workflow has a verdict",
              lambda: read()["state"] != "RUNNING")
        workflow = read()
        assert workflow["state"] == "SUCCEEDED", workflow
        runs = {one["job"]: one for one in workflow["runs"]}
        assert len(runs) == len(workflow["steps"]) == 4, workflow
        assert (runs["/diamond/slow"]["endedAt"]
                <= runs["/diamond/join"]["createdAt"]), workflow

    def _executions(self):
        found = collections.defaultdict(list)
        for file in self._cluster.directory.glob("*/data/agent/**/stdout"):
            for name, planned, start, end in re.findall(
                    r"began (\S+) (\S+) (\S+)\n(?:ended (\S+))?",
                    file.read_text()):
                found[name].append(Execution(
                    epoch_seconds(planned), float(start),
                    float(end) if end else None))
        return found

    def _runs(self, job):
        def get(path):
            return self._cluster.get(f"/agora/runs{path}", job.tenant)
        until(f"the runs of {job.name} have ended",
              lambda: not get(f"?job={job.name}&active=true")["runs"])
        for listed in get(f"?job={job.name}")["runs"]:
            run = get(f"/{listed['id']}")
            logging.info("%s", run)
            yield Run(epoch_seconds(run["plannedAt"]), run["state"],
                      run.get("startedLate"), len(run.get("attempts", ())))

    def check(self):
        """Waits for the last planned runs, and judges all."""
        time.sleep(max(0, self._start + SPAN + FORGIVENESS - time.time()))
        runs = {job: list(self._runs(job)) for job in self._jobs}
        executions = self._executions()
        met = {(job, one.planned) for job in self._jobs
               for one in executions[job.name] if is_in_window(job, one)}
        logging.info("%d of %d windows met by %d executions; faults at %s",
                     len(met), sum(len(job.times) for job in self._jobs),
                     sum(map(len, executions.values())), self._faults)
        broken = [text for job in self._jobs for text in problems(
            job, runs[job], executions[job.name], self._faults)]
        assert not broken, "; ".join(broken)
