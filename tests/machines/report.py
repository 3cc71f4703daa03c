# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A user's pipeline: a backfill, whose outputs an Executor then converts.

Usage: report.py SECONDS, for which each day's first step runs.
"""
import datetime
import os
import sys

import agora

DAYS = [datetime.date(2026, 3, day) for day in range(1, 7)]
STEP = {"cpus": 0.05, "mem": 64, "overlap": "allow"}


def main(seconds):
    client = agora.Client(timeout=180)
    client.deploy_job(
        {**STEP, "id": "/report/read", "outputs": ["DAY"],
         "schedule": {"cron": "30 0 * * *"},
         "cmd": f"sleep {seconds}; "
                "echo DAY=$JOB_PLANNED_DATE >>$AGORA_JOB_OUTPUT"},
        {**STEP, "id": "/report/write", "outputs": ["LINE"], "after": ["read"],
         "cmd": "echo LINE=$DAY >>$AGORA_JOB_OUTPUT"})
    backfill = client.start_backfill("/report/read", DAYS[0], DAYS[-1],
                                     parallelism=3, rerun=True)["id"]
    ended = client.wait_for_backfill(backfill)
    assert ended["state"] == "SUCCEEDED", ended
    lines = sorted(client.run(one["id"])["outputs"]["LINE"]
                   for one in client.runs("/report/write")
                   if one.get("backfill") == backfill)
    with agora.Executor(2, cpus=0.1, mem=128, client=client,
                        python=os.path.realpath(sys.executable)) as pool:
        assert list(pool.map(datetime.date.fromisoformat, lines)) == DAYS, lines


if __name__ == "__main__":
    main(*sys.argv[1:])
