# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The public: a namespace that has no route to the private network."""
import concurrent.futures
import contextlib
import itertools
import logging
import re
import socket

from host import until
from network import ROUTER_NUMBER, entered
from peer import KINDS, Server

# Seconds for an answer that may never come.
PATIENCE = 2
# A query for the root's address, which name servers and echoes both answer.
DATAGRAM = b"AB\1\0\0\1\0\0\0\0\0\0\0\0\1\0\1"


def answers(address, port, timeout=PATIENCE):
    """Whether "80/tcp" accepts a connection, or "53/udp" sends a reply."""
    number, kind = port.split("/")
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with contextlib.suppress(OSError), \
            socket.socket(family, KINDS[kind]) as link:
        link.settimeout(timeout)
        link.connect((address, int(number)))
        if kind == "udp":
            link.send(DATAGRAM)
            link.recv(1)
        return True
    return False


def answering(addresses, ports):
    """The pairs that answer. All are tried at once, so timeouts overlap."""
    pairs = [(address, port) for address in addresses for port in ports]
    with concurrent.futures.ThreadPoolExecutor(len(pairs)) as pool:
        found = list(pool.map(lambda pair: answers(*pair), pairs))
    return {pair for pair, is_open in zip(pairs, found) if is_open}


def used_ports(host):
    """Each number on which it listens, or that a rule names, by TCP and UDP."""
    numbers = [line.split()[4].rpartition(":")[2]
               for line in host.shell("ss -Hlntu").splitlines()]
    rules = host.shell("""nft -nn list ruleset 2>/dev/null
                          iptables-save -t nat; ip6tables-save -t nat""")
    for listed in re.findall(r"dports? (\{[^}]*\}|[\d,:-]+)", rules):
        numbers += re.findall(r"\d+", listed)
    # The elements of maps and sets, as in `tcp . 31000 : 172.27.0.2 . 8080`.
    numbers += re.findall(r" \. (\d+)\b(?!\.)", rules)
    return {f"{int(number)}/{kind}" for number in numbers for kind in KINDS
            if 0 < int(number) < 65536}


class Outside:
    """It is the machines' default router, and a dead end.

    Its port 80 answers like peer.py, with the client's address last.
    """

    def __init__(self, network):
        self._namespace = network.add_outside(ROUTER_NUMBER)
        self.enter = ["nsenter", f"--net=/run/netns/{self._namespace}"]
        with self.entered():
            Server("outside").listen(80)

    def entered(self):
        """Meanwhile, this thread's new sockets and children are outside."""
        return entered(self._namespace)

    def answering(self, host, ports):
        """The pairs of the machine's public addresses and ports that answer."""
        with self.entered():
            return answering((host.public, host.public6), ports)

    def probe(self, host, published, optional=(), has_ipv6=True):
        """Tries all used ports; exactly those in `published` must answer.

        A published port gets further tries, but no other may ever answer.
        Those in `optional` may do either, as may published ones at the IPv6
        address unless `has_ipv6`.
        """
        addresses = [host.public] + [host.public6] * has_ipv6
        missing = set(itertools.product(addresses, published))
        ports = used_ports(host) | set(published)

        def has_found_all():
            found = self.answering(host, ports)
            logging.info("of %s, these answer: %s", sorted(ports), found)
            leaks = [one for one in found
                     if one[1] not in (*published, *optional)]
            assert not leaks, f"the public reaches {sorted(leaks)}"
            missing.difference_update(found)
            return not missing
        until(f"the public reaches {sorted(published)} on {addresses}",
              has_found_all, timeout=30)
        return ports
