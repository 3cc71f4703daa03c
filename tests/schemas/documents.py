# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What `agora schema` prints."""
import functools
import json
import pathlib
import subprocess

from cluster import BIN

ROOT = pathlib.Path(__file__).resolve().parents[2]


@functools.cache
def document(*kind):
    return json.loads(subprocess.run(
        [BIN / "agora", "schema", *kind], check=True, env={},
        stdout=subprocess.PIPE).stdout)


def rewritten(value, change):
    """A copy, with `change` applied to each object in it."""
    if isinstance(value, list):
        return [rewritten(item, change) for item in value]
    if isinstance(value, dict):
        return change({key: rewritten(member, change)
                       for key, member in value.items()})
    return value


@functools.cache
def closed_openapi(kind="openapi"):
    """The document, but a key that an object does not list is an error."""
    return rewritten(document(kind), lambda schema: (
        {"additionalProperties": False, **schema}
        if schema.get("type") == "object" and "properties" in schema
        else schema))


def operations(openapi):
    """(METHOD, path, operation) for each one."""
    return [(method.upper(), path, operation)
            for path, item in openapi["paths"].items()
            for method, operation in item.items()]
