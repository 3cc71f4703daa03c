# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The client's side of `requirements`: reads them for `_environment.py`."""
from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Iterable, Union

from ._answers import Json
from ._bootstrap import SANDBOXES
from ._client import Client

FILES_LIMIT = 100
AGENTS_LIMIT = 100
INCLUDE = re.compile(r"(?m)^[ \t]*(-r|-c|--requirement|--constraint)[ \t=]*"
                     r"(?![ \t=]|\S*://)(.+?)(?:[ \t]+#.*|[ \t]*)$")

Requirements = Union[str, "os.PathLike[str]", Iterable[str]]


def read_requirements(given: Requirements,
                      pins: dict[str, str]) -> dict[str, bytes]:
    """Returns 0.txt, and the files that it includes, under new names.

    `pins` are versions of libraries to add, unless the user names them.
    """
    texts: dict[str, str] = {}
    required: set[str] = set()

    def add(text: str, folder: Path, is_required: bool = True) -> str:
        def include(found: re.Match[str]) -> str:
            return f"{found[1]} " + add_file(
                folder / found[2], is_required and "-r" in found[1])

        name = f"{len(texts)}.txt"
        if len(texts) == FILES_LIMIT:
            raise ValueError("requirements include each other, or more than "
                             f"{FILES_LIMIT} files")
        texts[name] = ""
        texts[name] = INCLUDE.sub(include, "\n".join(text.splitlines()))
        if is_required:
            required.add(name)
        return name

    def add_file(path: Path, is_required: bool = True) -> str:
        try:
            text = path.read_text(encoding="utf-8-sig")
        except FileNotFoundError:
            text = f"the requirements file {path} does not exist"
            if not path.is_absolute():
                text += f" in the current directory, {Path.cwd()}"
            if not texts and re.fullmatch(r"[\w-]+(\s*[\[<>=!~@].*)?",
                                          str(given)):
                text += f"; to name a library, pass a list: {[str(given)]}"
            raise ValueError(text) from None
        except (OSError, UnicodeError) as error:
            raise ValueError("requirements must be a file of text in UTF-8, or "
                             f"a list of lines; {path}: {error}") from None
        return add(text, path.parent, is_required)

    if isinstance(given, (str, os.PathLike)):
        add_file(Path(given))
    else:
        try:
            lines = "\n".join(given)
        except TypeError:
            raise TypeError("requirements must be a path, or a list of "
                            "lines") from None
        add(lines, Path())
    for name, version in pins.items():
        pinning = {file for file, text in texts.items() if re.search(
            rf"(?mi)^\s*{name}(\[.*\])?\s*(==|@)", text)}
        # A constraint chooses the version, but installs nothing.
        if not pinning & required:
            texts["0.txt"] += f"\n{name}" if pinning else f"\n{name}=={version}"
    return {name: text.encode() for name, text in texts.items()}


def with_cache(client: Client, keys: Json) -> Json:
    """Mounts the tenant's sandboxes, unless agents leave them in sight."""
    agents = client.api("GET", "agents", limit=AGENTS_LIMIT).get("agents", ())
    if agents and not any(
            "namespaces" in one.get("isolation", {}).get("features", ())
            for one in agents):
        return keys
    container = keys.get("container") or {}
    return {**keys, "container": {**container, "volumes": [
        *container.get("volumes", ()),
        {"containerPath": SANDBOXES, "hostPath": "../..", "mode": "RO"}]}}
