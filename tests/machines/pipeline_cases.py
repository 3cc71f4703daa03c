# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A tenant's backfill and Python programs, while the leader has no power."""
import contextlib
import json
import subprocess

from host import HERE, until
from network import run
from outages import power_off
from workload import TENANT

TOP = HERE.parents[1]
VENV = TOP / "build/python"
# Summer time begins within them, and each run is on the day before in UTC.
DAYS = [f"2026-03-{day}" for day in range(26, 32)]
BAD_DAY = DAYS[4]
# The third and fourth days are in flight when the power fails.
STEPS = {
    "extract": {
        "schedule": {"cron": "30 0 * * *", "timezone": "Europe/Berlin"},
        "outputs": ["DAY", "PARTS"],
        "cmd": r"printf 'DAY=%s\nPARTS=2\n' $JOB_PLANNED_DATE"
               " >>$AGORA_JOB_OUTPUT"},
    "load": {
        "after": ["extract"], "array": {"countFrom": "PARTS"},
        "cmd": f"case $DAY in {DAYS[2]}|{DAYS[3]}) sleep 15;; esac; "
               f"[ $DAY != {BAD_DAY} ]"},
    "alert": {
        "after": ["load"], "trigger": "failure", "outputs": ["SAID"],
        "cmd": "echo SAID=$DAY $AGORA_JOB_FAILED_STEP >>$AGORA_JOB_OUTPUT"}}


def tenants_machine(cluster):
    """Gives one machine both the leader and the tenant's scheduler."""
    url, = (one["info"]["webui_url"]
            for one in cluster.read("frameworks")["frameworks"]
            if one["info"]["name"] == TENANT)
    host, = (host for host in cluster.masters if host.address in url)
    cluster.lead_from(host)
    cluster.settle()
    return host


def backfill(cluster):
    """A backfill with outputs and a failure step, through a power loss."""
    def runs(step):
        listed = cluster.get(f"/agora/runs?job=/etl/{step}", TENANT)["runs"]
        return [cluster.get(f"/agora/runs/{one['id']}", TENANT)
                for one in sorted(listed, key=lambda one: one["plannedAt"])
                if "backfill" in one and one["state"] != "SKIPPED"]

    def progress():
        return cluster.get("/agora/backfills", TENANT)["backfills"][0]

    victim = tenants_machine(cluster)
    file = cluster.directory / "etl.json"
    file.write_text(json.dumps([
        {"id": f"/etl/{name}", "cpus": 0.05, "mem": 32, "overlap": "allow",
         "atMostOnce": False, **keys} for name, keys in STEPS.items()]))
    cluster.insist("job", "deploy", file, tenant=TENANT)
    with cluster.start_tool(
            "--tenant", TENANT, "job", "backfill", "/etl/extract", "--wait",
            "--from", DAYS[0], "--to", DAYS[-1], "--parallelism=2") as tool:
        try:
            until("the fourth day loads", lambda: len(runs("load")) >= 4)
            power_off(cluster, victim, 20)
            assert tool.wait(300) == 1, f"--wait ended with {tool.returncode}"
        finally:
            tool.kill()
    done = progress()
    assert [done[key] for key in ("state", "succeeded", "failed")] == [
        "FAILED", 5, 1], done
    days = [one["outputs"]["DAY"] for one in runs("extract")]
    assert days == DAYS, days
    parts = [one["array"]["succeeded"] for one in runs("load")]
    assert parts == [0 if day == BAD_DAY else 2 for day in DAYS], parts
    alerts = [one["outputs"] for one in runs("alert")]
    assert alerts == [{"SAID": f"{BAD_DAY} /etl/load"}], alerts


@contextlib.contextmanager
def running_python(cluster, script, *arguments):
    """Yields a program with the package and a tenant's token. It must pass."""
    with subprocess.Popen(
            [VENV / "bin/python", "-B", HERE / script, *arguments],
            cwd=cluster.directory,
            env={"HOME": cluster.directory, "PYTHONPATH": TOP / "tools/python",
                 "AGORA_MASTER": cluster.master_list, "AGORA_CA_FILE": "ca.pem",
                 "AGORA_TOKEN": cluster.tenant_token()}) as program:
        try:
            yield program
            assert program.wait(300) == 0, f"{script} has failed"
        finally:
            program.kill()


def python(cluster):
    """An Executor and Dask on a laptop, through a power loss."""
    packages, = VENV.glob("lib/*/site-packages")
    for host in cluster.hosts:
        host.boot_script = f"mount --bind -r --mkdir {packages} /srv/packages"
        host.shell(host.boot_script)
    run("nft", """table ip laptop { chain in {
        type filter hook input priority 0
        iif eth0 tcp flags & (syn | ack) == syn drop; }; }""")
    victim = tenants_machine(cluster)
    with running_python(cluster, "laptop.py") as laptop:
        until("each machine computes", lambda: laptop.poll() is not None
              or (cluster.directory / "busy").exists(), 300)
        assert laptop.poll() is None, "laptop.py has failed"
        power_off(cluster, victim, 45)
        for host in cluster.hosts:
            (host.disk / "gate").touch()
