# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Connects to one port, directly or through a master's relay."""
from __future__ import annotations

import io
import socket
import ssl
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException
from typing import Any, TypeVar, cast

from ._answers import check
from ._errors import NotFound
from ._login import Address, address_text
from ._release import VERSION

CONNECT_SECONDS = 4.0
# For each address of a name but the last.
FIRST_CONNECT_SECONDS = 1.0
# An address that takes no connection comes after those that only gave an
# error, or each retry in a failover would wait for it.
DEAD_SECONDS = 60.0
# A master waits up to 25 s for a request that it forwards.
ANSWER_SECONDS = 30.0
TLS_BYTES = 1 << 16

T = TypeVar("T")


@dataclass(frozen=True)
class Trust:
    """One kind of certificate that a port may show."""

    context: ssl.SSLContext
    # A part of the subject that it must have. Agents and tenants have
    # certificates of the same CA, and must not get a master's requests.
    identity: tuple[str, str] | None = None

    def check_subject(self, certificate: Any) -> None:
        if self.identity and (self.identity,) not in certificate["subject"]:
            raise ssl.CertificateError(
                1, f"its certificate is not that of {self.identity[1]}")


class InnerTls:
    """TLS within a relayed connection, since an SSLSocket cannot be wrapped.

    It has what HTTPConnection needs of a socket, for one thread at a time.
    """

    def __init__(self, outer: socket.socket, trust: Trust) -> None:
        self.outer = outer
        self._arrived, self._unsent = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls = trust.context.wrap_bio(self._arrived, self._unsent)
        self._complete(self._tls.do_handshake)
        trust.check_subject(self._tls.getpeercert())

    def _complete(self, step: Callable[[], T]) -> T:
        while True:
            try:
                return step()
            except ssl.SSLWantReadError:
                pass
            finally:
                if self._unsent.pending:
                    self.outer.sendall(self._unsent.read())
            if data := self.outer.recv(TLS_BYTES):
                self._arrived.write(data)
            else:
                raise ConnectionResetError("the relayed connection has ended")

    def sendall(self, data: bytes) -> None:
        self._complete(lambda: self._tls.write(data))

    def recv(self, size: int) -> bytes:
        return self._complete(lambda: self._tls.read(size))

    def makefile(self, mode: str) -> io.BufferedReader:
        return io.BufferedReader(_InnerReader(self), TLS_BYTES)

    def settimeout(self, seconds: float) -> None:
        self.outer.settimeout(seconds)

    def close(self) -> None:
        self.outer.close()


class _InnerReader(io.RawIOBase):
    def __init__(self, source: InnerTls) -> None:
        self._source = source
        # As for any socket, the descriptor stays open until this is closed too.
        self._hold = source.outer.makefile("rb", 0)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        data = self._source.recv(len(buffer))
        buffer[:len(data)] = data
        return len(data)

    def close(self) -> None:
        self._hold.close()
        super().close()


def cut(one: socket.socket | InnerTls) -> None:
    """Ends a connection, also if another thread waits in it."""
    with suppress(OSError):
        # SSLSocket's own method drops its TLS state under the reader.
        socket.socket.shutdown(one.outer if isinstance(one, InnerTls) else one,
                               socket.SHUT_RDWR)


@dataclass
class Endpoint:
    """A port, with the token that it may see. Threads may share it."""

    address: Address
    #: Any one of them suffices. Without any, there is no TLS.
    trusts: list[Trust]
    token: str = field(repr=False)
    #: The master that relays to this port.
    via: Endpoint | None = None
    # The addresses of the name are tried in the order of these times.
    _failed_at: dict[str, float] = field(default_factory=dict)
    _last_host: str = ""

    @property
    def headers(self) -> dict[str, str]:
        # By this name, a node refuses a release that it cannot serve.
        headers = {"User-Agent": f"agora-python/{VERSION}"}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        return headers

    def dial(self) -> socket.socket:
        """A new socket, with TLS on a secure cluster. Raises OSError."""
        if self.via:
            return self._dial_through(self.via)
        hosts = sorted(
            dict.fromkeys(str(one[4][0]) for one in socket.getaddrinfo(
                *self.address, type=socket.SOCK_STREAM)),
            key=lambda host: self._failed_at.get(host, 0))
        failures = []
        for host in hosts:
            try:
                made = self._dial_host(host, is_last=host == hosts[-1])
            except OSError as error:
                self._failed_at[host] = time.monotonic() + DEAD_SECONDS
                failures.append(error)
            else:
                self._failed_at.pop(host, None)
                self._last_host = host
                return made
        # "localhost" has an IPv6 address too, where nothing may listen.
        raise min(failures, key=lambda why: isinstance(why, ConnectionError))

    def connect(self) -> HTTPConnection:
        """A new connection, whose requests need `headers`."""
        connection = HTTPConnection(*self.address)
        # It would connect again without TLS.
        connection.auto_open = 0
        # A balancer routes by the header Host, which omits this port.
        connection.default_port = 443 if self.trusts else 80
        connection.sock = self.dial()
        connection.sock.settimeout(ANSWER_SECONDS)
        return connection

    def prefer_another_address(self) -> None:
        """The server that has answered last may be cut off from the others."""
        self._failed_at.setdefault(self._last_host, time.monotonic())

    def _dial_host(self, host: str, is_last: bool) -> socket.socket:
        seconds = CONNECT_SECONDS if is_last else FIRST_CONNECT_SECONDS
        refusals: list[str] = []
        trusts = self.trusts
        for trust in trusts or (None,):
            with ExitStack() as stack:
                made = stack.enter_context(
                    socket.create_connection((host, self.address[1]), seconds))
                made.settimeout(CONNECT_SECONDS)
                made.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                if trust:
                    try:
                        made = stack.enter_context(trust.context.wrap_socket(
                            made, server_hostname=self.address[0]))
                        trust.check_subject(made.getpeercert())
                    except ssl.CertificateError as error:
                        refusals.append(getattr(error, "verify_message", None)
                                        or str(error))
                        continue
                    # `ssl` tries one kind in each handshake.
                    self.trusts = sorted(trusts, key=lambda one: one != trust)
                stack.pop_all()
                return made
        raise ssl.CertificateError(1, "; ".join(dict.fromkeys(refusals)))

    def _dial_through(self, server: Endpoint) -> socket.socket:
        with ExitStack() as stack:
            connection = server.connect()
            made: Any = stack.enter_context(connection.sock)
            try:
                connection.request(
                    "GET", f"/agora/v1/relay/{address_text(self.address)}",
                    headers={**server.headers, "Connection": "Upgrade",
                             "Upgrade": "agora"})
                # A node speaks second, so this reads none of its bytes.
                with connection.getresponse() as response:
                    check(response)
            except (NotFound, HTTPException) as error:
                raise ConnectionError(str(error)) from None
            if response.status != 101:
                raise ConnectionError("a proxy has dropped the header Upgrade")
            if self.trusts:
                made = InnerTls(made, self.trusts[0])
            stack.pop_all()
            return cast(socket.socket, made)
