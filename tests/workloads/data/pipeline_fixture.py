# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A cluster whose tenant runs docs/examples/data/log-pipeline.yml."""
import json
import time

from cluster import eventually, request
from data.platform import EXAMPLES, TIMEOUT, Platform
from workload import JAVA_HOME, LIBMESOS, SHORT_LIVED_JVM

TENANT = "shop"
WEB = {"term": {"app": "/logs/web"}}


class LogPipeline(Platform):
    def __init__(self, **more):
        super().__init__(service_flags=["--root"], **more)
        self.index = None

    def deploy_pipeline(self, lines_per_second):
        """Returns when a line is searchable. The rate is that of one `web`."""
        self.agora("tenant", "create", TENANT)
        definition = self.example("log-pipeline.yml", {
            "[hostname,": "[node,",
            "JVM_FLAGS: ": f"JVM_FLAGS: {' '.join(SHORT_LIVED_JVM)} ",
            'SECOND: "10"': f'SECOND: "{lines_per_second}"',
            "/opt/jobs": str(EXAMPLES),
            "/usr/local/lib/libmesos.so": str(LIBMESOS),
            "SPARK_HOME:": f"JAVA_HOME: {JAVA_HOME}\n      SPARK_HOME:",
            "spark.ui.enabled": "\n          ".join([
                "spark.executorEnv.SPARK_LOCAL_IP 127.0.0.1",
                f"spark.executorEnv.JAVA_HOME {JAVA_HOME}",
                "spark.ui.enabled"])})
        self.app("deploy", definition, "--wait", f"--wait-timeout={TIMEOUT}s")
        (search,) = self.instances("search")
        self.index = f"{search['host']}:{search['ports'][0]}"
        self.wait_for(lambda: self.search(WEB, size=1))

    def wait_for(self, condition):
        """Like `eventually`, but leaves the processors to the pipeline."""
        eventually(lambda: condition() or time.sleep(0.2), TIMEOUT)

    def app(self, *arguments):
        return self.agora("--tenant", TENANT, "app", *arguments,
                          timeout=TIMEOUT + 30)

    def instances(self, name):
        def fetch():
            response = request(self.services,
                               f"/tenants/{TENANT}/v2/apps/logs/{name}")
            return response.status == 200 and json.loads(response.data)
        return eventually(fetch, TIMEOUT)["app"]["tasks"]

    def search(self, query, **more):
        """The matching documents; none while the index is unavailable."""
        response = request(
            self.index, "/logs/_search", json.dumps({"query": query, **more}),
            {"Content-Type": "application/json"})
        if response.status in (404, 503):
            return []
        assert response.status == 200, response.data
        return [hit["_source"]
                for hit in json.loads(response.data)["hits"]["hits"]]

    def written(self):
        """(task, line) of all that `web` has written, from its sandboxes."""
        return [(sandbox.parent.name, line) for sandbox
                in self.directory.glob("*/sandboxes/*/*/logs_web.*/*")
                for file in [*sandbox.glob("stdout.old/*"), sandbox / "stdout"]
                for line in file.read_text().splitlines()]
