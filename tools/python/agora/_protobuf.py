# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The little of Protobuf that is needed, which justifies no dependency."""
from __future__ import annotations

import io

MESSAGE_BYTES_LIMIT = 17 << 20


def _varint(value: int) -> bytes:
    if value < 128:
        return bytes([value])
    return bytes([value & 127 | 128]) + _varint(value >> 7)


def read_bytes(source: io.BufferedIOBase, size: int) -> bytes:
    data = source.read(size) if 0 <= size <= MESSAGE_BYTES_LIMIT else b""
    if len(data) != size:
        raise ConnectionError("the answer is incomplete")
    return data


def _read_varint(source: io.BytesIO) -> int:
    value = 0
    for shift in range(0, 70, 7):
        byte = read_bytes(source, 1)[0]
        value |= (byte & 127) << shift
        if byte < 128:
            break
    return value


def field(number: int, value: int | bytes) -> bytes:
    """Serializes one Protobuf field."""
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    return _varint(number << 3 | 2) + _varint(len(value)) + value


class Message:
    """A parsed Protobuf message. A missing field is zero or empty."""

    def __init__(self, data: bytes) -> None:
        self._integers: dict[int, int] = {}
        self._bytes: dict[int, list[bytes]] = {}
        source = io.BytesIO(data)
        while source.tell() < len(data):
            number, kind = divmod(_read_varint(source), 8)
            if kind == 0:
                self._integers[number] = _read_varint(source)
            else:
                size = {1: 8, 5: 4}.get(kind) or _read_varint(source)
                self._bytes.setdefault(number, []).append(
                    read_bytes(source, size))

    def integer(self, number: int) -> int:
        return self._integers.get(number, 0)

    def text(self, number: int) -> str:
        return self._bytes.get(number, [b""])[-1].decode(errors="replace")

    def part(self, number: int) -> Message:
        return Message(self._bytes.get(number, [b""])[-1])

    def parts(self, number: int) -> list[Message]:
        return [Message(data) for data in self._bytes.get(number, [])]
