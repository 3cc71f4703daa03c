# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a stranger gets from the machines' ports, and from their links."""
import contextlib
import http.client
import logging
import ssl
import struct
import sys

from host import HERE, Host
from links import captured
from marked_shop import PAGE, PAGE_WORDS, visit_all
from outside import used_ports
from production import Production
from restore_judge import query

sys.path.append(str(HERE.parent / "security"))
from actor_port import (AGENT, EXECUTOR, REPLICA, SCHEDULER, TOOL,  # noqa: E402
                        open_session)

SITE_PORTS = {"80/tcp", "443/tcp"}
# Each of Agora's HTTP servers has one of these.
PRIVATE_PATHS = "/state", "/v2/apps", "/catalog"
ROW_WORDS = "row-of-the-shop"


def statuses_without_token(cluster: Production, address: str,
                           number: int) -> set[int]:
    """Empty if the port does not speak HTTPS as one of the cluster's nodes."""
    trust = ssl.create_default_context(cafile=cluster.directory / "ca.pem")
    statuses = set()
    for path in PRIVATE_PATHS:
        link = http.client.HTTPSConnection(address, number, timeout=10,
                                           context=trust)
        with contextlib.suppress(OSError, http.client.HTTPException), \
                contextlib.closing(link):
            link.request("GET", path)
            statuses.add(link.getresponse().status)
    return statuses


def refuses_sessions(cluster: Production, address: str, number: int) -> bool:
    """Whether an actor port refuses every kind of peer without credentials."""
    with contextlib.suppress(OSError, struct.error):
        refusals = [open_session(f"{address}:{number}", kind,
                                 cluster.directory / "ca.pem", name=address)
                    for kind in (AGENT, SCHEDULER, EXECUTOR, TOOL, REPLICA)]
        logging.info("%s port %d refuses: %s", address, number, refusals)
        return all("needs a token" in str(refusal) for refusal in refusals)
    return False


def demands_credentials(cluster: Production, address: str, port: str) -> bool:
    number, kind = port.split("/")
    # The nodes listen only on their advertised addresses, and only by TCP.
    if kind != "tcp" or ":" in address:
        return False
    with cluster.outside.entered():
        statuses = statuses_without_token(cluster, address, int(number))
        logging.info("%s port %s answers %s", address, number, statuses)
        return statuses == {401} or (
            200 not in statuses
            and refuses_sessions(cluster, address, int(number)))


def judge_ports(cluster: Production) -> tuple[str, list[str]]:
    tried, guarded, faults = 0, [], []
    for host in cluster.hosts:
        site = SITE_PORTS if host in cluster.masters else set()
        ports = used_ports(host)
        assert not site or "5432/tcp" in ports, "Compose's port is not in use"
        tried += len(ports)
        for address, port in sorted(cluster.outside.answering(host, ports)):
            if port in site:
                continue
            if demands_credentials(cluster, address, port):
                guarded.append(port)
            else:
                faults.append(f"{address} answers on {port}")
    visit_all(cluster)
    return (f"tried {tried} ports by IPv4 and IPv6; {len(guarded)} demand "
            f"credentials ({', '.join(sorted(set(guarded)))})"), faults


def judge_links(cluster: Production) -> tuple[str, list[str]]:
    """Visitors use HTTPS, so any clear text is between the machines."""
    worker = cluster.hosts[-1]
    with contextlib.ExitStack() as captures:
        frames: dict[tuple[Host, str], bytearray] = {
            (host, device): captures.enter_context(captured(host, device))
            for host in cluster.hosts for device in ("eth0", "eth1")}
        visits = visit_all(cluster)
        assert query(cluster, f"select '{ROW_WORDS}'") == ROW_WORDS
    assert len(frames[worker, "eth1"]) > len(cluster.masters) * len(PAGE), (
        "the pages have not passed the worker's link")
    faults = [f"{words.decode()} is readable on {device} of {host.address}"
              for (host, device), content in frames.items()
              for words in (PAGE_WORDS, ROW_WORDS.encode()) if words in content]
    return (f"read {sum(map(len, frames.values())) / 1e6:.1f} MB during "
            f"{visits} visits and a query"), faults
