# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What the tasks of two tenants see of each other on one agent."""

import contextlib
import json
import os
import pathlib
import shlex
import shutil
import subprocess

from client import Stream, post, scalars
from cluster import eventually, request
from images import entry, write_layout
from node import leave_the_host
from secure import bearer
from two_tenants import TwoTenantsTest

PLACES = "/tmp /var/tmp /run/lock /dev/shm"
MARK = f"mark-{os.getpid()}"
# Prints how many of TCP and UDP, on IPv4 and IPv6, refuse each port.
BIND = """
import socket, sys
def refuses(family, host, kind, port):
    try:
        socket.socket(family, kind).bind((host, int(port)))
    except OSError as error:
        return isinstance(error, PermissionError)
    return False
print(*(sum(refuses(*address, kind, port) for kind in (1, 2)
            for address in ((2, "127.0.0.1"), (10, "::1")))
        for port in sys.argv[1:]))
"""
USER_KEYRING = """
import ctypes, platform
keyctl = {"x86_64": 250, "aarch64": 219}[platform.machine()]
print(ctypes.CDLL(None).syscall(keyctl, 0, -4, 0))
"""


def python(script):
    return f"/usr/bin/python3 -Sc {shlex.quote(script)}"


def command_check(script):
    return [
        {
            "protocol": "COMMAND",
            "command": {"value": script},
            "intervalSeconds": 2,
            "timeoutSeconds": 1,
            "delaySeconds": 0,
            "maxConsecutiveFailures": 0,
        }
    ]


BLUE_NETWORK = {
    "cniVersion": "0.4.0",
    "name": "blue",
    "type": "ptp",
    "ipam": {"type": "host-local", "subnet": "10.71.1.0/24", "dataDir": "/run"},
}
SLEEPER = {"cmd": "exec sleep 600", "healthChecks": command_check("true")}


class ConfinedTenantsTest(TwoTenantsTest):
    shape = {
        "resources": "cpus:16;mem:4096;disk:8192;ports:[31000-31999]",
        "agent_flags": [
            *("--disk-check-interval", "100ms"),
            *("--cni-config-dir", "/run/networks"),
            *("--hidden-paths", "/run/hidden"),
            *("--allowed-host-paths", "/run/srv,/run/open:ro,/usr,/tmp"),
        ],
    }

    @classmethod
    def setUpClass(cls):
        leave_the_host()
        # The walls must not depend on the agent's umask.
        cls.addClassCleanup(os.umask, os.umask(0o077))
        subprocess.run(
            "cd /run && mkdir -m 1777 lock open srv hidden hidden/inside",
            shell=True,
            check=True,
        )
        os.mkdir("/run/networks")
        with open("/run/networks/blue.conf", "w") as file:
            json.dump(BLUE_NETWORK, file)
        super().setUpClass()
        cls.work_dir = cls.cluster.directory / "agent1"

    def need(self, feature):
        [agent] = json.loads(self.agora("agents", "--output", "json"))["agents"]
        if reason := agent["isolation"].get("missing", {}).get(feature):
            self.skipTest(reason)

    def output(self, tenant, script, *flags):
        return self.as_tenant(tenant, "run", *flags, "--", "sh", "-c", script)

    def inside(self, tenant, task, script, *flags):
        command = ["exec", *flags, task, "--", "sh", "-ec", script]
        return self.as_tenant(tenant, *command)

    def start_app(self, tenant, name, **fields):
        """Returns the app's task, once it is healthy."""
        path = f"/v2/apps/{name}"
        app = {"id": name, "cpus": 0.1, "mem": 64, **fields}
        answer = self.api(tenant, "PUT", f"{path}?force=true", app)
        self.assertLess(answer.status, 300, answer.data)
        version = json.loads(answer.data)["version"]

        def healthy_task():
            app = json.loads(self.api(tenant, "GET", path).data)["app"]
            self.assertIsNone(app.get("lastTaskFailure"))
            return app["tasksHealthy"] and [
                one for one in app["tasks"] if one["version"] == version
            ]

        return eventually(healthy_task)[0]

    def restart_agent(self, *flags):
        self.cluster.kill("agent1")
        self.cluster.start("agent1", more=flags)
        eventually(
            lambda: self.cluster.get("/metrics/snapshot", "agent1")[
                "slave/registered"
            ]
        )


class ConfinementTest(ConfinedTenantsTest):
    tenants = dict.fromkeys(("alpha", "bravo", "images", "old"), ())

    def test_tenants_share_no_files_processes_or_keys(self):
        task = self.start_app(
            "bravo",
            "writer",
            cmd=f"exec 3<>/dev/ptmx; ipcmk -Q; for at in . data {PLACES}; "
            f"do echo b >$at/{MARK}; done; exec sleep 600",
            container={
                "volumes": [
                    {"containerPath": "data", "persistent": {"size": 1}}
                ]
            },
            healthChecks=command_check(f"cat /tmp/{MARK} /dev/shm/{MARK}"),
        )["id"]
        look = (
            f"find {PLACES} {self.work_dir} -name {MARK} | sort -u | wc -l;"
            "ipcs -q | grep -c nobody; cat /proc/*/comm | grep -c sleep;"
            "ls /dev/pts | grep -vc ptmx; true"
        )
        self.assertEqual(self.output("alpha", look).split(), list("0000"))
        self.assertEqual(self.inside("bravo", task, look).split(), list("6111"))
        self.assertIn("/dev/pts/1", self.inside("bravo", task, "tty", "-t"))
        self.assertEqual(self.output("alpha", python(USER_KEYRING)), "-1\n")
        self.assertIn(
            "Read-only", self.output("alpha", "! touch /run/open/file 2>&1")
        )

        self.restart_agent()
        self.assertEqual(self.inside("bravo", task, f"cat /tmp/{MARK}"), "b\n")
        [file, _] = self.work_dir.glob(f"containers/*/*/{MARK}")
        self.api("bravo", "DELETE", "/v2/apps/writer?force=true")
        eventually(lambda: not file.parents[1].exists())

    def test_pods_and_schedulers_see_no_work_directory(self):
        container = {
            "name": "looker",
            "resources": {"cpus": 0.1, "mem": 32},
            "exec": {"command": {"shell": "exec sleep 600"}},
        }
        pod = {"id": "/pod", "containers": [container]}
        self.api("alpha", "POST", "/v2/pods", pod)

        def running(word):
            return [
                one["id"]
                for one in self.cluster.get("/tasks")["tasks"]
                if word in one["id"] and one["state"] == "TASK_RUNNING"
            ]

        look = f"cd {self.work_dir}; echo * ../master* /run/hidden/*"
        for word in "looker", "alpha":
            task = eventually(lambda: running(word))[0]
            self.assertEqual(
                self.agora("exec", task, "--", "sh", "-c", look),
                "sandboxes ../master* /run/hidden/*\n",
            )

    def test_a_host_volume_is_hidden_from_other_tenants(self):
        path = "/run/srv/bravo"
        os.mkdir(path)
        shutil.chown(path, "nobody")
        self.agora(
            "policy", "set", "bravo", "--users", "nobody", "--host-paths", path
        )
        self.start_app(
            "bravo",
            "diary",
            cmd=f"touch {path}/diary; exec sleep 600",
            container={"volumes": [{"containerPath": path, "hostPath": path}]},
            healthChecks=command_check(f"cat {path}/diary"),
        )
        self.assertEqual(os.listdir(path), ["diary"])
        self.assertEqual(self.output("alpha", "ls /run/srv"), "")
        self.agora("policy", "set", "old", "--host-tmp")
        self.assertEqual(self.output("old", "ls /run/srv"), "bravo\n")

    def test_an_agent_that_cannot_confine_runs_only_exempt_tenants(self):
        self.need("ports")
        running = self.start_app("alpha", "earlier", **SLEEPER)
        self.assertEqual(self.tool("tenant", "show", "alpha").stderr, "")
        self.addCleanup(self.restart_agent)
        self.restart_agent("--isolation", "none")
        self.assertIn(
            "1 of the agents cannot separate tenants' files",
            self.tool("tenant", "show", "alpha").stderr,
        )

        def app_of(tenant, name):
            def ask():
                answer = self.api(tenant, "GET", f"/v2/apps/{name}")
                return answer.status == 200 and json.loads(answer.data)

            return eventually(ask)["app"]

        def await_remedy(tenant, name):
            app = {"id": name, "cpus": 0.1, "mem": 32, "cmd": "exec sleep 600"}
            self.deploy(tenant, app, wait=False)
            eventually(
                lambda: f"`agora policy set {tenant} --any-agent`"
                in self.as_tenant(tenant, "explain", "app", name)
            )

        await_remedy("alpha", "/waiting")
        await_remedy("old", "/waiting")
        self.agora("policy", "set", "old", "--any-agent")
        eventually(lambda: app_of("old", "waiting")["tasksRunning"])
        self.assertIn("--any-agent", self.agora("tenant", "show", "old"))
        self.agora("policy", "set", "old", "--reset", "any-agent")
        await_remedy("old", "/later")
        waiting = app_of("alpha", "waiting")
        self.assertFalse(waiting["tasks"] or waiting.get("lastTaskFailure"))
        [task] = app_of("alpha", "earlier")["tasks"]
        self.assertEqual(task["id"], running["id"])
        self.restart_agent()
        eventually(lambda: app_of("alpha", "waiting")["tasksRunning"])

    def test_temporary_files_count_as_disk(self):
        self.assertFails(
            "exceeded its disk limit of 3 MiB",
            *("--tenant", "alpha", "run", "--disk", "3MiB", "--", "sh", "-c"),
            "head -c 2M /dev/zero | tee $(mktemp) >$(mktemp -p /var/tmp);"
            "exec sleep 60",
        )

    def test_a_deleted_file_in_an_image_counts_as_disk(self):
        self.need("images")
        self.need("userns")
        layout = self.cluster.directory / "filler"
        image = write_layout(layout, [])
        self.agora("tenant", "create", "filler", "--limit", "disk:10")
        self.agora(
            *("policy", "set", "filler", "--user-namespace"),
            *("--users", "nobody", "--host-paths", f"{layout}:ro"),
        )
        self.assertFails(
            "exceeded its disk limit of 3 MiB",
            *("--tenant", "filler", "run", "--disk", "3MiB", "--image", image),
            *("--", "sh", "-c"),
            "exec >/big; rm /big; head -c 4000000 /dev/zero; exec sleep 30",
        )

    def test_another_users_program_in_tmp_stays_hidden(self):
        program = shutil.copy("/bin/true", self.cluster.directory)
        self.as_tenant("alpha", "run", "--", program)
        shutil.chown(program, "nobody")
        self.assertFails(
            "No such file", "--tenant", "alpha", "run", "--", program
        )

    def test_a_policy_gives_the_hosts_tmp_and_ports(self):
        self.agora("policy", "set", "old", "--host-tmp", "--any-port")
        script = (
            f"touch /run/lock/old && test -e {self.cluster.ca_file.parent} &&"
            f"ls {self.work_dir} && {python(BIND)} 31998"
        )
        self.assertEqual(self.output("old", script), "sandboxes\n0\n")
        self.assertTrue(pathlib.Path("/run/lock/old").exists())

    def test_a_task_binds_only_its_own_ports_of_the_agent(self):
        self.need("ports")
        task = self.start_app(
            "alpha",
            "server",
            cmd="exec sleep 600",
            portDefinitions=[{"port": 0}],
            healthChecks=command_check("true"),
        )
        bind = f"{python(BIND)} {task['ports'][0]} 0 30999 32000"
        self.assertEqual(self.inside("alpha", task["id"], bind), "0 0 0 0\n")
        self.assertEqual(
            self.output("bravo", f"{bind} 31000 31999"), "4 0 0 0 4 4\n"
        )

    def test_a_task_cannot_take_the_port_of_a_node(self):
        self.need("ports")
        bind = f"{python(BIND)} {self.agent.split(':')[1]} 5050 8080 8081"
        self.assertEqual(self.output("bravo", bind), "4 4 4 0\n")

    def test_an_executor_has_the_ports_of_its_present_tasks(self):
        self.need("ports")
        token = self.tokens["alpha"]
        scheduler = self.scheduler(token, "alpha")
        executor = {
            "executor_id": {"value": "e"},
            "command": {"value": "echo $AGORA_EXECUTOR_TOKEN; exec sleep 600"},
        }
        offer = scheduler.launch("first", executor=executor)
        [ports] = [one for one in offer["resources"] if one["name"] == "ports"]
        port = ports["ranges"]["range"][0]["end"]
        ports["ranges"]["range"] = [{"begin": port, "end": port}]
        printed = eventually(lambda: self.tool("logs", "first").stdout)
        login = bearer(printed.strip())
        path = "/api/v1/executor"
        who = {"framework_id": scheduler.id, "executor_id": {"value": "e"}}
        hello = {**who, "type": "SUBSCRIBE", "subscribe": {}}
        events = Stream(self.agent, path, hello, login)
        self.enterContext(contextlib.closing(events))

        def report(name, state):
            status = {
                "task_id": {"value": name},
                "state": state,
                "source": "SOURCE_EXECUTOR",
                "uuid": name[0] * 21 + "A==",
                "container_status": {"network_infos": [{"name": "blue"}]},
            }
            call = {**who, "type": "UPDATE", "update": {"status": status}}
            self.assertEqual(post(self.agent, path, call, login).status, 202)
            arrived = scheduler.status(name, state)["container_status"]
            self.assertEqual(arrived["network_infos"], [{"name": "blue"}])

        def refusals():
            return int(self.inside("alpha", "first", f"{python(BIND)} {port}"))

        events.expect("LAUNCH")
        report("first", "TASK_RUNNING")
        # A restored master would learn that the network is only claimed.
        self.assertIn(
            "agora/unverified", str(self.cluster.get("/state", "agent1"))
        )
        self.inside("alpha", "first", f"test ! -e {self.work_dir}/run")
        self.assertEqual(refusals(), 4)
        wanted = [*scalars(cpus=0.1, mem=32), ports]
        scheduler.launch("second", executor=executor, resources=wanted)
        events.expect("LAUNCH")
        self.assertEqual(refusals(), 0)
        report("second", "TASK_FINISHED")
        self.assertEqual(refusals(), 4)

    def test_a_tenant_joins_only_the_networks_of_its_policy(self):
        self.need("network:blue")
        show = "cat /etc/hosts", "--network", "blue"
        self.agora("policy", "set", "alpha", "--networks", "blue")
        self.assertIn("10.71.1.", self.output("alpha", *show))
        self.assertIn("does not allow", self.shell("bravo", *show).stderr)

    def test_an_image_has_a_root_that_is_not_the_hosts(self):
        for feature in "userns", "images", "bridge":
            self.need(feature)
        volumes = [{"containerPath": "data", "persistent": {"size": 1}}]
        self.start_app(
            "images",
            "site",
            cmd="umask 77; echo kept >data/index.html; exec sleep 600",
            container={"volumes": volumes},
            healthChecks=command_check("test -s data/index.html"),
        )
        layout = self.cluster.directory / "image"
        image = write_layout(layout, [entry("own", uid=1234, mode=0o600)])
        self.agora(
            *("policy", "set", "images", "--user-namespace"),
            *("--users", "nobody", "--host-paths", f"{layout}:ro"),
        )
        self.as_tenant("images", "secret", "set", "key", stdin="sesame")
        volumes += [
            {"containerPath": "/srv", "hostPath": "data"},
            {"containerPath": "/spool", "hostPath": "data/spool"},
            {"containerPath": "/etc/key", "secret": "key"},
        ]
        task = self.start_app(
            "images",
            "site",
            cmd="set -e; chown -R web:web /srv .; echo >>/etc/hosts;"
            "echo >>/own; seq 3000; echo started >/dev/stdout;"
            "exec httpd -f -p 80 -u web -h /srv",
            container={
                "type": "DOCKER",
                "docker": {
                    "image": image,
                    "parameters": [{"key": "log-opt", "value": "max-size=4k"}],
                },
                "portMappings": [{"containerPort": 80}],
                "volumes": volumes,
            },
            networks=[{"mode": "container/bridge"}],
            secrets={"key": {"source": "key"}},
            healthChecks=command_check(
                "test -e /own && wget -O /checked 127.0.0.1"
            ),
        )
        self.restart_agent()

        def inside(script, *flags):
            return self.inside("images", task["id"], script, *flags).split()

        self.assertEqual(
            request(f"127.0.0.1:{task['ports'][0]}", "/").data, b"kept\n"
        )
        self.assertIn("started", self.as_tenant("images", "logs", task["id"]))
        self.assertEqual(
            inside("stat -c %U / /dev /checked /own /spool; cat /etc/key"),
            ["root", "root", "root", "web", "web", "sesame"],
        )
        self.assertEqual(inside("id -G", "-t", "-u", "web"), ["1235", "50"])
        self.assertGreater(int(inside("cat /proc/self/uid_map")[1]), 1 << 30)
        self.agora("policy", "set", "images", "--networks", "blue")
        joined = "--image", image, "--network", "blue"
        self.assertIn("10.71.1.", self.output("images", "hostname -i", *joined))
        inside("killall -0 httpd; ! mount -t tmpfs none /tmp")
        self.assertFails(
            "ids 0 to 65535", "exec", "-u", "70000", task["id"], "--", "id"
        )
        [page] = self.work_dir.glob("volumes/images/*/index.html")
        self.assertEqual(page.stat().st_uid, 1234)
        self.assertEqual(page.parents[1].stat().st_mode & 0o77, 0)

        # Its checks stay inside when the agent stops isolating new tasks.
        self.addCleanup(self.restart_agent)
        self.restart_agent("--isolation", "none")
        inside("rm /checked")
        eventually(lambda: "checked" in inside("ls /"))
