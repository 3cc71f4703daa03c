# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Stand-ins for the tutorial's images, made of this machine's programs."""
import contextlib
import os
import pathlib
import subprocess

import images
from real_images import directory, files, programs
from registries import registry

# Like a public registry, it is not on loopback, which no build reaches.
REGISTRY_HOST = "192.0.2.1"
ADDRESS = f"{REGISTRY_HOST}:5000"
SETTINGS = f"""[[registry]]
prefix = "docker.io"
location = "{ADDRESS}"
insecure = true
"""
# real_images searches its root, and strips it from paths, so "/" would not do.
HOST = pathlib.Path("/nonexistent")
PYTHON = "/usr/bin/python3"
# The whole standard library would slow each build down.
LIST_MODULES = """import encodings.idna, http.server, pathlib, sys
for one in list(sys.modules.values()):
    print(getattr(one, "__file__", None) or "")"""


def python():
    modules = {*map(pathlib.Path, subprocess.check_output(
        [PYTHON, "-I", "-S", "-c", LIST_MODULES], text=True).split())}
    compiled = {one for one in modules if one.suffix == ".so"}
    # Python finds its library by os.py, although that module is built in.
    sources = modules - compiled | {pathlib.Path(os.__file__)}
    return [*programs(HOST, PYTHON, *compiled), *files(HOST, sources)], {}


def redis():
    layer = programs(images.SERVERS, "usr/bin/redis-server",
                     "usr/bin/redis-cli")
    # The public image turns the protected mode off at its build.
    start = b'#!/bin/sh\nexec "$@" --protected-mode no'
    return ([*layer, directory("data"), images.entry("bin/start", start)],
            {"Entrypoint": ["start"], "WorkingDir": "/data",
             "Volumes": {"/data": {}}})


def own_registry(folder):
    """Call it only in a network of the test's own."""
    subprocess.run(["ip", "address", "replace", REGISTRY_HOST, "dev", "lo"],
                   check=True)
    return registry(folder, ADDRESS)


@contextlib.contextmanager
def served(folder):
    """Yields a registries.conf that leads the public names to a registry."""
    with own_registry(folder):
        for name, recipe in ("python:3-slim", python), ("redis:7", redis):
            layer, config = recipe()
            layout = images.write_layout(
                folder / recipe.__name__, layer, Env=["PATH=/usr/bin:/bin"],
                **config)
            images.copy(layout, f"docker://{ADDRESS}/library/{name}")
        (folder / "registries.conf").write_text(SETTINGS)
        yield folder / "registries.conf"
