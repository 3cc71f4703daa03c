# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A test with a cluster and a service framework of its own."""
import json
import subprocess
import unittest

from cluster import BIN, Cluster, eventually, request

SLEEP = "exec sleep 600"


class ServicesTest(unittest.TestCase):
    def start(self, **options):
        self.cluster = self.enterContext(Cluster(**options))
        self.services = self.cluster.start_services()

    def start_from_backup(self, backup):
        cluster = Cluster(master_flags=["--restore-wait", "0s"])
        subprocess.run(
            [BIN / "agorad", "restore", backup, "--advertise",
             cluster.master_list, "--data",
             cluster.directory / "master1/data"], check=True)
        self.cluster = self.enterContext(cluster)
        self.services = cluster.start_services()

    def deploy(self, app, wait=True, **fields):
        file = self.cluster.directory / "app.json"
        file.write_text(json.dumps({
            "id": app, "cmd": SLEEP, "cpus": 0.1, "mem": 32, **fields}))
        self.cluster.agora("app", "deploy", "--force", str(file),
                           *(["--wait"] if wait else []))

    def tasks(self, app):
        """Its running tasks, by number if it has numbers."""
        def fetch():
            response = request(self.services, f"/v2/apps{app}?embed=agora")
            return response.status == 200 and json.loads(response.data)
        return sorted((task for task in eventually(fetch)["app"]["tasks"]
                       if task["state"] == "TASK_RUNNING"),
                      key=lambda task: task.get("number", 0))

    def sandbox(self, task):
        """The one in which it was started."""
        return eventually(lambda: next(self.cluster.directory.glob(
            f"agent*/sandboxes/*/*/{task['id']}/*/stdout"), None)).parent

    def explain(self, app):
        return self.cluster.agora("explain", "app", app)
