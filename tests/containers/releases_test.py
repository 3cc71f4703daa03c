# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Releases of images: their ports, and what their tags mean.

`python3 releases_test.py FILE` writes the backup of a pinned app whose upgrade
has the wrong port; run it as root.
"""
import contextlib
import json
import os
import pathlib
import re
import sys
import threading

from cluster import eventually, request
from fixture import ServicesTest
from images import copy, entry, write_layout
from node import ContainerTest
from registries import MockRegistry, registry

TESTS = pathlib.Path(__file__).parents[1]
BACKUP = TESTS / "compatibility/health/pinned-1.backup"


class ReleasesTest(ContainerTest):
    has_services = True
    agent_flags = ("--image-cache-size", "12MiB")

    def setUp(self):
        self.address = self.cluster.reserve()
        self.registry = self.enterContext(registry(self.files, self.address))
        self.addCleanup(self.agora, "app", "destroy", "/web", "--force",
                        "--wait")
        self.push("one")

    def push(self, build, port=8080):
        copy(write_layout(
            self.files / f"{build}-{self.address[-5:]}",
            [entry("www/index.html", build.encode())],
            Cmd=["httpd", "-f", "-p", str(port), "-h", "/www"]),
            f"docker://{self.address}/web")

    def release(self, *flags, code=0, **fields):
        """Returns all that the tool prints."""
        tool = self.spawn("app", "deploy", "-", "--wait", *flags)
        printed = tool.communicate(json.dumps({
            "id": "/web", "image": f"{self.address}/web", "port": 8080,
            "cpus": 0.1, "minReadySeconds": 0, **fields}), timeout=100)
        self.assertEqual(tool.returncode, code, printed)
        return "".join(printed)

    def builds(self):
        """What each instance answers at its host port."""
        found = []
        for task in self.marathon("GET", "/v2/apps/web")["app"]["tasks"]:
            with contextlib.suppress(OSError):
                found.append(request(f"{task['host']}:{task['ports'][0]}",
                                     "/").data.decode())
        return found

    def test_a_wrong_port_fails_and_its_correction_needs_no_force(self):
        self.release()
        self.assertIn(
            "agora: /web does not answer on port 80; it listens on 8080. The "
            "old version still serves.\n", self.release(port=80, code=1))
        self.assertEqual(self.builds(), ["one"])
        self.release(env={"FIXED": "1"})
        self.assertEqual(self.builds(), ["one"])

    def test_wait_shows_the_progress_of_a_pull(self):
        slow = self.enterContext(MockRegistry(write_layout(
            self.files / "slow", [entry("large", os.urandom(3 << 20))],
            [entry("late", os.urandom(1 << 16))])))
        is_seen, read = threading.Event(), slow.read
        self.addCleanup(is_seen.set)

        def hold_one_layer_back(name):
            if 1 << 16 < len(data := read(name)) < 1 << 17:
                is_seen.wait(60)
            return data

        slow.read = hold_one_layer_back
        image = f"{slow.address}/web"
        tool = self.spawn("app", "deploy", "-", "--wait")
        json.dump({"id": "/web", "image": image, "cmd": "sleep 600",
                   "minReadySeconds": 0}, tool.stdin)
        tool.stdin.close()
        # Another test may have cached the base layer.
        shown = f"/web: pulling image {image}, [34] MiB downloaded$"
        self.assertTrue(any(re.search(shown, line) for line in tool.stderr))
        is_seen.set()
        self.assertEqual(tool.wait(100), 0)

    def test_an_app_with_a_volume_serves_during_its_pull(self):
        slow = self.enterContext(MockRegistry(write_layout(
            self.files / "next", [entry("www/index.html", b"two")],
            Cmd=["httpd", "-f", "-p", "8080", "-h", "/www"])))
        app = {"id": "/web", "image": f"{slow.address}/web", "port": 8080,
               "cpus": 0.1, "minReadySeconds": 0, "volumes": {"/data": "1MiB"}}
        self.release(volumes=app["volumes"])
        slow.is_open.clear()
        tool = self.spawn("app", "deploy", "-", "--wait")
        json.dump(app, tool.stdin)
        tool.stdin.close()
        eventually(lambda: slow.paths + slow.heads)
        self.assertEqual(self.builds(), ["one"])
        self.assertTrue(any("pulling image" in line for line in tool.stderr))
        self.assertIn("before the old instance on",
                      self.agora("explain", "app", "/web"))
        self.restart_agent()
        self.assertEqual(eventually(self.builds), ["one"])
        slow.is_open.set()
        self.assertEqual(tool.wait(100), 0)
        self.assertEqual(self.builds(), ["two"])
        eventually(lambda: not list(self.work_dir.glob("containers/*-next-*")))

    def test_a_successors_image_is_not_evicted_before_it_starts(self):
        volumes = {"/data": "1MiB"}
        # The old instance stops only once the test lets it.
        self.release(volumes=volumes, taskKillGracePeriodSeconds=100, cmd=(
            "trap 'touch /data/stopping' TERM; httpd -p 8080; "
            "until [ -e /data/may-stop ]; do sleep 0.1; done"))
        image = write_layout(self.files / "successor", [entry("successor")],
                             Cmd=["httpd", "-f", "-p", "8080"])
        tool = self.spawn("app", "deploy", "-", "--wait")
        json.dump({"id": "/web", "image": image, "port": 8080, "cpus": 0.1,
                   "minReadySeconds": 0, "volumes": volumes}, tool.stdin)
        tool.stdin.close()
        stopping, = eventually(
            lambda: list(self.work_dir.glob("volumes/**/stopping")))
        for name in "abc":
            self.agora("run", "--image", write_layout(
                self.files / name, [entry(name, bytes(4 << 20))]), "--", "true")
        self.assertTrue(list(self.work_dir.glob("images/*/*/*/successor")))
        stopping.with_name("may-stop").touch()
        self.assertEqual(tool.wait(100), 0)

    def test_a_mistyped_image_stops_no_app_with_a_volume(self):
        volumes = {"/data": "1MiB"}
        self.release(volumes=volumes)
        before = self.marathon("GET", "/v2/apps/web")["app"]["tasks"]
        self.assertRegex(
            self.release(volumes=volumes, image=f"{self.address}/wbe", code=1),
            "agora app rollback /web.*\n.*cannot pull image .*/wbe")
        running, = self.marathon("GET", "/v2/deployments")
        verdict = self.marathon(
            "GET", f"/agora/deployments/{running['id']}")["verdict"]
        self.assertIn("The old version still serves", verdict["message"])
        self.release("--force", volumes=volumes)
        self.assertEqual(
            [task["id"] for task in before],
            [task["id"] for task in
             self.marathon("GET", "/v2/apps/web")["app"]["tasks"]])
        self.assertEqual(self.builds(), ["one"])

    def test_one_version_is_one_image(self):
        self.release()
        self.push("two")
        # This moves the tag in the agent's cache, as a new agent would see it.
        self.deploy("apps", {
            "id": "/mover", "cpus": 0.1, "container": {"docker": {
                "image": f"{self.address}/web", "forcePullImage": True}}})
        self.release(instances=2)
        self.assertEqual(self.builds(), ["one", "one"])
        self.assertIn("--pull takes the tag anew", self.release(env={"A": "1"}))
        self.agora("app", "restart", "/web", "--wait")
        self.assertEqual(self.builds(), ["one"])
        self.release("--pull")
        self.assertEqual(self.builds(), ["two"])
        self.agora("app", "rollback", "/web", "--wait")
        self.assertEqual(self.builds(), ["one"])

    def test_instances_that_share_a_look_up_run_the_newest_build(self):
        for build in "one", "two":
            self.push(build)
            self.release("--pull", instances=8, env={"BUILD": build})
            self.assertEqual(self.builds(), [build] * 8)

    def test_a_pull_that_corrects_another_is_no_rollback(self):
        self.release()
        self.push("broken", port=9000)
        self.release("--pull", "--wait-timeout=10s", code=1)
        self.push("two")
        self.release("--pull", "--force")
        self.agora("app", "wait", "/web")
        self.assertIn("imageDigests", self.agora("app", "versions", "/web"))
        self.agora("app", "rollback", "/web", "--wait")
        self.assertEqual(self.builds(), ["one"])

    def test_a_new_app_asks_the_registry_and_does_without_it(self):
        for build in "one", "two":
            self.push(build)
            self.release()
            self.assertEqual(self.builds(), [build])
            self.agora("app", "destroy", "/web", "--wait")
        self.registry.kill()
        self.release()
        self.assertRegex(self.agora("app", "show", "/web"), "digest +sha256:")
        self.release("--pull", "--wait-timeout=3s", code=1)
        self.assertEqual(self.builds(), ["two"])

    def write_backup(self, file):
        self.release()
        self.release(port=80, code=1)
        self.cluster.agora("backup", file)


class StoredReleaseTest(ServicesTest):
    def test_digest_and_wait_open(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        self.start_from_backup(BACKUP)
        app = eventually(lambda: json.loads(request(
            self.services, "/v2/apps/web?embed=agora").data).get("app"))
        image = app["container"]["docker"]["image"]
        self.assertRegex(app["imageDigests"][image], "^sha256:[0-9a-f]{64}$")
        self.assertIn(b"\nagora_services_instances_awaiting_answer 1\n",
                      request(self.services, "/metrics/prometheus").data)


if __name__ == "__main__":
    ReleasesTest.setUpClass()
    test = ReleasesTest()
    try:
        test.setUp()
        test.write_backup(sys.argv[1])
    finally:
        test.doCleanups()
        ReleasesTest.doClassCleanups()
