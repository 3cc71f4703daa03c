# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Jobs and apps that compete for a full cluster."""
from cluster import eventually
from job_fixture import JobsTest, job


class DemandsTest(JobsTest):
    def test_an_app_displaces_a_job_which_runs_again_without_a_retry(self):
        self.start(resources="cpus:2;mem:1024")
        self.api.deploy(self.gated("/fill", cpus=1, array=2, preemptible=True))
        run = self.api.start("/fill")
        eventually(lambda: str(self.api.run(run)).count("TASK_RUNNING") == 2)
        self.api.call("PUT", "/v2/apps/web", {
            "cmd": "sleep 600", "portDefinitions": []}, 201)
        eventually(lambda: self.api.get("/v2/apps/web")["app"]["tasksRunning"])
        eventually(lambda: "preempted for /web"
                   in self.cluster.agora("explain", "job", "/fill"))
        self.assertNotIn("suppressed",
                         self.cluster.agora("explain", "job", "/fill"))
        self.open_gate()
        self.assertEqual(self.api.await_workflow(run), {"/fill": "SUCCEEDED"})
        self.assertEqual(len(self.api.run(run)["attempts"]), 3)

    def test_an_app_that_grows_by_preemption_stays_spread(self):
        self.start(agents=2, resources="cpus:3;mem:1024")
        self.api.deploy(self.gated("/fill", cpus=1, array=6, preemptible=True))
        run = self.api.start("/fill")
        eventually(lambda: str(self.api.run(run)).count("TASK_RUNNING") == 6)

        def app():
            return self.api.get("/v2/apps/web")["app"]
        for count, status in (1, 201), (2, 200):
            self.api.call("PUT", "/v2/apps/web?force=true", {
                "cmd": "sleep 600", "portDefinitions": [], "instances": count,
            }, status)
            eventually(lambda: app()["tasksRunning"] == count)
        self.assertEqual(len({one["slaveId"] for one in app()["tasks"]}), 2)

    def test_a_job_displaces_a_preemptible_app_which_returns(self):
        self.start(resources="cpus:1;mem:1024")
        self.api.call("PUT", "/v2/apps/spare", {
            "cmd": "sleep 600", "preemptible": True, "backoffSeconds": 300,
        }, 201)

        def is_running():
            return self.api.get("/v2/apps/spare")["app"]["tasksRunning"]
        eventually(is_running)
        self.api.deploy(job("/now"))
        self.assertEqual(self.api.await_workflow(self.api.start("/now")),
                         {"/now": "SUCCEEDED"})
        eventually(is_running)
        self.assertIn("preempted for /now",
                      self.cluster.agora("explain", "app", "/spare"))

    def test_an_endless_array_does_not_starve_a_larger_job(self):
        self.start(resources="cpus:4;mem:1024")
        self.api.deploy(
            job("/small", "sleep 0.$((AGORA_JOB_INDEX % 4 + 2))", cpus=1,
                array=10**6),
            job("/large", cpus=4), job("/huge", cpus=5))
        self.api.await_start(self.api.start("/small"))
        self.api.start("/huge")
        self.assertEqual(self.api.await_workflow(self.api.start("/large")),
                         {"/large": "SUCCEEDED"})
        eventually(lambda: "would not fit"
                   in self.cluster.agora("explain", "job", "/huge"))

    def test_a_gang_that_breaks_without_its_scheduler_is_retried_whole(self):
        self.start(agents=2, resources="cpus:2;mem:1024")
        gang = self.gated("/gang", cpus=1, gang=3, retries=1, backoffSeconds=0)
        gang["cmd"] += """
            case $AGORA_JOB_ATTEMPT$AGORA_GANG_RANK in
              11) exit 3;; 12) sleep 600;;
            esac
            test $AGORA_GANG_RANK:$AGORA_GANG_PORT = $AGORA_JOB_INDEX:$PORT0"""
        self.api.deploy(gang)
        run = self.api.start("/gang")
        self.api.await_start(run)
        self.cluster.kill("services")
        self.open_gate()
        self.cluster.start("services")
        self.assertEqual(self.api.await_workflow(run), {"/gang": "SUCCEEDED"})
        self.assertEqual(
            sorted(one["number"] for one in self.api.run(run)["attempts"]),
            [1, 1, 1, 2, 2, 2])
