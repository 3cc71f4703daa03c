# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Judges scheduled runs, without a clock or I/O. Times are epoch seconds.

The rule for windows is that of Jepsen's test of Chronos: each planned time
needs a completed execution that began within the job's epsilon. That test
accepts extra executions, and does not read the scheduler's records.
"""
import collections

# What Jepsen adds to each window.
FORGIVENESS = 5
# Until a silent machine is noticed, runs may still be sent to it.
NOTICED_WITHIN = 15

Job = collections.namedtuple(
    "Job", "name tenant times duration epsilon at_most_once")
# What a task has printed. `end` is None if it did not complete.
Execution = collections.namedtuple("Execution", "planned start end")
# What the scheduler says of a run.
Run = collections.namedtuple("Run", "planned state is_late attempts")


def is_in_window(job, execution):
    return (execution.end is not None and execution.planned <= execution.start
            <= execution.planned + job.epsilon + FORGIVENESS)


def _problems_of_time(job, run, executions, is_exposed):
    if run.state in ("WAITING", "RUNNING"):
        yield "has not ended"
    if run.state == "SUCCEEDED" and not any(one.end for one in executions):
        yield "has succeeded without a completed execution"
    if len(executions) > run.attempts:
        yield "has an execution that its record lacks"
    if any(one.start < run.planned for one in executions):
        yield "began early"
    if len(executions) > 1 and (job.at_most_once or not is_exposed):
        yield f"began {len(executions)} times"
    if not any(is_in_window(job, one) for one in executions):
        if not is_exposed:
            yield "missed its window"
        elif run.state == "SUCCEEDED" and not run.is_late and run.attempts == 1:
            yield "missed its window, and its record does not say so"


def problems(job, runs, executions, faults):
    """Yields the broken rules. `faults` has the time at which each began.

    A run that a fault catches in flight may miss its window, if its record
    says so, and may begin again, unless its job is at most once.
    """
    seen = {one.planned for one in [*runs, *executions]}
    for planned in sorted(seen | set(job.times)):
        records = [one for one in runs if one.planned == planned]
        if planned not in job.times:
            found = ["was not planned"]
        elif len(records) != 1:
            found = [f"has {len(records)} records"]
        else:
            found = _problems_of_time(
                job, records[0],
                [one for one in executions if one.planned == planned],
                any(-job.duration - FORGIVENESS <= planned - fault
                    <= NOTICED_WITHIN for fault in faults))
        yield from (f"{job.name} at {planned:.0f} {text}" for text in found)
