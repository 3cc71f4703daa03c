# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Finds the master that gets a client's requests, and the agents."""
from __future__ import annotations

import json
import ssl
from contextlib import closing
from http.client import HTTPException
from urllib.parse import urlencode, urlsplit

from ._answers import Json, check
from ._endpoint import CONNECT_SECONDS, Endpoint, Trust
from ._errors import Error, NotFound, Unavailable
from ._login import SCHEME, Address, Login, address_text, parse_address

MASTER = ("organizationalUnitName", "agora-master")
CLUSTER_NAME = ("commonName", "Agora cluster")
ANSWER_BYTES_LIMIT = 1 << 20


def _context(ca: str, checks_name: bool) -> ssl.SSLContext:
    """Without `ca`, it has the system's."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = checks_name
    try:
        if ca:
            context.load_verify_locations(cadata=ca)
        else:
            context.load_default_certs()
    except (ssl.SSLError, TypeError):
        raise Error("the CA is not a PEM certificate") from None
    return context


def _get(master: Endpoint, route: str) -> bytes:
    with closing(master.connect()) as connection:
        connection.request("GET", f"/agora/v1/{route}", headers=master.headers)
        with connection.getresponse() as response:
            check(response)
            return response.read(ANSWER_BYTES_LIMIT)


class Nodes:
    """Each method makes one attempt, and raises OSError if it may be retried.

    A URL or a master's HTTP port is the only port that is dialed. From a
    session port, the client goes to the leader and the agents directly.
    """

    def __init__(self, login: Login) -> None:
        self._login = login
        self._masters = login.masters
        self._ports: dict[Address, Endpoint] = {}
        self._server: Endpoint | None = None
        self._is_relayed = False
        self._tls = _context(login.ca, False) if login.ca else None

    def server(self) -> Endpoint:
        """Where all requests go, which is cached until forget()."""
        server = self._server = self._server or self._find_server()
        return server

    def forget(self) -> None:
        server, self._server = self._server, None
        if server:
            server.prefer_another_address()

    def agent(self, agent_id: str) -> Endpoint:
        """The HTTP port of an agent, with a ticket that only it accepts."""
        server = self.server()
        query = urlencode({"only": agent_id, "detailed": "true",
                           "with_tickets": "true"})
        listed = json.loads(_get(server, f"agents?{query}"))
        agent = (listed.get("agents") or [{}])[0]
        if agent.get("state") == "awaited":
            raise ConnectionError(f"agent {agent_id} has not attached yet")
        if agent.get("state") != "attached" or not agent.get("http_port"):
            raise Unavailable(f"agent {agent_id} is not attached")
        return Endpoint((agent["info"]["hostname"], agent["http_port"]),
                        self._trusts(("commonName", agent.get("node", ""))),
                        agent.get("ticket", ""),
                        server if self._is_relayed else None)

    def _trusts(self, identity: tuple[str, str]) -> list[Trust]:
        return [Trust(self._tls, identity)] if self._tls else []

    def _port(self, address: Address) -> Endpoint:
        """Each is kept, because it remembers its dead addresses."""
        if address not in self._ports:
            self._ports[address] = (
                self._named_port(address) if address[0].startswith(SCHEME) else
                Endpoint(address, self._trusts(MASTER), self._login.token))
        return self._ports[address]

    def _named_port(self, url: Address) -> Endpoint:
        """The rules are those of runtime/security/relay_trust.cpp."""
        address, ca = (url[0][len(SCHEME):].strip("[]"), url[1]), self._login.ca
        port = Endpoint(address, [Trust(_context("", True))], "")
        if self._login.token and not ca:
            try:
                ca = _get(port, "ca").decode(errors="replace")
            except ssl.CertificateError as error:
                raise Error(
                    f"{address_text(url)} has no certificate that this machine "
                    f"trusts ({error}); log in with an invitation, or set "
                    "AGORA_CA_FILE to the cluster's ca.pem") from None
            except NotFound:
                ca = ""
            if not ca:
                raise Error(f"{address_text(url)} is no master of a secure "
                            "cluster, so it gets no token")
            self._tls = _context(ca, False)
        if ca:
            port.trusts = [*self._trusts(MASTER), *port.trusts,
                           Trust(_context(ca, True), CLUSTER_NAME)]
        port.token = self._login.token
        return port

    def _probe(self, address: Address) -> tuple[Json, Address]:
        """A master's list of masters, and its HTTP port."""
        port = self._port(address)
        with closing(port.connect()) as connection:
            connection.sock.settimeout(CONNECT_SECONDS)
            connection.request("GET", "/agora/v1/masters", headers=port.headers)
            with connection.getresponse() as response:
                if response.status != 307:
                    check(response)
                    return json.load(response), address
                to = urlsplit(response.getheader("Location", ""))
        # A URL's token and CA are for that address alone.
        if address[0].startswith(SCHEME):
            raise Error(f"{address_text(address)} is not a master's HTTP port; "
                        f"it redirects to {to.netloc}")
        http = parse_address(to.netloc)
        return json.loads(_get(self._port(http), "masters")), http

    def _find_server(self) -> Endpoint:
        # The list grows by the members that each master names.
        candidates = list(self._masters)
        failures: list[Exception] = []
        for address in candidates:
            try:
                view, http = self._probe(address)
            except (NotFound, json.JSONDecodeError):
                raise Error(f"{address_text(address)} is no master that can "
                            "relay") from None
            except (OSError, HTTPException) as error:
                failures.append(error)
                continue
            members = {one["number"]: one for one in view.get("masters", ())}
            leader = members.get(view.get("leader"))
            if http == address:
                # Some routes need no leader, so the last one is taken anyway.
                if leader or address == candidates[-1]:
                    self._masters = list(dict.fromkeys([address, *candidates]))
                    self._is_relayed = True
                    return self._port(address)
                failures.append(ConnectionError("it knows no leader"))
                continue
            named = [parse_address(one["address"]) for one in members.values()
                     if one.get("address")]
            candidates += [one for one in named if one not in candidates]
            if leader and leader["number"] == view.get("answered_by"):
                self._masters = list(dict.fromkeys(
                    [address, *named, *self._login.masters]))
                self._is_relayed = False
                return self._port(http)
            failures.append(ConnectionError("it does not lead"))
        text = "; ".join(f"{address_text(one)}: {why}"
                         for one, why in zip(candidates, failures))
        if all(isinstance(why, ssl.CertificateError) for why in failures):
            raise Error(f"no master is trusted: {text}")
        raise ConnectionError(f"no leading master answers: {text}")
