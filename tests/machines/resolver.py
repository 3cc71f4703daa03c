# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The name server that each machine has on its loopback interface."""
import contextlib
import socket

import dns.exception
import dns.message
import dns.rcode
import dns.rrset
from network import ROUTER, entered
from peer import spawn

OUTSIDE = "outside.example"


def serve_dns(link, address):
    """It knows only OUTSIDE, at `address`. A shutdown of `link` ends it."""
    with link:
        while (received := link.recvfrom(4096))[1]:
            data, client = received
            with contextlib.suppress(dns.exception.DNSException, OSError):
                link.sendto(answer_to(data, address), client)


def answer_to(data, address):
    answer = dns.message.make_response(dns.message.from_wire(data), True)
    question, = answer.question
    if str(question.name) != f"{OUTSIDE}.":
        answer.set_rcode(dns.rcode.NXDOMAIN)
    elif question.rdtype == dns.rdatatype.A:
        answer.answer.append(
            dns.rrset.from_text(question.name, 0, "IN", "A", address))
    return answer.to_wire()


@contextlib.contextmanager
def on_loopback(namespace):
    """A thread of this process serves, so the machine has no process more."""
    with entered(namespace):
        link = socket.socket(type=socket.SOCK_DGRAM)
    link.bind(("127.0.0.1", 53))
    spawn(serve_dns, link, ROUTER)
    yield
    # Linux wakes the reader, although it reports that there is no connection.
    with contextlib.suppress(OSError):
        link.shutdown(socket.SHUT_RDWR)
