# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Reads the claims of a token, which justifies no dependency on Protobuf."""
from __future__ import annotations

import io
import sys

from ._errors import Error


def _read_bytes(source: io.BytesIO, size: int) -> bytes:
    data = source.read(min(size, sys.maxsize))
    if len(data) != size:
        raise Error("the token is malformed: it is incomplete")
    return data


def _read_varint(source: io.BytesIO) -> int:
    value = 0
    for shift in range(0, 70, 7):
        byte = _read_bytes(source, 1)[0]
        value |= (byte & 127) << shift
        if byte < 128:
            break
    return value


class Message:
    """A parsed Protobuf message. A missing field is zero or empty."""

    def __init__(self, data: bytes) -> None:
        self._integers: dict[int, int] = {}
        self._bytes: dict[int, bytes] = {}
        source = io.BytesIO(data)
        while source.tell() < len(data):
            number, kind = divmod(_read_varint(source), 8)
            if kind == 0:
                self._integers[number] = _read_varint(source)
            else:
                size = {1: 8, 5: 4}.get(kind) or _read_varint(source)
                self._bytes[number] = _read_bytes(source, size)

    def integer(self, number: int) -> int:
        return self._integers.get(number, 0)

    def text(self, number: int) -> str:
        return self._bytes.get(number, b"").decode(errors="replace")
