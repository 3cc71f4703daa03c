# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""One tab of Chromium, whose steps a test calls between its own."""

import contextlib
import json
import os
import pathlib
import subprocess

HERE = pathlib.Path(__file__).resolve().parent


@contextlib.contextmanager
def visitor(script="first_week.js", prefix=()):
    """Yields do(STEP, **arguments), which returns what the step does.

    `prefix` is a command that runs Node.js elsewhere, as in a namespace.
    """
    modules = HERE.parents[1] / "build/web-ui/node_modules"
    with subprocess.Popen(
        [*prefix, "node", HERE / script], text=True, stdin=subprocess.PIPE,
        stdout=subprocess.PIPE, env={"NODE_PATH": str(modules), **os.environ},
    ) as browser:
        def do(step, **arguments):
            print(json.dumps([step, arguments]), file=browser.stdin, flush=True)
            for line in browser.stdout:
                if line.startswith("{"):
                    return json.loads(line).get("result")
            raise AssertionError(f"the step {step} failed; see standard error")
        yield do
