# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The leader prepares a release. A registry that hangs holds it at one step."""
import json
import os
import pathlib
import re
import signal
import subprocess

from cluster import BIN, INHERITED, connect, eventually
from images import write_layout
from projects import SHARED, ProjectsBase
from secure import bearer


class ProjectRequestsTest(ProjectsBase):
    def begin(self, name):
        self.name = name
        self.token = self.create_token("--project", name, "--name", "ci")
        self.route = f"/agora/v1/projects/{name}/requests"
        self.folder = self.cluster.directory / name
        (self.folder / "data").mkdir(parents=True)
        (self.folder / "data/seed").write_bytes(b"\0seed")
        (self.folder / "key.txt").write_text("sesame")
        self.addCleanup(self.tool, "project", "remove", name)
        self.addCleanup(self.registry.is_open.set)

    def write(self, version, command="exec sleep 900", **keys):
        file = self.folder / "compose.yaml"
        file.write_text(json.dumps({
            "name": self.name, "secrets": {"key": {"file": "key.txt"}},
            "services": {"web": {
                "image": f"{self.image}-{self.name}:{version}",
                "network_mode": "none", "environment": {"V": version},
                "stop_grace_period": "0s", "command": ["sh", "-c", command],
                "x-agora": {"minReadySeconds": 0}, **keys}}}))
        return file

    def start(self, *command, stage="INSPECTING"):
        """By default it returns once the leader waits for an image's pull."""
        self.registry.is_open.clear()
        sender = subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, env={
                **self.cluster.environment, **INHERITED,
                "AGORA_TOKEN": self.token,
                "AGORA_MASTER": self.cluster.master_list})
        self.enterContext(sender)
        self.addCleanup(sender.kill)
        self.await_stage(stage)
        return sender

    def start_up(self, file, *flags):
        return self.start(BIN / "agora", "up", "-f", file, *flags)

    def start_upload(self):
        return self.start(
            "curl", "-sS", "--cacert", self.cluster.ca_file, "--oauth2-bearer",
            self.token, "-T", self.write("1"), "-w", "%{http_code}",
            f"https://{self.master}/agora/v1/projects/{self.name}"
            "?request=build0042")

    @staticmethod
    def children_of(pid):
        return [child for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
                for child in (task / "children").read_text().split()]

    def call(self, method, path="", token=None):
        status, body = self.http(self.master, method, self.route + path,
                                 token or self.token)
        return status, json.loads(body)

    def await_stage(self, stage):
        return eventually(lambda: [
            request for request in self.call("GET")[1].get("requests", [])[-1:]
            if request["stage"] == stage])[0]

    def traces(self):
        """What the cluster has of the project, as the administrator sees it."""
        lists = {kind: (kind, "list") for kind in ("app", "job", "secret")}
        return [kind for kind, words in {**lists, "volume": ["volumes"]}.items()
                if self.name in self.agora(*words)]

    def version(self):
        return self.agora("exec", f"/{self.name}/web", "--", "sh", "-c",
                          "echo $V").strip()

    def releases(self):
        return json.loads(self.http(
            self.root, "GET", f"/agora/projects/{self.name}/releases",
            self.token)[1])["releases"]

    def test_a_cancelled_request_leaves_no_job_secret_or_volume(self):
        self.begin("undone")
        sender = self.start_up(self.write(
            "1", secrets=["key"], volumes=["./data:/data"]))
        self.assertEqual(self.traces(), ["job", "secret"])
        sender.send_signal(signal.SIGSTOP)
        self.registry.is_open.set()
        request = self.await_stage("FILLING_VOLUMES")
        self.assertEqual(self.traces(), ["job", "secret", "volume"])

        path = "/" + request["id"]
        events = self.call("GET", path)[1]["events"]
        self.assertEqual(events[-1]["question"], {})
        for token in self.victim, self.viewer, self.of_team:
            for method in "GET", "DELETE":
                self.assertEqual(self.call(method, path, token)[0], 403)
        namesake = self.create_token("--tenant", "team", "--project", "undone")
        self.assertEqual(self.call("DELETE", path, namesake)[0], 404)

        self.assertIn(request["id"], self.agora("project", "cancel", "undone"))
        eventually(lambda: not self.traces())
        sender.send_signal(signal.SIGCONT)
        self.assertIn("cancelled by admin", sender.communicate(timeout=100)[0])
        self.assertEqual(sender.returncode, 1)
        eventually(lambda: not self.traces())
        self.assertFails("nothing to cancel", "project", "cancel", "undone")

    def test_a_signal_cancels_and_a_lost_sender_does_not(self):
        self.begin("left")
        sender = self.start_up(self.write("1", secrets=["key"]))
        sender.terminate()
        self.assertEqual(sender.wait(timeout=100), -signal.SIGTERM)
        self.assertEqual(self.traces(), [])

        self.start_up(self.write("2", secrets=["key"])).kill()
        self.registry.is_open.set()
        eventually(lambda: self.releases() and self.releases()[0]["serving"])
        self.assertEqual(self.version(), "2")
        self.await_stage("ENDED")
        self.assertEqual(self.traces(), ["app", "secret"])
        self.agora("secret", "set", "left/key", stdin="rotated")
        self.assertIn("starts anew, for a rotated secret", self.agora(
            "project", "set", "left", "--release", token=self.token))
        self.agora("project", "share", "left", "key", "reports")
        self.addCleanup(self.tool, "project", "share", "left", "key")
        self.assertFails("shared with other projects", "up", "--override",
                         "key", "-f", self.write("2", secrets=["key"]))

    def test_a_new_leader_makes_the_release_once(self):
        self.begin("moved")
        sender = self.start_up(self.write("1", volumes=["./data:/data"]),
                               "--wait", "--timeout", "60s")
        self.cluster.kill("master1")
        self.cluster.start("master1")
        self.registry.is_open.set()
        said = sender.communicate(timeout=100)[0]
        self.assertEqual(sender.returncode, 0, said)
        self.assertEqual(self.agora("exec", "/moved/web", "--", "cat",
                                    "/data/seed"), "\0seed")
        self.assertEqual(len(self.releases()), 1)
        self.assertEqual(self.traces(), ["app", "volume"])

    def test_a_running_release_is_cancelled_by_a_return_to_the_last(self):
        self.begin("back")
        self.agora("up", "-f", self.write("1"), "--wait", token=self.token)
        self.agora("up", "-f", self.write("2", healthcheck={
            "test": "false", "start_period": "1h"}), token=self.token)
        self.assertIn("cancelled release 2", self.agora(
            "project", "cancel", "back", "--wait", token=self.token))
        eventually(lambda: self.tool("exec", "/back/web", "--", "sh", "-c",
                                     "echo $V").stdout == "1\n")

    def test_a_removal_that_is_repeated_finds_its_volumes(self):
        self.begin("gone")
        file = self.write("1", stop_grace_period="1h", volumes=["rows:/rows"],
                          command="trap '' TERM; until [ -e /rows/go ]; "
                          "do sleep 0.1; done")
        file.write_text(json.dumps({**json.loads(file.read_text()),
                                    "volumes": {"rows": {}}}))
        self.agora("up", "-f", file, "--wait", token=self.token)
        self.agora("exec", "/gone/web", "--", "touch", "/rows/marker-of-gone")
        sender = self.start(BIN / "agora", "down", "-p", "gone", "--volumes",
                            "--timeout", "60s", stage="REMOVING")
        sender.send_signal(signal.SIGSTOP)
        self.cluster.kill("master1")
        self.cluster.start("master1")
        self.cluster.await_ready()
        next(self.cluster.directory.glob("agent1/**/marker-of-gone")).with_name(
            "go").touch()
        eventually(lambda: self.traces() == ["volume"])
        sender.send_signal(signal.SIGCONT)
        said = sender.communicate(timeout=100)[0]
        self.assertEqual((sender.returncode, self.traces()), (0, []), said)

    def test_a_large_project_is_one_release_and_keeps_its_numbers(self):
        self.begin("vast")
        file = self.write("1")
        project = json.loads(file.read_text())
        web = project["services"]["web"]
        web["x-agora"]["env"] = {"V": "NUMBER"}

        def write(count, letter):
            file.with_name("fill.env").write_text("FILL=" + letter * 80_000)
            project["services"] = {"web": web, **{
                f"idle{number}": {**web, "scale": 0, "env_file": "fill.env"}
                for number in range(count)}}
            file.write_text(json.dumps(project).replace('"NUMBER"', "1.10"))
            return "up", "-f", file, "--wait"

        def letters():
            apps = json.loads(self.http(self.root, "GET", "/v2/apps?id=/vast/i",
                                        self.token)[1])["apps"]
            return "".join(app["env"]["FILL"][0] for app in apps)

        for letter in "ab":
            self.agora(*write(48, letter), token=self.token)
        self.assertEqual((self.version(), letters()), ("1.10", "b" * 48))
        self.agora("project", "rollback", "vast", "--wait", token=self.token)
        self.assertEqual(letters(), "a" * 48)
        self.assertFails("a release holds 4 MiB", *write(54, "c"),
                         token=self.token)

    def test_an_upload_is_followed_and_cancelled_by_its_id(self):
        self.begin("sent")
        curl = self.start_upload()
        master = self.cluster.process("master1").pid
        children = self.children_of(master)
        self.assertEqual(
            [os.readlink(f"/proc/{child}/exe") for child in children],
            [os.readlink(f"/proc/{master}/exe")])
        self.assertEqual(self.cluster.metric("master/project_requests_open"), 1)
        self.assertEqual(self.call("DELETE", "/build0042")[0], 200)
        self.assertRegex(curl.communicate(timeout=100)[0],
                         "cancelled by ci; nothing was released\n422$")
        events = self.call("GET", "/build0042?after=2")[1]["events"]
        self.assertEqual(events[0], {"number": 3, "stage": "INSPECTING"})
        self.assertEqual(events[-1]["failure"]["code"], "conflict")
        self.assertEqual(self.traces(), [])
        self.assertEqual(self.call("DELETE", "/build0042")[0], 409)

    def test_a_crash_ends_an_upload_and_a_later_cancellation_is_whole(self):
        self.begin("orphan")
        self.start_upload()
        [child] = self.children_of(self.cluster.process("master1").pid)
        self.begin("again")
        sender = self.start_up(self.write("1", secrets=["key"]),
                               "--timeout", "60s")
        # It tells this after the secret.
        self.assertTrue(any("pulling" in line for line in sender.stdout))
        self.cluster.kill("master1")
        eventually(lambda: not os.path.exists(f"/proc/{child}/exe"))
        self.cluster.start("master1")
        self.cluster.await_ready()
        self.setUp()
        self.await_stage("INSPECTING")
        self.agora("project", "cancel", "again")
        self.assertEqual(sender.wait(timeout=100), 1)
        self.assertEqual(self.traces(), [])

    def test_the_scheduler_refuses_a_call_of_a_former_leader(self):
        def forget_in(term):
            link, headers = connect(self.root, {
                **bearer(self.token), "Agora-Leader-Term": str(term)})
            self.addCleanup(link.close)
            link.request("DELETE", "/agora/projects/stale/releases", None,
                         headers)
            return link.getresponse().status

        self.begin("stale")
        former = self.cluster.get("/masters")["term"]
        self.cluster.kill("master1")
        self.cluster.start("master1")
        self.cluster.await_ready()
        self.agora("up", "-f", self.write("1"), "--wait", "--timeout", "60s")
        self.assertEqual(forget_in(former), 421)
        self.assertEqual(len(self.releases()), 1)
        self.assertEqual(forget_in(self.cluster.get("/masters")["term"]), 200)
        self.assertEqual(self.releases(), [])

    def test_an_image_with_a_volume_needs_only_the_role_of_volumes(self):
        self.begin("stored")
        self.addCleanup(self.agora, "policy", "set", "*", "--users",
                        "root,nobody", "--host-paths", SHARED, "--privileged")
        self.agora("policy", "set", "*", "--users", "nobody")
        self.assertFails("agora policy set '*'", "up", "-f", self.write("1"))
        self.assertEqual(self.traces(), [])

        self.addCleanup(setattr, self.registry, "image", self.registry.image)
        self.registry.image = write_layout(self.folder / "image",
                                           Volumes={"/store": {}})
        self.agora("up", "-f", self.write("2"), "--wait", token=self.token)
        self.assertEqual(self.version(), "2")
        self.assertEqual(self.traces(), ["app", "volume"])

    def test_a_new_bind_may_take_most_of_the_free_disk(self):
        # A project's removal keeps its binds, and other cases need the room.
        [agent] = self.listed("agents")["agents"]
        self.addCleanup(self.agora, "volume", "destroy",
                        agent["info"]["id"]["value"], "roomy_bind-data")
        self.begin("roomy")
        said = self.agora("up", "--wait", "-f", self.write("1", volumes=[{
            "type": "bind", "source": "./data", "target": "/data",
            "x-agora": {"size": "600MiB"}}]))
        self.assertEqual(len(re.findall("volume +/roomy/bind-data", said)), 1,
                         said)
        self.assertEqual(self.agora("exec", "/roomy/web", "--", "cat",
                                    "/data/seed"), "\0seed")
