# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A stored project keeps its secrets' versions, its files and its scale.

`python3 stored_settings_test.py FILE` writes the fixture; run it as root.
"""
import json
import os
import ssl
import subprocess
import sys
import unittest

import fixture_test
from cluster import BIN, INHERITED, Cluster, eventually
from images import write_layout
from node import leave_the_host
from projects import SHARED
from secure import TASK_USER

AGENT_FLAGS = [f"--allowed-host-paths={SHARED}"]
REPORT = 'echo "$(cat /run/secrets/key) $MODE $URL"'


def make_image():
    """The definitions name its path, so that is the same in every run."""
    leave_the_host()
    SHARED.mkdir()
    return write_layout(SHARED / "image")


def write_fixture(archive):
    image = make_image()
    with Cluster(secure=True, master_flags=["--default-user", TASK_USER],
                 agent_flags=AGENT_FLAGS) as cluster:
        cluster.start_services("--root")
        cluster.agora("policy", "set", "*", "--users", "root,nobody",
                      "--host-paths", f"{SHARED}:ro")
        file = cluster.directory / "compose.yaml"
        file.write_text(json.dumps({
            "name": "shop", "secrets": {"key": {"file": "key.txt"}},
            "services": {"web": {
                "image": image, "network_mode": "none", "secrets": ["key"],
                "command": "sleep 900", "stop_grace_period": "0s",
                "environment": {"MODE": "${MODE}", "URL": "app:${PW}@db"},
                "x-agora": {"minReadySeconds": 0}}}}))
        cluster.agora("project", "set", "shop", "PW=sesame", "--secret", "PW")
        for value in "first", "second":
            file.with_name("key.txt").write_text(value)
            cluster.agora("project", "set", "shop", f"MODE={value}")
            cluster.agora("up", "--wait", "-f", file)
        cluster.agora("project", "share", "shop", "key", "reports")
        cluster.agora("app", "scale", "/shop/web", "0", "--wait")
        eventually(lambda: not cluster.metric("master/tasks_running"))
        cluster.kill("services")
        eventually(lambda: cluster.metric("master/frameworks_connected") == 0)
        cluster.kill("master1")
        fixture_test.pack(cluster, archive, "master1")
        cluster.start("master1")


class StoredSettingsTest(unittest.TestCase):
    unpack = fixture_test.FixtureTest.unpack
    read = fixture_test.FixtureTest.read

    def report(self):
        """What an instance sees; empty while none can be entered."""
        return subprocess.run(
            [BIN / "agora", "exec", "/shop/web", "--", "sh", "-c", REPORT],
            capture_output=True, text=True, timeout=100, env={
                **INHERITED, **self.cluster.environment,
                "AGORA_MASTER": self.cluster.master_list}).stdout.strip()

    def rotate_key(self):
        cluster = self.cluster
        cluster.agora("security", "rotate", "--wait")
        cluster.token = self.read(cluster, "master1/admin.token")
        cluster.environment["AGORA_TOKEN"] = cluster.token
        cluster.tls = ssl.create_default_context(cafile=cluster.ca_file)

    def test_each_release_returns_after_a_new_key_and_through_a_crash(self):
        make_image()
        self.cluster = cluster = self.unpack(
            fixture_test.FIXTURES / "settings-25.tar.xz")
        cluster.start("master1")
        cluster.leader()
        cluster.agora("gone", "--force", "S0")
        self.rotate_key()
        join = cluster.agora("token", "create", "--join", "agent").strip()
        cluster.add_flags("agent1", *AGENT_FLAGS)
        cluster.start("agent1", more=["--join", join])
        cluster.start_services("--root")
        stored = json.loads(
            cluster.agora("-o", "json", "project", "variables", "shop"))
        self.assertEqual(stored["shares"], {"key": ["reports"]})

        cluster.agora("project", "set", "shop", "MODE=third", "--release",
                      "--wait")
        self.assertEqual(cluster.metric("master/tasks_running"), 0)
        cluster.agora("app", "scale", "/shop/web", "1", "--wait")
        self.assertEqual(self.report(), "second third app:sesame@db")

        cluster.agora("project", "rollback", "shop", "1")
        for node in "services", "master1":
            cluster.kill(node)
            cluster.start(node)
        eventually(lambda: self.report() == "first first app:sesame@db")
        cluster.agora("project", "rollback", "shop", "2", "--wait")
        self.assertEqual(self.report(), "second second app:sesame@db")


if __name__ == "__main__":
    write_fixture(os.path.abspath(sys.argv[1]))
