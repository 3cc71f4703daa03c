# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Fills the cluster's memory of ended tasks, without starting a process."""
import contextlib
import signal

from client import Scheduler, scalars, task
from cluster import eventually

REMEMBERED = 1000


def forget_ended_tasks(cluster):
    """Launches tasks on a frozen agent, and marks that agent gone."""
    cluster.add_agent("frozen", "--attributes", "frozen:yes")
    scheduler = Scheduler(cluster.http[cluster.leader()])
    with contextlib.closing(scheduler):
        offer = eventually(lambda: [
            one for one in scheduler.expect("OFFERS")["offers"]
            if one.get("attributes")])[0]
        cluster.process("frozen").send_signal(signal.SIGSTOP)
        small = scalars(cpus=0.002, mem=2)
        tasks = [task(offer, f"flood-{number}", resources=small)
                 for number in range(REMEMBERED + 2)]
        scheduler.accept(
            offer, {"type": "LAUNCH", "launch": {"task_infos": tasks}})
        eventually(lambda: cluster.metric("master/tasks_staging") >= REMEMBERED)
    cluster.kill("frozen")
    cluster.agents.remove("frozen")
    cluster.agora("gone", "--force", offer["agent_id"]["value"])
