# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Turns HTTP answers into exceptions."""
from __future__ import annotations

import json
import logging
from http.client import HTTPResponse
from typing import Any

from ._errors import NotFound, Refused

Json = dict[str, Any]


class NotApplied(ConnectionError):
    """The server has done nothing, so even a change may be sent again."""


def _read_error(body: bytes) -> tuple[str, str]:
    """The text and the code."""
    try:
        answer = json.loads(body)
        details = answer.get("details", "")
        if isinstance(details, list):
            details = "; ".join(f"{one['path']}: {error}" for one in details
                                for error in one["errors"])
        return (f"{answer['message']}{': ' if details else ''}{details}",
                answer.get("code", ""))
    except (ValueError, LookupError, TypeError, AttributeError):
        return body.decode(errors="replace").strip(), ""


def check(response: HTTPResponse) -> None:
    """Raises Refused, or ConnectionError for the statuses of a failover."""
    for warning in response.headers.get_all("Agora-Warning", []):
        logging.getLogger("agora").warning("%s", warning)
    status = response.status
    if status < 300:
        return
    text, code = _read_error(response.read())
    text = text or f"HTTP status {status}"
    if status == 307 or (status > 500 and response.getheader("Retry-After")):
        raise NotApplied(text)
    if status in (502, 503, 504):
        raise ConnectionError(text)
    raise (NotFound if status == 404 else Refused)(
        text, status, code, response.getheader("Agora-Code", ""))
