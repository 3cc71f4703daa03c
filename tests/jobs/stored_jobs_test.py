# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Jobs and runs, as earlier releases stored them.

`python3 stored_jobs_test.py FILE` writes such an archive; run it as root.
"""
import os
import pathlib
import subprocess
import sys

from cluster import Cluster, eventually
from job_fixture import JobsApi, JobsTest, job

ARCHIVES = pathlib.Path(__file__).parents[1] / "compatibility" / "jobs"
PARAMETERS = {"DAY": "monday"}


class StoredJobs(JobsTest):
    def write_archive(self, file):
        self.start(secure=False)
        self.api.deploy(
            job("/paused", suspended=True, schedule="R3//PT1S"),
            job("/nightly", suspended=True, history=10000, schedule={
                "cron": "30 2 1 1 *", "timezone": "Europe/Berlin"}),
            job("/array", "exit $AGORA_JOB_INDEX", array=2,
                parameters={"DAY": ""}),
            job("/after", "test $DAY = monday", after="array",
                parameters={"DAY": ""}),
            job("/waiting", cpus=12),
            job("/retrying", "false", retries=1, backoffSeconds=20))
        self.api.await_workflow(
            self.api.start("/array", "key", parameters=PARAMETERS))
        run = self.api.start("/retrying")
        eventually(lambda: "retryAt" in str(self.api.run(run)))
        eventually(lambda: len(self.api.runs("/paused")) == 3)
        self.api.start("/waiting")
        self.cluster.kill("services")
        self.cluster.kill("master1")
        subprocess.run(
            ["tar", "-cJSf", file, "--numeric-owner", "--exclude", "LOG*",
             "-C", self.cluster.directory, "master1/data"], check=True)

    def check_archive(self, api):
        def states(name):
            return [one["state"] for one in api.runs(name)]
        self.assertEqual(states("/paused"), ["SKIPPED"] * 3)
        self.assertRegex(api.get("/agora/jobs/nightly")["nextTimes"][0],
                         "-01-01T01:30:00")
        eventually(lambda: states("/waiting") == ["SUCCEEDED"])
        first = api.run(api.runs("/retrying")[0]["id"])["attempts"][0]
        self.assertEqual((first["number"], first["exitCode"]), (1, 1))
        run = api.start("/array", "key", parameters=PARAMETERS)
        self.assertEqual(api.run(run)["array"]["failedIndexes"], "1")
        api.deploy(job("/array", "test $AGORA_JOB_INDEX = 1", array=2))
        api.call("POST", f"/agora/runs/{run}/retry")
        self.assertEqual(api.await_workflow(run),
                         {"/array": "SUCCEEDED", "/after": "SUCCEEDED"})

    def test_each_archive_keeps_its_history_and_resumes_its_runs(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        archives = sorted(ARCHIVES.glob("*.tar.xz"))
        self.assertTrue(archives)
        for archive in archives:
            cluster = Cluster(resources="cpus:16;mem:4096", secure=False)
            subprocess.run(["tar", "-xf", archive, "-C", cluster.directory],
                           check=True)
            with cluster:
                self.check_archive(JobsApi(cluster.start_services()))


if __name__ == "__main__":
    test = StoredJobs()
    try:
        test.write_archive(sys.argv[1])
    finally:
        test.doCleanups()
