# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs each Snakemake job as a temporary Agora job with one run."""
import os
import re
import secrets
import shlex
import shutil
import threading
import time
from collections.abc import AsyncIterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from snakemake_interface_common.exceptions import WorkflowError
from snakemake_interface_executor_plugins.executors.base import SubmittedJobInfo
from snakemake_interface_executor_plugins.executors.remote import RemoteExecutor
from snakemake_interface_executor_plugins.jobs import JobExecutorInterface
from snakemake_interface_executor_plugins.settings import SharedFSUsage

import agora

from ._definition import merged, parse_keys, resource_keys

# Long enough for a suspended laptop to still find its results.
REMOVE_AFTER = "72h"
EXPLAIN_AFTER_SECONDS = 5
FAILURE_LINES = 40
NAME_CHARACTERS = 80


@dataclass
class _Submission:
    job: str
    # When to say why it has not started; infinite once that is settled.
    explain_at: float
    may_have_ended: bool = False


class Executor(RemoteExecutor):
    """One thread follows the events, and marks the runs that may have ended.

    Snakemake's status thread then reads only those.
    """

    # The interface of workflows lacks the source cache.
    workflow: Any

    def __init__(self, workflow: Any, logger: Any) -> None:
        if workflow.remote_execution_settings.immediate_submit:
            raise WorkflowError("Agora does not support --immediate-submit.")
        self._folder = f"/snakemake/{secrets.token_hex(4)}"
        self._submissions: dict[str, _Submission] = {}
        self._wake = threading.Event()
        self._failure: agora.Error | None = None
        settings = workflow.executor_settings
        try:
            self._keys = parse_keys(settings.definition, "--agora-definition")
            self._client = agora.Client(context=settings.context,
                                        tenant=settings.tenant)
            self._caller = self._client.read_master("/agora/whoami")
            self._events = self._client.job_events()
        except agora.Error as error:
            raise WorkflowError(f"Agora: {error}") from None
        # This starts the status thread, which needs the fields above.
        super().__init__(workflow, logger)
        # Tasks read long lists of inputs there, perhaps as another user.
        shutil.copymode(os.path.dirname(self.tmpdir), self.tmpdir)
        threading.Thread(target=self._follow_events, daemon=True).start()

    def get_job_exec_prefix(self, job: JobExecutorInterface) -> str:
        # Snakemake's caches are in the user's home. A task of another user or
        # of a tenant cannot write there, and uses its sandbox instead.
        cache = shlex.quote(str(self.workflow.sourcecache.runtime_cache_path))
        prefix = (f'cache={cache}; [ -w "$cache" ] || cache="$PWD/.cache"; '
                  '[ -w "$HOME" ] || export HOME="$PWD"')
        if self.workflow.storage_settings.assume_common_workdir:
            prefix += f" && cd {shlex.quote(str(self.workflow.workdir_init))}"
        return prefix

    def additional_general_args(self) -> str:
        return '--runtime-source-cache-path "$cache"'

    def run_job(self, job: JobExecutorInterface) -> None:
        rule = re.sub(r"[^A-Za-z0-9_]", "-", job.name)[:NAME_CHARACTERS]
        name = f"{self._folder}/{rule}-{job.jobid}-{job.attempt}"
        submission = _Submission(name, time.monotonic() + EXPLAIN_AFTER_SECONDS)
        # The run's events may come before the answer to its start.
        self._submissions[name] = submission
        try:
            self._client.deploy_job({**self._definition(job), "id": name})
            run = self._client.start_run(name)["id"]
        except agora.Error as error:
            # An exception would make Snakemake cancel the other jobs too.
            self._remove(name)
            self.report_job_error(SubmittedJobInfo(job), f"Agora: {error}\n")
            return
        self.logger.info(f"Job {job.jobid} is the Agora job {name}.")
        self.report_job_submission(
            SubmittedJobInfo(job, run, {"submission": submission}))
        self._wake.set()

    def print_job_error(self, job_info: SubmittedJobInfo, msg: Any = None,
                        **options: Any) -> None:
        super().print_job_error(job_info, msg, **options)
        # Snakemake discards the message of a group.
        if msg and job_info.job.is_group():
            self.logger.error(msg)

    # The base class declares a coroutine, but iterates over a generator.
    async def check_active_jobs(  # type: ignore[override]
        self, active_jobs: list[SubmittedJobInfo]
    ) -> AsyncIterator[SubmittedJobInfo]:
        if self._failure:
            raise WorkflowError(f"Agora: {self._failure}")
        for done, info in enumerate(active_jobs):
            try:
                if not self._report_end(info):
                    yield info
            except agora.Unavailable:
                # Tasks outlast an outage of the masters, so the workflow waits.
                for rest in active_jobs[done:]:
                    yield rest
                return

    async def sleep(self) -> None:
        # Nothing else runs on this thread's event loop.
        self._wake.wait(1)
        self._wake.clear()

    def cancel_jobs(self, active_jobs: list[SubmittedJobInfo]) -> None:
        """`active_jobs` lacks those being checked, so shutdown() kills all."""

    def shutdown(self) -> None:
        self.wait = False
        self._wake.set()
        self._events.close()
        super().shutdown()  # type: ignore[no-untyped-call]
        for name in list(self._submissions):
            if not self._remove(name):
                self.logger.error(f"Jobs in {self._folder} may still run; see "
                                  "`agora job list`.")
                break

    def _definition(self, job: JobExecutorInterface) -> dict[str, Any]:
        storage = self.workflow.storage_settings
        keys = merged(self._keys, parse_keys(
            job.resources.get("agora"), "the resource agora"))
        env = dict(self.envvars())
        exposed = sorted(set(env) - set(keys["env"]))
        if exposed and self._caller["secure"]:
            raise agora.Error(
                f"the cluster would store {', '.join(exposed)} unencrypted; "
                "give each a secret or a text, as in --agora-definition "
                f"'{{env: {{{exposed[0]}: {{secret: NAME}}}}}}'")
        if SharedFSUsage.SOFTWARE_DEPLOYMENT in storage.shared_fs_usage:
            env.setdefault("PATH", os.environ.get("PATH", os.defpath))
        return merged(
            resource_keys(job.threads, job.resources,
                          not storage.assume_common_workdir),
            {"cmd": self.format_job_exec(job), "env": env,
             "removeAfter": REMOVE_AFTER}, keys)

    def _follow_events(self) -> None:
        while self.wait and not self._failure:
            try:
                for event in self._events:
                    self._note(event)
            except agora.Unavailable as error:
                self.logger.info(f"Waiting for Agora: {error}")
            except agora.Error as error:
                self._failure = error

    def _note(self, event: dict[str, Any]) -> None:
        submission = self._submissions.get(event.get("job", ""))
        if event["eventType"] == "connected":
            for one in list(self._submissions.values()):
                one.may_have_ended = True
        elif not submission or event["eventType"] == "job_deployed":
            return
        elif event.get("state") == "RUNNING":
            submission.explain_at = float("inf")
        elif event.get("state") != "WAITING":
            submission.may_have_ended = True
        self._wake.set()

    def _report_end(self, info: SubmittedJobInfo) -> bool:
        """Tells Snakemake the job's result; false if it has none yet."""
        assert info.aux and info.external_jobid
        submission: _Submission = info.aux["submission"]
        if not submission.may_have_ended:
            self._explain_wait(submission)
            return False
        submission.may_have_ended = False
        try:
            run = self._client.run(info.external_jobid)
        except agora.NotFound:
            run = {"state": "KILLED", "reason": "its job was removed"}
        except agora.Unavailable:
            submission.may_have_ended = True
            raise
        if run["state"] in ("WAITING", "RUNNING"):
            return False
        failure = None if run["state"] == "SUCCEEDED" else self._describe(run)
        self._remove(submission.job)
        if failure:
            self.report_job_error(info, failure)
        else:
            self.report_job_success(info)
        return True

    def _explain_wait(self, submission: _Submission) -> None:
        if time.monotonic() < submission.explain_at:
            return
        # On a full cluster, one explanation stands for all that wait.
        for one in list(self._submissions.values()):
            one.explain_at = max(one.explain_at, time.monotonic() + 60)
        submission.explain_at = float("inf")
        with suppress(agora.NotFound):
            why = self._client.explain_job(submission.job)
            self.logger.info("\n  ".join(
                [f"{submission.job} has not started:", *why["reasons"]]))

    def _describe(self, run: dict[str, Any]) -> str:
        lines = [f"Agora: {run.get('reason', run['state'])}"]
        for attempt in run.get("attempts", [])[-1:]:
            task = attempt["taskId"]
            lines.append(f"The end of `agora logs {task}`:")
            try:
                lines += [f"    | {line['text']}" for line
                          in self._client.logs(task, tail=FAILURE_LINES)]
            except agora.Error as error:
                lines.append(str(error))
        return "\n".join(lines) + "\n"

    def _remove(self, name: str) -> bool:
        """Also kills its run. What fails here is tried again at shutdown."""
        try:
            with suppress(agora.NotFound):
                self._client.remove_job(name, force=True)
        except agora.Error:
            return False
        self._submissions.pop(name, None)
        return True
