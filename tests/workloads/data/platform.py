# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster that runs the definitions of docs/examples/data."""
import json
import random

from cluster import Cluster, eventually, request
from workload import INSTALLED, JAVA, SOURCES

EXAMPLES = SOURCES.parents[1] / "docs" / "examples" / "data"
PORTS_PER_AGENT = 100
TIMEOUT = 600


class Platform(Cluster):
    """`services` is the HOST:PORT of its service framework."""

    def __init__(self, masters=1, agents=3, service_flags=(), **more):
        super().__init__(masters, agents, **more)
        # Tasks of other users must reach their sandboxes.
        self.directory.chmod(0o755)
        self._service_flags = service_flags
        self.services = None
        # The agents share one host, so each needs ports of its own.
        first = random.randrange(20_000, 30_000, 1_000)
        for name in self.agents:
            command = self._commands[name]
            last = first + PORTS_PER_AGENT - 1
            command[command.index("--resources") + 1] = (
                f"cpus:8;mem:8192;disk:8192;ports:[{first}-{last}]")
            command += ["--attributes", f"node:{name}"]
            first = last + 1

    def __enter__(self):
        super().__enter__()
        try:
            self.services = self.start_services(*self._service_flags)
        except BaseException as failure:
            self.__exit__(failure)
            raise
        return self

    def example(self, name, replacements=None):
        """A copy of an example that finds its programs, with texts replaced."""
        text = (EXAMPLES / name).read_text().replace("java -X", f"{JAVA} -X")
        for old, new in (replacements or {}).items():
            assert old in text, f"{name} has no {old!r}"
            text = text.replace(old, new)
        copy = self.directory / name
        copy.write_text(text.replace("/opt/", f"{INSTALLED}/"))
        return str(copy)

    def deploy(self, name, replacements=None, wait=True):
        flags = ["--wait", "--wait-timeout", f"{TIMEOUT}s"] if wait else []
        self.agora("app", "deploy", self.example(name, replacements), *flags,
                   timeout=TIMEOUT + 30)

    def tasks(self, app, services=None):
        """As /v2 has them, by number in a numbered app."""
        def fetch():
            response = request(services or self.services,
                               f"/v2/apps{app}?embed=agora")
            return response.status == 200 and json.loads(response.data)
        return sorted(eventually(fetch)["app"]["tasks"],
                      key=lambda task: task.get("number", 0))
