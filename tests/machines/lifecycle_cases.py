# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Cases in which the cluster gets other machines or another release."""
import contextlib
import json

import manual_setup
from batch_workload import short_jobs
from host import until
from outages import leader_last, leading_machine, restart
from production import Production
from verdict import FAILED, KILLED, SHORT, SLOW

# The commit of the previous release, 0.24.
PREVIOUS = "d59bd676"


def add_server(cluster, host, *flags):
    cluster.clients.mark_fault(f"the join of {host.address}")
    cluster.join(host, "server", *flags)
    cluster.masters.append(host)
    cluster.clients.add_balancer(host.address)
    cluster.settle()
    check_members(cluster)


def check_members(cluster):
    voters = {one["address"] for one in cluster.read("masters")["masters"]
              if not one.get("learner")}
    assert voters == set(cluster.master_list.split(",")), voters


def leave(cluster, host):
    cluster.clients.remove_balancer(host.address)
    cluster.clients.mark_fault(f"the leave of {host.address}")
    with cluster.allowing(KILLED):
        host.shell("agorad leave >&2")
        cluster.hosts.remove(host)
        if host in cluster.masters:
            cluster.masters.remove(host)
    assert not host.units, f"{host.units} are still enabled"
    assert not host.crashes(), host.crashes()
    until(f"nothing runs on {host.address}", lambda: not any(host.processes()))
    check_members(cluster)


def replace_servers(cluster):
    """A server joins; the first, which leads, and a worker leave; all boot."""
    first, worker = cluster.masters[0], cluster.hosts[-1]
    assert leading_machine(cluster) is first, "the scheduler has moved"
    add_server(cluster, cluster.add_host())
    leave(cluster, first)
    leave(cluster, worker)
    # The join tokens named only the first server, and so do all settings.
    with cluster.allowing(FAILED, SLOW, KILLED, SHORT):
        with contextlib.ExitStack() as outage:
            for host in cluster.masters:
                outage.enter_context(cluster.clients.avoiding(host.address))
            cluster.clients.mark_fault("the reboot")
            for host in cluster.hosts:
                outage.enter_context(host.powered_off())
    for host in cluster.masters:
        # This uses root's login, and the machine's own scheduler.
        until(f"the scheduler on {host.address} answers", lambda: "/web" in
              host.shell(f"agora --services https://{host.address}:8080 "
                         "app list || true"))
        host.shell("agora status")


def findings(cluster: Production, check: str) -> list[dict]:
    report = json.loads(cluster.tool("doctor", "--output=json").stdout)
    return [finding for finding in report["findings"]
            if finding["check"] == check]


def left_to_upgrade(cluster):
    return findings(cluster, "versions")


def install_previous_release(cluster):
    """On idle machines. They lose the programs that this release lacks."""
    cluster.programs = cluster.programs.with_name(PREVIOUS)
    for host in cluster.hosts:
        host.shell("rm /srv/bin/*")
        host.install(cluster.programs)


def start_previous_release(cluster):
    install_previous_release(cluster)
    manual_setup.start(cluster)


def upgrade_machines(cluster, order=reversed):
    """One at a time, by default the leader's first."""
    old = cluster.programs
    cluster.programs = old.with_name("current")
    for index, host in enumerate(order(leader_last(cluster))):
        assert index == 0 or left_to_upgrade(cluster), "the doctor is blind"
        host.install(cluster.programs)
        restart(host, host.units)
        cluster.settle()
    until("the tenant has followed", lambda: not any(
        host.runs(old / "agorad") for host in cluster.hosts))
    until("the doctor finds nothing left", lambda: not left_to_upgrade(cluster))
    assert [file for host in cluster.masters for file in host.data.glob(
        "master/backups/*before-version*")], "no backup came before the raise"


def upgrade(cluster):
    """The previous release is upgraded amid short tasks, and then joined."""
    leading_machine(cluster)
    with short_jobs(cluster):
        upgrade_machines(cluster)
    for kind, level in ("server", "master"), ("worker", "agent"):
        cluster.tokens[kind] = cluster.agora(
            "token", "create", "--join", level).strip()
    cluster.join(cluster.add_host(), "worker")
    add_server(cluster, cluster.add_host())


def upgrade_leader_last(cluster):
    """The old leader serves upgraded machines, amid short tasks."""
    leading_machine(cluster)
    with short_jobs(cluster):
        upgrade_machines(cluster, order=list)
