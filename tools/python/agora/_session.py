# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The nodes' protocol, only for masters from before cluster version 24.

Their session port does not name their HTTP port, and that issues no tickets
for agents. runtime/messaging/wire_format.hpp describes the bytes. Field
numbers are those of proto/agora/session, which never change.
"""
from __future__ import annotations

import io
import struct

from ._answers import Json
from ._endpoint import Endpoint
from ._errors import Refused
from ._login import Address, parse_address
from ._protobuf import Message, field, read_bytes

GREETING = b"agora\0\0\1"
OPEN, OPENED, REFUSED, FRAME, ENDED = range(1, 6)
PROTOCOL_VERSION, TOOL_PEER = 1, 4
GET_AGENTS, GET_MASTERS = 3, 15
AGENTS, MASTERS = 4, 13
PARCEL_HEAD = struct.Struct(">IBQ")
FRAME_HEAD = struct.Struct(">5Q?")
# The HTTP statuses for errc::unauthenticated and errc::permission_denied.
ACCESS_ERRORS = {29: 401, 26: 403}


def _parcel(kind: int, content: bytes) -> bytes:
    length = PARCEL_HEAD.size - 4 + len(content)
    return PARCEL_HEAD.pack(length, kind, 1) + content


def _read_parcel(source: io.BufferedIOBase) -> bytes:
    length, kind, _ = PARCEL_HEAD.unpack(read_bytes(source, PARCEL_HEAD.size))
    content = read_bytes(source, length + 4 - PARCEL_HEAD.size)
    if kind not in (REFUSED, ENDED):
        return content
    reason = content[1:].decode(errors="replace")
    if content and content[0] in ACCESS_ERRORS:
        raise Refused(reason, ACCESS_ERRORS[content[0]])
    raise ConnectionError(reason)


def _ask(port: Endpoint, request: bytes) -> Message:
    """Sends a ToolRequest, and returns its ToolResponse.

    Raises OSError if another master or a later attempt may succeed.
    """
    with port.dial() as master, master.makefile("rb") as source:
        master.sendall(GREETING + _parcel(
            OPEN, field(1, PROTOCOL_VERSION) + field(2, TOOL_PEER)
            + (field(6, port.token.encode()) if port.token else b"")))
        if source.read(len(GREETING)) != GREETING:
            raise ConnectionError("it does not answer as a master")
        session = Message(_read_parcel(source)).integer(1)
        head = FRAME_HEAD.pack(session, 1, 0, 0, 0, False)
        master.sendall(_parcel(FRAME, head + field(1, field(1, 1) + request)))
        # Frames without a body are acknowledgements.
        while not (body := _read_parcel(source)[FRAME_HEAD.size:]):
            pass
    response = Message(body).part(1)
    code, reason = response.part(2).text(1), response.part(2).text(2)
    if code == "permission_denied":
        raise Refused(reason, 403)
    if code:
        raise ConnectionError(reason)
    return response


def get_masters(port: Endpoint) -> Json:
    """What the client needs of GET /agora/v1/masters."""
    view = _ask(port, field(GET_MASTERS, b"")).part(MASTERS)
    return {"leader": view.integer(3), "answered_by": view.integer(4),
            "masters": [{"number": one.integer(1), "address": one.text(2),
                         "http_address": one.text(7)} for one in view.parts(9)]}


def get_agent(port: Endpoint, agent_id: str) -> Json:
    """What the client needs of an item of GET /agora/v1/agents."""
    only = field(3, field(1, agent_id.encode()))
    detailed, with_tickets = field(4, 1), field(5, 1)
    agent = _ask(port, field(GET_AGENTS, only + detailed + with_tickets)
                 ).part(AGENTS).part(1)
    return {"info": {"hostname": agent.part(1).text(1)}, "state": agent.text(2),
            "http_port": agent.integer(12), "node": agent.text(16),
            "ticket": agent.text(17)}


def http_port(member: Json, reached: Address) -> Address:
    own, http = member["address"], member["http_address"]
    if not http:
        raise ConnectionError("the leading master has no HTTP port")
    host, port = parse_address(http)
    # A name or a public address may be the user's only way to that machine.
    is_same_host = not own or host == parse_address(own)[0]
    return reached[0] if is_same_host else host, port
