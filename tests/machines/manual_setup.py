# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Nodes without `agorad init`, as in docs/reference/manual-setup.md."""
import re
import shutil

from host import USERS, until


def start_node(host, unit, **settings):
    """Also does the work of the package: a user, and its directories."""
    user = USERS[unit]
    data, logs = f"/var/lib/agora/{unit}", f"/var/log/agora/{unit}"
    host.shell(f"""getent passwd {user} || useradd --system --user-group {user}
                   install -d -o {user} -g {user} {data} {logs}""")
    if unit != "services":
        settings["work_dir"] = data
    host.start(unit, log_file=f"{logs}/agorad.log", **settings)


def login(cluster, host, unit, level):
    """Gives a node a token, and returns the settings for that."""
    shutil.copy(cluster.directory / "ca.pem", host.settings)
    (host.settings / f"{unit}.token").write_text(
        cluster.insist("token", "create", "--name", unit, "--level", level))
    return {"ca_file": "/etc/agora/ca.pem",
            "token_file": f"/etc/agora/{unit}.token"}


def start_masters(cluster):
    """Returns the join token of agents."""
    peers = ",".join(f"{host.number}={host.address}:7050"
                     for host in cluster.masters)
    first, *others = cluster.masters
    start_node(first, "master", id=1, peers=peers, secure="true",
               bootstrap="true")
    output = first.logs / "master.journal"
    until("there are keys", lambda: "Keep a copy" in output.read_text())
    agent_join, join = re.findall(r"--join (\S+)", output.read_text())
    cluster.copy_credentials()
    for host in others:
        start_node(host, "master", id=host.number, peers=peers, join=join)
    return agent_join


def start_agent(cluster, host, join):
    start_node(host, "agent", master=cluster.master_list, join=join,
               listen=f"{host.address}:7051", cgroups_root=host.cgroups)


def start_discovery(cluster, host, **settings):
    schedulers = ",".join(f"https://{one.address}:8080"
                          for one in cluster.masters)
    start_node(host, "discovery", services=schedulers, **settings,
               **login(cluster, host, "discovery", "balancer"))


def start(cluster):
    """In place of Production.start(), for a release that has no `init`."""
    join = start_masters(cluster)
    for host in cluster.masters:
        start_agent(cluster, host, join)
        start_node(host, "services", master=cluster.master_list, root="true",
                   listen=f"{host.address}:8080",
                   **login(cluster, host, "services", "operator"))
        start_discovery(cluster, host, http_listen=f"{host.address}:80",
                        **(cluster.proxy_settings or {"haproxy": "true"}))
    cluster.start_services()
    start_agent(cluster, cluster.add_host(), join)
    cluster.settle()
