# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Chooses a cluster and credentials by the rules of the admin tool."""
from __future__ import annotations

import os
import re
from dataclasses import dataclass, field
from pathlib import Path

from ._errors import Error
from ._protobuf import Message

# The host of a URL keeps its SCHEME.
Address = tuple[str, int]
SCHEME = "https://"
DEFAULT_PORT = 7050
HOST_AND_PORT = r"([\w.-]+|\[[\w:.%]+\])(?::(\d+))?"
# The levels ADMIN, OPERATOR and VIEWER of a Principal.
LEVEL_RANKS = {1: 3, 2: 2, 3: 1}


@dataclass
class Login:
    masters: list[Address]
    token: str = field(default="", repr=False)
    ca: str = ""


def parse_address(text: str) -> Address:
    found = re.fullmatch(HOST_AND_PORT, text.strip())
    if not found or int(found[2] or 0) > 65535:
        raise Error(f"a master is HOST:PORT or https://HOST, not {text!r}")
    return found[1].strip("[]"), int(found[2] or DEFAULT_PORT)


def parse_masters(text: str) -> list[Address]:
    text = text.strip()
    if not text.startswith(SCHEME):
        return [*map(parse_address, text.split(","))]
    found = re.fullmatch(f"{SCHEME}{HOST_AND_PORT}/?", text.lower())
    if not found or int(found[2] or 0) > 65535:
        raise Error(f"{text!r} is not https://HOST or https://HOST:PORT")
    return [(SCHEME + found[1], int(found[2] or 443))]


def address_text(address: Address) -> str:
    host, port = address
    is_ipv6 = ":" in host and not host.startswith(SCHEME)
    return f"[{host}]:{port}" if is_ipv6 else f"{host}:{port}"


def _read_file(path: str | Path) -> str:
    try:
        text = Path(path).read_text().strip()
    except (OSError, UnicodeError) as error:
        raise Error(f"cannot read {path}: {error}") from None
    if not text:
        raise Error(f"{path} is empty")
    return text


def _saved_login(name: str | None, has_master: bool) -> Login:
    """The context `name` or the current one; without masters if none is."""
    base = Path(os.environ.get("XDG_CONFIG_HOME", ""))
    if not base.is_absolute():
        base = Path(os.environ.get("HOME", "/"), ".config")
    current = base / "agora/current-context"
    is_required = bool(name)
    if not name and os.path.exists(current):
        name, is_required = _read_file(current), not has_master
    path = current.parent / (
        f"{name}.context" if name and name != "default" else "login")
    if os.path.exists(path):
        masters, token, ca = (_read_file(path) + "\n\n").split("\n", 2)
        return Login(parse_masters(masters), token, ca.strip())
    if is_required:
        raise Error(f"there is no context {name}; see `agora context list`")
    return Login([])


def _rank(token: str, tenant: str) -> int:
    """Single sign-on saves a token for each grant; the highest is used."""
    signed = re.fullmatch(r"agoras_((?:[0-9a-f]{2})+)_\w+", token)
    if not signed or not tenant:
        return 0
    claims = Message(bytes.fromhex(signed[1]))
    level, role = claims.integer(1), claims.text(3)
    covers = not role or f"{tenant}/".startswith(f"{role}/")
    return LEVEL_RANKS.get(level, 0) if covers else 0


def choose_login(master: str | None, context: str | None, tenant: str,
                 token: str | None, ca_file: str | Path | None) -> Login:
    """The arguments count as the tool's flags do."""
    env = dict(os.environ)
    named = master or env.get("AGORA_MASTER")
    saved = _saved_login(context or env.get("AGORA_CONTEXT"), bool(named))
    masters = (parse_masters(named) if named
               else saved.masters or [("127.0.0.1", DEFAULT_PORT)])
    is_same_cluster = bool(set(masters) & set(saved.masters))
    if context and not master:
        masters = saved.masters
        if named and not is_same_cluster:
            # These credentials belong to the cluster of AGORA_MASTER.
            env = {}
    elif not is_same_cluster:
        saved = Login([])
    ca_file = ca_file or env.get("AGORA_CA_FILE")
    ca = _read_file(ca_file) if ca_file else env.get("AGORA_CA_PEM") or saved.ca
    token = (token or env.get("AGORA_TOKEN", "")).strip()
    if not token and env.get("AGORA_TOKEN_FILE"):
        token = _read_file(env["AGORA_TOKEN_FILE"])
    if not token and saved.token:
        # The login's token goes only to servers of the login's CA.
        ca = saved.ca
        token = max(saved.token.split(), key=lambda one: _rank(one, tenant))
    if token and not ca and not masters[0][0].startswith(SCHEME):
        raise Error("a token is only sent over TLS; set AGORA_CA_FILE to the "
                    "cluster's ca.pem")
    if not re.fullmatch(r"\w*", token, re.ASCII):
        raise Error("the token is malformed: it is one word of letters, "
                    "digits and '_'")
    return Login(masters, token, ca)
