# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Lists the product's routes and calls, and finds marked values in answers."""
import base64
import contextlib
import pathlib
import re

PROTO = pathlib.Path(__file__).resolve().parents[2] / "proto"
MARK = re.compile(r"hush-[a-z]+")
# All that a scheduler can add to an answer.
EMBEDS = "short=true&" + "&".join(f"embed={part}" for part in (
    "agora apps.tasks apps.deployments app.tasks group.groups "
    "group.apps group.pods lastUnusedOffers history").split())


def marks_in(text: str) -> set[str]:
    """Also those in Base64, as JSON has Protobuf's bytes."""
    for word in re.findall(r'"((?:[\w+/]{4}){3,}[\w+/=]{4})"', text):
        with contextlib.suppress(ValueError):
            text += base64.b64decode(word).decode(errors="replace")
    return {mark.removeprefix("hush-") for mark in MARK.findall(text)}


def call_types(node: str) -> list[str]:
    """Of the operator API of "master" or "agent"."""
    text = (PROTO / f"agora/v1/operator/{node}.proto").read_text()
    types = re.search(r"message Call \{\s*enum Type \{(.*?)\}", text, re.S)[1]
    return [name for name in re.findall(r"^\s*(\w+) = ", types, re.M)
            if name != "UNKNOWN"]


def readable_paths(table: str, names: dict[str, list[str]]) -> list[str]:
    """The GET routes in the `/help` of a scheduler or of discovery.

    `names` has the replacements of the wildcards `+`, `*` and `?`.
    """
    paths = {line.split()[1] for line in table.splitlines()
             if line.startswith("GET ")}
    while pattern := next(filter(re.compile(r"[+?]|/\*(?!$)").search, paths),
                          None):
        paths.remove(pattern)
        before, mark, after = re.split(r"([+*?])", pattern, maxsplit=1)
        paths |= {before + name.replace("*", "%2A") + after
                  for name in names[mark]}
    return [path.replace("/::", "::").replace("*", names["*"][0])
            for path in paths]
