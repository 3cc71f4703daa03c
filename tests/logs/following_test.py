# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""`agora logs` through failures and among tenants, on a secure cluster."""

import json
import signal
from collections import Counter

from cluster import eventually
from log_fixture import LogTools
from secure import marathon
from two_tenants import TwoTenantsTest

COUNTER = (
    "i=0; until [ -e crash ]; do i=$((i+1)); "
    "printf '%s %0500d\\n' $MESOS_TASK_ID $i; sleep 0.05; done; exit 1"
)


class FollowingTest(LogTools, TwoTenantsTest):
    shape = {
        "masters": 3,
        "agents": 2,
        "resources": "cpus:8;mem:4096;disk:1024",
        "agent_flags": ["--output-file-size", "4KiB", "--output-files", "1000"],
    }
    tenants = {"alpha": ()}

    def test_a_tenant_reads_only_its_own(self):
        token = self.tokens["alpha"]
        self.start_app("/web", "echo root")
        [sandbox] = self.sandboxes("web")
        eventually(lambda: not self.tool("app", "list", token=token).returncode)
        self.start_app("/web", "echo alpha", "--tenant=alpha")
        eventually(lambda: self.lines("/web") == ["root"])
        eventually(lambda: self.lines("/web", token=token) == ["alpha"])
        self.assertEqual(self.lines("/", "--since=1h", token=token), ["alpha"])
        self.assertEqual(self.lines("/web", "--tenant=alpha"), ["alpha"])
        agent, framework, task = sandbox.parts[-4:-1]
        self.call("logs", task, "-t", token=token, code=4)
        body = {"tasks": [{"framework_id": framework, "task_id": task}]}
        path = f"/agora/agent/{agent}/agora/logs"
        master = self.cluster.http[self.cluster.leader()]
        for caller, count in (token, 0), (self.cluster.token, 1):
            answer = marathon(master, "POST", path, body, caller)
            [page] = json.loads(answer.data)["tasks"]
            self.assertEqual(len(page["lines"]), count, page)

    def written(self):
        return [
            line
            for box in self.sandboxes("count")
            for file in [*sorted(box.glob("stdout.old/*")), box / "stdout"]
            for line in file.read_text().splitlines()
        ]

    def test_no_line_is_lost_or_repeated(self):
        cluster = self.cluster
        follower = self.follow("logs", "/count")

        def await_more():
            count = len(follower.lines())
            eventually(lambda: len(follower.lines()) > count + 3)

        def await_instances(count):
            eventually(
                lambda: len({x.split()[0] for x in follower.lines()}) >= count
            )

        eventually(lambda: "waiting for one" in follower.notices())
        # Each agent has room for one.
        self.start_app(
            "/count", COUNTER, instances=2, cpus=4.1, backoffSeconds=0.01
        )
        await_instances(2)
        cluster.process("agent2").send_signal(signal.SIGSTOP)
        await_more()
        cluster.kill("agent2")
        self.assertEqual(len(self.lines("/count", "-n1", code=3)), 1)
        self.assertEqual(self.notices.count("no lines from agent"), 1)
        eventually(lambda: "no lines from agent" in follower.notices())
        cluster.start("agent2")
        cluster.kill(cluster.leader())
        await_more()
        (self.sandboxes("count")[0] / "crash").touch()
        await_instances(3)
        self.call("app", "scale", "/count", "0", "--wait")
        # This instance comes and goes between two looks.
        follower.send_signal(signal.SIGSTOP)
        self.start_app("/count", "echo brief", instances=1)
        eventually(lambda: "brief" in self.written())
        self.call("app", "scale", "/count", "0", "--wait")
        follower.send_signal(signal.SIGCONT)
        written = sorted(self.written())
        eventually(lambda: len(follower.lines()) >= len(written))
        by_task = sorted(follower.lines(), key=lambda line: line.split()[0])
        self.assertFalse(Counter(by_task) - Counter(written))
        self.assertTrue(by_task == written)
        self.assertIsNone(follower.poll())
