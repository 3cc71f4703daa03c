# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The keys of Marathon's definitions that reach into an agent's machine."""

import json
import os
import pathlib
import subprocess

from cluster import eventually
from images import write_layout
from node import leave_the_host
from two_tenants import TwoTenantsTest

FILES = pathlib.Path("/run/files")
DISK = pathlib.Path("/run/disk")
KEYRING = """/usr/bin/python3 -Sc 'import ctypes, platform
keyctl = {"x86_64": 250, "aarch64": 219}[platform.machine()]
print(ctypes.CDLL(None).syscall(keyctl, 0, -4, 1))'"""
RULES = {
    "strict.json": [
        {"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO",
         "excludes": {"caps": ["CAP_SYS_ADMIN"]}},
        {"name": "kill", "action": "SCMP_ACT_ERRNO",
         "args": [{"index": 1, "value": 18, "op": "SCMP_CMP_EQ"}]},
        {"names": ["execve"], "action": "SCMP_ACT_KILL",
         "includes": {"minKernel": "100.1"}}],
    "typo.json": [{"names": ["mkdri"], "action": "SCMP_ACT_ERRNO"}],
}


def app(name, **fields):
    return {"id": name, "cpus": 0.1, "mem": 64, "minReadySeconds": 0,
            "cmd": "sleep 600", "backoffSeconds": 60, **fields}


def executor_app(name, **fields):
    return app(name, executor="./executor", uris=[f"{FILES}/executor"],
               **fields)


def profile_app(name):
    seccomp = {"profileName": f"{name}.json"}
    return app(f"/{name}", container={"linuxInfo": {"seccomp": seccomp}})


def pod(name, container=(), **fields):
    return {"id": name, **fields, "containers": [{
        "name": "one", "resources": {"cpus": 0.1, "mem": 64},
        "exec": {"command": {"shell": "sleep 600"}}, **dict(container)}]}


HOST_IPC = pod("/ipc", linuxInfo={"ipcInfo": {"mode": "SHARE_PARENT"}})


class DefinitionsTest(TwoTenantsTest):
    shape = {
        "resources": "cpus:16;mem:4096;disk:1024;ports:[31000-31999];"
                     f"disk[PATH:{DISK}]:10",
        "agent_flags": [
            *("--seccomp-profile-dir", str(FILES)),
            *("--allowed-host-paths", "/dev/zero"),
            *("--executor-shutdown-grace", "300ms"),
            *("--executor-reregistration-timeout", "1m"),
            "--allow-privileged",
        ],
    }
    tenants = {"plain": (), "trusted": ()}

    @classmethod
    def setUpClass(cls):
        leave_the_host()
        cls.addClassCleanup(os.umask, os.umask(0o022))
        cls.image = write_layout(FILES / "image")
        source = pathlib.Path(__file__).with_name("app_executor.py")
        (FILES / "executor").write_text(
            "#!/usr/bin/python3 -S\n" + source.read_text())
        for name, rules in RULES.items():
            (FILES / name).write_text(json.dumps(
                {"defaultAction": "SCMP_ACT_ALLOW", "syscalls": rules}))
        super().setUpClass()
        policy = "--users", "nobody", "--host-paths"
        cls.agora("policy", "set", "plain", *policy, f"{FILES}:ro")
        cls.agora("policy", "set", "trusted", *policy, f"{FILES}:ro,/dev/zero",
                  "--privileged")

    def docker_app(self, name, *parameters):
        return app(name, container={"docker": {
            "image": self.image, "network": "NONE", "parameters": [
                dict(zip(("key", "value"), one.split("=", 1)))
                for one in parameters]}})

    def tasks_of(self, name):
        return [one for one in self.cluster.get("/tasks")["tasks"]
                if one["id"].startswith(f"{name[1:]}.")]

    def inside(self, tenant, name, script):
        [task] = eventually(lambda: [one["id"] for one in self.tasks_of(name)
                                     if one["state"] == "TASK_RUNNING"])
        return self.as_tenant(tenant, "exec", task, "--", "sh", "-ec", script)

    def expect_explained(self, definition, reason):
        self.deploy("plain", definition, wait=False)
        eventually(lambda: reason in self.as_tenant(
            "plain", "explain", "app", definition["id"]))

    def test_an_executor_is_confined_and_hands_its_volume_on(self):
        self.as_tenant("plain", "secret", "set", "word", stdin="hello")
        self.deploy("plain", executor_app(
            "/db", cmd="sh -c 'echo $WORD >>data/log; touch up; sleep 600'",
            secrets={"s": {"source": "word"}}, env={"WORD": {"secret": "s"}},
            taskKillGracePeriodSeconds=600,
            container={"volumes": [
                {"containerPath": "data", "persistent": {"size": 1}}]},
            healthChecks=[{"protocol": "COMMAND", "command": "test -f up",
                           "delaySeconds": 0, "intervalSeconds": 0.2}]))
        self.as_tenant("plain", "app", "restart", "/db", "--wait")
        self.assertEqual(
            self.inside("plain", "/db", f"cat data/log; id -un; {KEYRING}"),
            "hello\nhello\nnobody\n-1\n")
        self.assertNotRegex(
            self.inside("plain", "/db", "cat LAUNCH.json SUBSCRIBED.json"),
            '"(dedicated|recovery_data|files|ISOLATED)"')

    def test_an_executor_that_ignores_a_kill_is_killed(self):
        self.deploy("plain", executor_app(
            "/deaf", env={"DEAF": "1"}, taskKillGracePeriodSeconds=0))
        self.as_tenant("plain", "app", "scale", "/deaf", "0", "--wait")
        eventually(lambda: self.tasks_of("/deaf")[0]["state"] == "TASK_KILLED")

    def test_a_seccomp_profile_only_adds_to_the_confinement(self):
        script = ("mkdir d || echo no; kill -18 $$ || echo no; "
                  f"kill -0 $$ && echo yes; {KEYRING}")
        self.deploy("plain", {
            **profile_app("strict"),
            "cmd": f"({script}) >t; mv t seen; sleep 600"})
        wait = "until test -f seen; do sleep 0.1; done"
        self.assertEqual(
            self.inside("plain", "/strict", f"{wait}; cat seen; {script}"),
            "no\nno\nyes\n-1\n" * 2)

    def test_a_missing_or_wrong_profile_is_explained(self):
        self.expect_explained(profile_app("other"), "lacks the profile other")
        self.expect_explained(profile_app("typo"), "mkdri")

    def test_docker_parameters_take_effect(self):
        self.deploy("trusted", self.docker_app(
            "/tuned", "sysctl=net.core.somaxconn=77", "sysctl=kernel.msgmax=99",
            "group-add=4321", "device=/dev/zero:/dev/mine:rwm",
            "log-driver=none"))
        self.assertRegex(
            self.inside("trusted", "/tuned",
                        "cd /proc/sys; cat net/core/somaxconn kernel/msgmax; "
                        "head -c 3 /dev/mine | wc -c; id -G"),
            r"^77\n99\n3\n.* 4321")

    def test_a_pod_may_share_the_hosts_ipc(self):
        self.deploy("trusted", HOST_IPC)
        self.assertEqual(
            self.inside("trusted", "/ipc", "readlink /proc/self/ns/ipc"),
            os.readlink("/proc/self/ns/ipc") + "\n")

    def test_a_pod_may_mount_its_persistent_volume_read_only(self):
        mount = {"name": "v", "mountPath": "data", "readOnly": True}
        self.deploy("plain", pod(
            "/reader", {"volumeMounts": [mount]},
            volumes=[{"name": "v", "persistent": {"size": 1}}]))
        self.assertIn(
            "Read-only", self.inside("plain", "/reader", "! touch data/f 2>&1"))

    def test_a_task_older_than_a_disk_cannot_read_its_volumes(self):
        self.deploy("trusted", app("/early"))
        DISK.mkdir()
        late = app(
            "/late", cmd="echo word >data/log; sleep 600", user="nobody",
            container={"volumes": [{"containerPath": "data", "persistent": {
                "type": "path", "size": 1}}]})
        self.deploy("plain", late)
        # The root's app is in no tenant's role, and fetches into its volume.
        self.agora("policy", "set", "services", "--users", "nobody",
                   "--host-paths", f"{FILES}:ro")
        fetch = [{"uri": f"{FILES}/executor", "destPath": "data/file"}]
        self.addCleanup(self.tool, "app", "destroy", "/late", "--force")
        self.agora("app", "deploy", "-", "--wait",
                   stdin=json.dumps({**late, "fetch": fetch}))
        eventually(lambda: len(list(DISK.glob("*/*/*/*/log"))) == 2)
        for log in DISK.glob("*/*/*/*/log"):
            self.assertIn("No such file", self.inside(
                "trusted", "/early", f"cat {log} 2>&1 || :"))
            eventually(lambda: b"Permission denied" in subprocess.run(
                ["cat", log], user="nobody", capture_output=True).stderr)

    def test_the_task_policy_covers_them(self):
        for definition, reason in (
            (executor_app("/a", user="root"), "the user 'root'"),
            (self.docker_app("/b", "group-add=0"), "group-add"),
            (self.docker_app("/c", "sysctl=kernel.msgmax=99"), "a sysctl"),
            (self.docker_app("/d", "device=/dev/zero"), "writing to the host"),
            (self.docker_app("/e", "mount=type=bind,src=/dev/zero,dst=/z,ro"),
             "the host path"),
            (HOST_IPC, "a container that is privileged"),
        ):
            with self.subTest(reason):
                self.expect_explained(definition, f"does not allow {reason}")
