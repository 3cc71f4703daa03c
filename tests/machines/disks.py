# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A mount disk and a path disk for a machine, as in docs/operating/disks.md."""
from workload import RESIDENT, TENANT, App

MOUNT = "mount --bind /srv/drive /srv/mount"
RESOURCES = "disk:1000;disk[MOUNT:/srv/mount]:100;disk[PATH:/srv/path]:100"


def resident(kind, tenant=""):
    return App(f"on-{kind}", tenant, {"container": {"volumes": [
        {"containerPath": "data", "persistent": {"type": kind, "size": 10}}]}},
        RESIDENT.id_command)


ON_MOUNT = resident("mount", TENANT)
ON_PATH = resident("path")


def attach(host):
    """The mount does not come back by itself after a reboot."""
    host.shell(f"mkdir /srv/drive /srv/mount /srv/path; {MOUNT}")
    host.stop("agent")
    host.start("agent", resources=RESOURCES)


def stored_ids(cluster, directory):
    return {file.read_text().strip() for host in cluster.hosts
            for file in (host.disk / directory).rglob("id")}
