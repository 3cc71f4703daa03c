# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The services that the clients use."""
import dataclasses

INSTANCES = 3
NEW_ID = "cat /proc/sys/kernel/random/uuid"
TENANT = "team"


@dataclasses.dataclass
class App:
    """It has one instance on each of three machines, at NAME.example."""
    name: str
    tenant: str = ""
    fields: dict = dataclasses.field(default_factory=dict)
    id_command: str = NEW_ID

    def _command(self, program, port):
        return (f"exec {program} -S /srv/server.py {self.name} $HOST "
                f"$({self.id_command}) ${port}")

    def _identity(self):
        return {"id": f"/{self.name}",
                "labels": {"HAPROXY_0_VHOST": f"{self.name}.example",
                           "HAPROXY_0_REDIRECT_TO_HTTPS": "false"}}

    def definition(self, program):
        return {**self._identity(), "cmd": self._command(program, "PORT0"),
                "instances": INSTANCES, "cpus": 0.1, "mem": 64,
                "constraints": [["hostname", "UNIQUE"]], **self.fields}


class Pod(App):
    def definition(self, program):
        resources = {"cpus": 0.1, "mem": 64}
        return {
            **self._identity(), "scaling": {"instances": INSTANCES},
            "scheduling": {"placement": {"constraints": [
                {"fieldName": "hostname", "operator": "UNIQUE"}]}},
            "containers": [
                {"name": "server", "resources": resources,
                 "exec": {"command": {
                     "shell": self._command(program, "ENDPOINT_HTTP")}},
                 "endpoints": [{"name": "http"}],
                 "healthCheck": {"http": {"endpoint": "http", "path": "/"},
                                 "delaySeconds": 1, "intervalSeconds": 5}},
                {"name": "sidecar", "resources": resources,
                 "exec": {"command": {"shell": "exec sleep infinity"}}}],
            **self.fields}


# The health check is that of docs/operating/production.md. The tenant's app has
# none.
SERVICES = [
    App("web", fields={"healthChecks": [
        {"protocol": "COMMAND", "command": "curl -fsS $HOST:$PORT0",
         "delaySeconds": 1, "intervalSeconds": 5}]}),
    Pod("pod"),
    App("shop", TENANT)]

# Its instances keep their ids in their volumes.
RESIDENT = App(
    "store", id_command=f"[ -s data/id ] || {NEW_ID} >data/id; cat data/id",
    fields={"container": {"volumes": [
        {"containerPath": "data", "persistent": {"size": 10}}]}})
