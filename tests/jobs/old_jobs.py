# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Jobs as Metronome and Chronos write them, going by their sources."""


def metronome_job(name, cmd="true", run=(), **fields):
    return {"id": name, **fields, "run": {
        "cmd": cmd, "cpus": 0.1, "mem": 32, "disk": 0, **dict(run)}}


def chronos_job(name, command="true", **fields):
    if "parents" not in fields:
        fields.setdefault("schedule", "R/2190-01-01T02:00:00.000Z/PT24H")
    return {"name": name, "command": command, "owner": "ops@example.org",
            "disabled": False, "async": False, **fields}


VOLUME = {"containerPath": "/data", "hostPath": "/srv/data", "mode": "RO"}
FILE = {"uri": "file:///srv/a.zip", "extract": False, "executable": True,
        "cache": True}

# These two are stored, and never run.
FULL_METRONOME_JOB = metronome_job(
    "prod.full", description="All keys", labels={"team": "data"}, run={
        "gpus": 1, "user": "nobody", "maxLaunchDelay": 60, "artifacts": [FILE],
        "env": {"A": "1", "KEY": {"secret": "key"}}, "volumes": [VOLUME],
        "secrets": {"key": {"source": "db"}}, "taskKillGracePeriodSeconds": 9,
        "ucr": {"image": {"id": "images.invalid/etl", "forcePull": True}},
        "networks": [{"mode": "container/bridge"}],
        "restart": {"policy": "ON_FAILURE", "activeDeadlineSeconds": 0},
        "placement": {"constraints": [
            {"attribute": "rack", "operator": "IS", "value": "r1"}]}})
FULL_CHRONOS_JOB = chronos_job(
    "Full job #1", "/bin/etl", shell=False, arguments=["-v", "a b"], retries=5,
    schedule="R3/2190-01-31T02:00:00.000+09:00/P1M", epsilon="PT30M",
    scheduleTimeZone="Asia/Tokyo", description="All keys", ownerName="Ops",
    cpus=0.5, mem=64, disk=10, softError=True, highPriority=True,
    concurrent=True, maxCompletionTime=90, runAsUser="nobody", executor="",
    fetch=[{**FILE, "output_file": "b.zip"}], uris=[FILE["uri"]],
    environmentVariables=[{"name": "A", "value": "1"}],
    constraints=[["rack", "EQUALS", "r1"]], successCount=0, lastError="",
    container={"type": "DOCKER", "image": "images.invalid/etl",
               "network": "BRIDGE", "networkInfos": [], "volumes": [VOLUME],
               "forcePullImage": True,
               "parameters": [{"key": "workdir", "value": "/data"}]})
