# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster with services and discovery, and the restore of its master."""
import contextlib
import getpass
import json
import threading

from cluster import Cluster, eventually, request
from fixture import ServicesTest


class RestoreTest(ServicesTest):
    maxDiff = None

    def start_cluster(self, **options):
        """With agent1. A second agent has yet to join."""
        self.cluster = Cluster(agents=2, **options, master_flags=[
            "--restore-wait", "1s", "--default-user", getpass.getuser()])
        self.late_agent = self.cluster._commands.pop(self.cluster.agents.pop())
        self.enterContext(self.cluster)
        self.agora = self.cluster.agora
        self.backup = self.cluster.directory / "backup"

    def start_services(self, *flags):
        self.services = self.cluster.start_services(
            "--drain-timeout", "0s", *flags)
        self.discovery = self.cluster.reserve()
        scheme = "https" if self.cluster.secure else "http"
        self.cluster.start(
            "discovery", "discovery", "--listen", self.discovery,
            "--services", f"{scheme}://{self.services}",
            "--work-dir", str(self.cluster.directory / "discovery"))

    def join(self):
        cluster = self.cluster
        cluster.agents.append("agent2")
        cluster._commands["agent2"] = [
            *self.late_agent, "--attributes", "joined:late"]
        (cluster.make_secure if cluster.secure else cluster.start)("agent2")
        eventually(lambda: cluster.metric("master/slaves_active") == 2)
        # If it is killed before it has stored its id, it gets another one.
        eventually(lambda: cluster.metric("slave/registered", "agent2"))

    def apply(self, *definitions, tenant=None, wait=True):
        file = self.cluster.directory / "app.json"
        for definition in definitions:
            file.write_text(json.dumps(definition))
            self.agora(*(["--tenant", tenant] if tenant else []), "app",
                       "deploy", file, *(["--wait"] if wait else []))

    def restore_master(self):
        self.cluster.restore(self.backup)

    def restore(self, late=None):
        """The schedulers meet the restored master before any agent does."""
        for agent in self.cluster.agents:
            self.cluster.kill(agent)
        self.restore_master()
        eventually(lambda: b"restored from a backup"
                   in request(self.services, "/agora/catalog").data)
        punctual = [one for one in self.cluster.agents if one != late]
        for count, agent in enumerate(reversed(punctual), 1):
            self.cluster.start(agent)
            eventually(
                lambda: self.cluster.metric("master/slaves_active") == count)
        self.await_balancer()

    def await_balancer(self, prefix=""):
        """Until discovery has taken the present scheduler's catalog."""
        def is_connected():
            response = request(self.services, f"{prefix}/agora/endpoints")
            return response.status == 200 and any(
                one["connected"]
                for one in json.loads(response.data)["balancers"])
        eventually(is_connected)

    def restart(self, *nodes):
        for node in nodes:
            self.cluster.kill(node)
            self.cluster.start(node)

    def routes(self):
        """What the balancers get, without tenants' schedulers and /deleted."""
        token = self.cluster.token
        response = request(
            self.discovery, "/catalog",
            headers=token and {"Authorization": f"Bearer {token}"})
        if response.status == 503:
            raise ConnectionError("discovery cannot check the token yet")
        catalog = json.loads(response.data)
        return {(service["name"], port["servicePort"], one["instance"],
                 one["port"])
                for service in catalog.get("services", [])
                if not service["id"].startswith(
                    ("/team", "/inner", "/frameworks", "/deleted"))
                for port in service["ports"] for one in port["endpoints"]}

    @contextlib.contextmanager
    def unchanged_routes(self, count):
        expected = eventually(
            lambda: len(routes := self.routes()) == count and routes)
        differences = set()
        done = threading.Event()

        def compare():
            differences.update(self.routes() ^ expected)
            return done.is_set()
        watcher = threading.Thread(target=eventually, args=(compare, 600))
        watcher.start()
        try:
            yield
        finally:
            done.set()
            watcher.join()
        self.assertEqual(differences, set())
        self.assertEqual(self.routes(), expected)

    def orphans(self):
        listed = json.loads(self.agora("orphans", "--output", "json"))
        return sorted(one["task_id"]["value"]
                      for one in listed.get("orphans", []))

    def await_orphans(self, *apps):
        def names():
            return [one.split(".")[0] for one in self.orphans()]
        with contextlib.suppress(AssertionError):
            eventually(lambda: names() == sorted(apps))
        self.assertEqual(names(), sorted(apps))

    def orphan_of(self, name):
        return next(one for one in self.orphans() if one.startswith(name))

    def starts(self):
        """How often each volume was started on."""
        files = self.cluster.directory.glob("agent*/volumes/**/starts")
        return sorted(len(file.read_text().split()) for file in files)
