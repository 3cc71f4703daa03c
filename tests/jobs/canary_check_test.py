# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A job as the `check` of a canary."""
from cluster import eventually
from job_fixture import JobsApi, JobsTest, job
from two_tenants import TwoTenantsTest

PARAMETERS = {"CANARY_ADDRESSES": ""}
# Each version serves a file with its name.
FETCH = ("python3 -S -c 'import sys, urllib.request as web; print(web.urlopen("
         "f\"http://{sys.argv[1]}/name\").read().decode())' $CANARY_ADDRESSES")
SMOKE = job("/smoke", f"{FETCH} | grep good", parameters=PARAMETERS, mem=128)


def web(name):
    return {"id": "/web", "cpus": 0.1, "mem": 128, "minReadySeconds": 0,
            "cmd": f"echo {name} >name; exec python3 -S -m http.server $PORT0",
            "healthChecks": [{"protocol": "HTTP", "intervalSeconds": 0.2,
                              "delaySeconds": 0}],
            "canary": {"steps": [{"percent": 50, "seconds": 0}],
                       "check": "/smoke"}}


def release(api, name, expect=200):
    return api.call("PUT", "/v2/apps/web", web(name), expect)["deploymentId"]


def outcome(api, deployment):
    path = f"/agora/deployments/{deployment}"
    eventually(lambda: api.get(path)["state"] != "RUNNING")
    eventually(lambda: not api.get("/v2/deployments"))
    return api.get(path)["reason"] or "succeeded"


def await_wait(api, text):
    path = "/agora/canary/web"
    eventually(lambda: text in api.get(path)["canary"]["message"])


class CanaryCheckTest(JobsTest):
    def test_it_waits_for_its_job_and_runs_it_once_through_a_failover(self):
        self.start(resources="cpus:8;mem:4096",
                   secure=False)
        cluster = self.cluster
        api = JobsApi(cluster.reserve())
        cluster.start("standby", "services", "--master", cluster.master_list,
                      "--listen", api.address)
        outcome(api, release(api, "first", 201))
        deployment = release(api, "good")
        await_wait(api, "cannot start: job '/smoke' does not exist")
        api.deploy(self.gated("/smoke"))
        await_wait(api, "CANARY_ADDRESSES")
        api.deploy(self.gated("/smoke", parameters=PARAMETERS))
        await_wait(api, "is running")
        cluster.kill("services")
        await_wait(api, "is running")
        self.open_gate()
        self.assertEqual(outcome(api, deployment), "succeeded")
        self.assertEqual(self.starts(), [api.runs("/smoke")[0]["id"]])


class TenantCanaryCheckTest(TwoTenantsTest):
    shape = {"resources": "cpus:16;mem:4096;disk:1024"}
    tenants = {"alpha": ()}

    def test_the_tenants_own_job_tests_the_new_instances(self):
        api = JobsApi(self.root, "/tenants/alpha", self.tokens["alpha"])
        JobsApi(self.root).deploy(job("/smoke", parameters=PARAMETERS))
        api.deploy(SMOKE)
        outcome(api, release(api, "good-1", 201))
        self.assertIn("its check /smoke did not succeed",
                      outcome(api, release(api, "bad")))
        self.assertEqual(outcome(api, release(api, "good-2")), "succeeded")
        self.assertEqual([run["state"] for run in api.runs("/smoke")],
                         ["FAILED", "SUCCEEDED"])
