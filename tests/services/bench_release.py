# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Times `app deploy --wait` of good releases behind HAProxy."""
import json
import statistics
import time
import unittest

from cluster import eventually, request
from fixture import ServicesTest
from images import BUSYBOX

RELEASES = 30


class ReleaseBench(ServicesTest):
    def seconds_of(self, app):
        file = self.cluster.directory / "app.json"
        file.write_text(json.dumps(app))
        began = time.monotonic()
        self.cluster.agora("app", "deploy", file, "--wait")
        return time.monotonic() - began

    def test_releases(self):
        self.start()
        self.cluster.start(
            "discovery", "discovery", f"--services=http://{self.services}",
            f"--listen={self.cluster.reserve()}", "--haproxy",
            f"--http-listen={self.cluster.reserve()}",
            f"--work-dir={self.cluster.directory}/discovery")
        self.addCleanup(self.cluster.stop, "discovery")
        eventually(lambda: json.loads(
            request(self.services, "/agora/endpoints").data)["balancers"])
        for name, keys in (("domain", {"domains": ["web"]}),
                           ("service-port", {})):
            times = [self.seconds_of({
                "id": f"/{name}", "cmd": f"exec {BUSYBOX} httpd -f -p $PORT0",
                "cpus": 0.1, "minReadySeconds": 0, "env": {"V": str(number)},
                **keys}) for number in range(RELEASES + 1)][1:]
            print(f"{name}: median {1000 * statistics.median(times):.0f} ms, "
                  f"longest {1000 * max(times):.0f} ms")


if __name__ == "__main__":
    unittest.main()
