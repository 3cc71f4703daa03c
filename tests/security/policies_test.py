# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A tenant stays within its quota, and takes no name of another."""

import base64
import contextlib
import json
import os
import shlex
import subprocess
import unittest

from client import Stream, post, scalars, subscription
from cluster import eventually
from secure import IS_ROOT, TASK_USER, bearer, marathon
from two_tenants import TwoTenantsTest

needs_cgroups = unittest.skipUnless(IS_ROOT, "memory limits need root")
FIXTURES = os.path.dirname(__file__) + "/../compatibility/leftovers"
SLEEP = "exec sleep 600"

# Python's own mmap would keep a descriptor.
MAP_DELETED = """
import ctypes, os, time
file = os.open(".", os.O_TMPFILE | os.O_RDWR)
ctypes.CDLL(None).mmap(None, 4096, 1, 1, file, None)
os.write(file, bytes(2 << 20))
os.close(file)
os.write(os.open("/tmp", os.O_TMPFILE | os.O_RDWR), bytes(2 << 20))
time.sleep(30)
"""


def hold(mib, seconds=600):
    return (
        "/usr/bin/python3 -c 'import time; "
        f'x = b"x" * ({mib} << 20); open("held", "w"); time.sleep({seconds})\''
    )


def write(mib, path="big"):
    return f"head -c {mib}M /dev/zero >{path}"


def app(name, command, **more):
    fixed = {"cpus": 0.1, "mem": 32, "backoffSeconds": 300}
    return {"id": name, "cmd": command, **fixed, **more}


class PoliciesTest(TwoTenantsTest):
    shape = {
        **TwoTenantsTest.shape,
        "agents": 2,
        "agent_flags": ["--disk-check-interval", "200ms"],
    }
    tenants = {
        "alpha": ("--limit", "mem:320;disk:20"),
        "bravo": ("--guarantee", "cpus:1"),
    }

    def files(self, name):
        found = os.walk(self.cluster.directory)
        return [f"{path}/{name}" for path, _, names in found if name in names]

    def shown(self, tenant):
        show = ["tenant", "show", tenant, "--output", "json"]
        return json.loads(self.agora(*show))

    def set_policy(self, *flags):
        self.agora("policy", "set", "alpha", *flags)
        # Without root, the removal also takes the tenant's agents away.
        self.addCleanup(self.cluster.prepare_for, ("tenant", "create", "alpha"))
        self.addCleanup(self.tool, "policy", "remove", "alpha")

    @needs_cgroups
    def test_memory_is_capped_unless_the_policy_allows_bursting(self):
        unlimited = {"resourceLimits": {"mem": "unlimited"}}
        self.deploy("alpha", app("/big", hold(64), **unlimited), wait=False)
        self.assertIn("limit of 32 MiB", self.await_failure("alpha", "/big"))
        why = self.as_tenant("alpha", "explain", "app", "/big")
        self.assertIn("has no --bursting", why)

        self.set_policy("--bursting")
        self.assertIn("warning", self.agora("tenant", "show", "alpha"))
        for name in self.tenants:
            command = f"{hold(64, 0)} && touch {name}.burst; {SLEEP}"
            self.deploy(name, app("/burst", command, **unlimited))
            eventually(lambda: self.files(f"{name}.burst"))

    @needs_cgroups
    def test_a_pod_and_a_small_request_are_capped(self):
        container = {
            "name": "c",
            "resources": {"cpus": 0.1, "mem": 32},
            "resourceLimits": {"mem": 1000},
            "exec": {"command": {"shell": hold(64)}},
        }
        pod = {"id": "/pod", "containers": [container]}
        self.deploy("alpha", pod, wait=False)
        explain = ["alpha", "explain", "app", "/pod"]
        eventually(lambda: "limit of 32 MiB" in self.as_tenant(*explain))
        self.deploy("alpha", app("/small", hold(20), mem=16), wait=False)
        self.assertIn("limit of 16 MiB", self.await_failure("alpha", "/small"))

    def test_a_task_without_memory_is_refused(self):
        self.deploy("alpha", app("/none", SLEEP, mem=0), wait=False)
        self.assertIn("without mem", self.await_failure("alpha", "/none"))

    @needs_cgroups
    def test_an_executor_loses_the_memory_of_an_ended_task(self):
        scheduler = self.scheduler(self.tokens["alpha"], "alpha")
        ids = {"framework_id": scheduler.id, "executor_id": {"value": "e"}}
        command = f"echo $AGORA_EXECUTOR_TOKEN >e.token; {hold(64)}"
        executor = {
            **ids,
            "command": {"value": command},
            "resources": scalars(cpus=0.1, mem=32),
        }
        size = scalars(cpus=0.1, mem=96)
        scheduler.launch("t", executor=executor, resources=size)
        [path] = eventually(lambda: self.files("e.token"))
        eventually(lambda: os.path.exists(path.replace("e.token", "held")))

        # This test speaks for the process.
        agent = self.cluster.http["agent1" if "/agent1/" in path else "agent2"]
        with open(path) as file:
            token = bearer(file.read().strip())
        subscribe = {"type": "SUBSCRIBE", "subscribe": {}, **ids}
        events = Stream(agent, "/api/v1/executor", subscribe, token)
        self.enterContext(contextlib.closing(events))
        self.assertNotIn("confinement", events.expect("LAUNCH")["task"])
        status = {
            "task_id": {"value": "t"},
            "state": "TASK_FINISHED",
            "source": "SOURCE_EXECUTOR",
            "uuid": base64.b64encode(os.urandom(16)).decode(),
        }
        update = {"type": "UPDATE", "update": {"status": status}, **ids}
        post(agent, "/api/v1/executor", update, token)
        scheduler.status("t", "TASK_FINISHED")
        eventually(lambda: self.shown("alpha")["consumed"]["mem"] == 128)

    def test_tasks_without_disk_share_the_quota_across_agents(self):
        self.deploy("bravo", app("/free", f"{write(30, 'free')}; {SLEEP}"))
        pair = app("/pair", f"{write(12, 'pair')}; {SLEEP}", instances=2)
        self.deploy("alpha", pair, wait=False)
        self.assertIn("disk quota", self.await_failure("alpha", "/pair"))
        eventually(lambda: len(self.files("pair")) == 1)
        self.assertTrue(self.files("free"))
        self.assertTrue(self.cluster.metric("master/disk_quota_reclaims"))

    @needs_cgroups
    def test_deleted_files_count_while_they_are_open_or_mapped(self):
        command = f"/usr/bin/python3 -Sc {shlex.quote(MAP_DELETED)}"
        ended = self.shell("alpha", command, "--disk", "3MiB")
        self.assertIn("disk limit of 3 MiB", ended.stderr)

    @needs_cgroups
    def test_a_deleted_file_counts_once_and_for_its_volume(self):
        volume = {"containerPath": "v", "mode": "RW", "persistent": {"size": 4}}
        command = f"exec 3>v/x 4>&3; rm v/x; fallocate -l 6M /dev/fd/3; {SLEEP}"
        held = app("/held", command, disk=2, container={"volumes": [volume]})
        self.deploy("alpha", held, wait=False)
        self.assertRegex(
            self.await_failure("alpha", "/held"),
            "volume v exceeded its size of 4 MiB, with [67]",
        )

    def test_a_retained_volume_stays_until_it_is_purged(self):
        volume = {"containerPath": "v", "mode": "RW"}
        volume["persistent"] = {"size": 16}
        command = f"{write(14, 'v/x')}; mv v/x v/kept; {SLEEP}"
        resident = app("/db", command, container={"volumes": [volume]})
        self.deploy("alpha", resident)
        eventually(lambda: self.files("kept"))
        self.as_tenant("alpha", "app", "destroy", "/db", "--wait")
        eventually(lambda: self.shown("alpha")["unrequested_disk"] == 14)
        lower = ["tenant", "update", "alpha", "--limit", "mem:320;disk:10"]
        self.assertIn("--force", self.tool(*lower).stderr)
        self.assertIn(".retained.", self.files("kept")[0])
        self.deploy("alpha", app("/all", SLEEP, disk=20))
        # A task that needs no disk starts even so.
        self.assertEqual(self.shell("alpha", "echo runs").stdout, "runs\n")
        # The review that deletes this sandbox has seen the full quota.
        self.shell("alpha", write(2, "over"))
        eventually(lambda: not self.files("over"))
        self.as_tenant("alpha", "app", "destroy", "/all", "--wait")
        listing = ["alpha", "volume", "retained", "alpha"]
        self.assertIn("alpha", self.as_tenant(*listing))

        second = {**resident, "id": "/next", "cmd": SLEEP}
        self.deploy("alpha", second, wait=False)
        self.assertIn("volume purge", self.await_failure("alpha", "/next"))
        purge = ["volume", "purge", "alpha", "all"]
        self.assertFails("lacks", *purge, token=self.tokens["bravo"])
        self.assertTrue(self.files("kept"))
        self.as_tenant("alpha", *purge)
        eventually(lambda: "alpha" not in self.as_tenant(*listing))
        eventually(lambda: not self.files("kept"))
        self.await_audit(action="purge_retained", role="alpha")
        self.as_tenant("alpha", "app", "restart", "/next", "--force", "--wait")

    def test_small_sandboxes_count_together(self):
        self.deploy("alpha", app("/room", SLEEP, disk=20))
        # One of the two agents gets more than 16 MiB.
        runs = 35
        for _ in range(runs):
            done = self.shell("alpha", "head -c 940K /dev/zero >small")
            # The deletion may come before the tool has read the output.
            if "the sandbox is gone" not in done.stderr:
                self.assertEqual(done.returncode, 0, done.stderr)
        eventually(lambda: len(self.files("small")) < runs)

    @needs_cgroups
    def test_shared_files_of_a_pod_count_once(self):
        container = {
            "resources": {"cpus": 0.1, "mem": 32},
            "exec": {"command": {"shell": f"{write(7, 'v/x')}; {SLEEP}"}},
            "volumeMounts": [{"name": "v", "mountPath": "v"}],
        }
        pod = {
            "id": "/sharing",
            "containers": [{"name": name, **container} for name in "ab"],
            "volumes": [{"name": "v"}],
            "executorResources": {"disk": 1},
        }
        self.deploy("alpha", pod)
        eventually(lambda: self.shown("alpha")["unrequested_disk"] == 7)

    def test_stored_leftovers_count(self):
        work = self.cluster.directory / "agent1"
        self.cluster.kill("agent1")
        # With its old time, the sandbox would be collected for its age.
        unpack = ["tar", "-xmf", f"{FIXTURES}/sandbox-1.tar.xz", "-C", work]
        subprocess.run(unpack, check=True)
        self.cluster.start("agent1")
        eventually(lambda: self.shown("bravo")["unrequested_disk"] == 3)

    def test_the_sandbox_of_an_ended_task_counts_after_a_restart(self):
        self.shell("alpha", write(2, "left"))
        [path] = self.files("left")
        work = path.split("/sandboxes/")[0]
        label = f"{work}/leftovers/{path.split('/')[-2]}"
        eventually(lambda: os.path.islink(label))
        sandbox = os.path.dirname(path.split("/sandboxes/")[1])
        self.assertEqual(os.readlink(label), f"alpha {sandbox}")
        agent = "agent1" if "/agent1/" in path else "agent2"
        self.cluster.kill(agent)
        self.cluster.start(agent)
        self.deploy("alpha", app("/rest", SLEEP, disk=20))
        eventually(lambda: not os.path.exists(path))
        eventually(lambda: not os.path.islink(label))

    @needs_cgroups
    def test_an_overfull_volume_can_be_read_but_grows_no_more(self):
        volume = {"containerPath": "v", "mode": "RW"}
        volume["persistent"] = {"size": 1}
        append = "head -c 1500K /dev/zero >>v/grown"
        command = f"{append} || (test -s v/grown && touch read); {SLEEP}"
        more = {"container": {"volumes": [volume]}, "backoffSeconds": 0}
        self.deploy("alpha", app("/full", command, **more), wait=False)
        self.assertIn("read-only", self.await_failure("alpha", "/full"))
        eventually(lambda: self.files("read"))
        # Retained data would count in other tests.
        [data] = self.files("grown")
        os.remove(data)

    def test_a_change_of_the_policy_leaves_the_rest(self):
        self.set_policy("--hosts", "*.a.example", "--certificates", "a.pem")
        self.assertIn(self.shown("alpha")["exemptions"], ([], ["any-agent"]))
        self.assertEqual(self.shell("alpha", "id -un").stdout[:-1], TASK_USER)
        self.set_policy("--users", "alice", "--host-paths", "/srv")
        self.set_policy("--bursting=false", "--reset", "certificates")
        self.assertRegex(
            self.agora("policy", "list"),
            r"alpha +alice +/srv .* \*\.a\.example +- +bursting=false",
        )
        self.assertNotIn("alpha", self.as_tenant("bravo", "policy", "list"))
        change = ["policy", "set", "alpha"]
        self.assertFails("name what to change", *change)
        self.assertFails("--users", *change, "--privileged")
        self.assertFails("no setting", *change, "--reset", "all")
        own = self.tokens["alpha"]
        self.assertFails("lacks", *change, "--bursting", token=own)

    def test_names_and_ids_have_an_owner(self):
        token = self.tokens["alpha"]
        call = subscription(role="alpha", id={"value": "bravo.spark"})
        stream = Stream(self.master, "/api/v1/scheduler", call, bearer(token))
        self.enterContext(contextlib.closing(stream))
        self.assertIn("must begin with", str(stream.read()))
        own = {"value": "alpha.x"}
        self.scheduler(token, "alpha", id=own, name="services")
        self.assertNotIn(
            "alpha.x",
            self.agora("explain", "framework", "services", "--output", "json"),
        )

    def test_answers_tell_nothing_of_another_tenant(self):
        token = self.tokens["alpha"]
        own = self.scheduler(token, "alpha").id["value"]
        explain = ["explain", "framework", own]
        self.assertIn("bravo", self.agora(*explain))
        for command in explain, ["status"], ["roles"], ["tenant", "list"]:
            shown = self.agora(*command, "--output", "json", token=token)
            self.assertNotIn("bravo", shown)
        for path in "/tenants/{}/v2/apps", "/v2/apps/{}", "/agora/explain/{}":
            known, unknown = (
                marathon(self.root, "GET", path.format(name), token=token)
                for name in ("bravo", "delta")
            )
            self.assertEqual((known.status, known.data), (403, unknown.data))
