# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Init steps, Docker's defaults, images' health checks and mounted files."""

import fcntl
import json
import shutil
import subprocess
import tarfile

from cluster import eventually, request
from images import copy, entry, link, write_layout
from node import ContainerTest
from registries import registry
from short_keys_test import LocalCluster

WEB = {"uid": 1234, "gid": 1235}
DATA = [
    entry("data", type=tarfile.DIRTYPE, mode=0o770, **WEB),
    entry("data/sub/seed", b"seed\n", mode=0o4750, **WEB),
    link("data/link", "/etc"),
    entry("data/null", type=tarfile.CHRTYPE, devmajor=1, devminor=3),
]
FILES = [{"path": "conf/a", "base64": "/wBi"},
         {"path": "run", "content": "cat /conf/a", "executable": True}]
MOUNTS = [{"hostPath": "conf", "containerPath": "/conf", "mode": "RO"},
          {"hostPath": "run", "containerPath": "/opt/bin/run", "mode": "RO"}]
FROM_IMAGE = {"protocol": "COMMAND", "fromImage": True,
              "maxConsecutiveFailures": 0}


class DockerDefaultsTest(ContainerTest):
    has_services = True
    agent_flags = "--disk-check-interval", "100ms"

    def post(self, name, **keys):
        self.marathon("POST", "/v2/apps", {
            "id": name, "cmd": "echo main; sleep 999", "backoffSeconds": 300,
            **keys})
        self.addCleanup(request, self.services, f"/v2/apps/{name}?force=true",
                        method="DELETE")

    def app(self, name, embed="app.lastTaskFailure"):
        return self.marathon("GET", f"/v2/apps/{name}?embed={embed}")["app"]

    def sandbox(self, name, output):
        """Waits for an instance that has printed exactly this."""
        return eventually(lambda: [
            path.parent for path in self.work_dir.glob(
                f"sandboxes/*/*/{name}.*/*/stdout")
            if path.read_text() == output])[0]

    def failure(self, name):
        return eventually(
            lambda: self.app(name).get("lastTaskFailure"))["message"]

    def test_init_holds_the_command_back_through_an_agents_restart(self):
        steps = [{"args": ["echo", "one"]}, {"cmd": """echo $WORD
            until test -s code; do sleep 0.05; done; exit $(cat code)"""}]
        image = write_layout(self.files / "entry", Entrypoint=["false"])
        apps = {"plain": None, "image": image, "bad": image, "killed": image}
        for name, root in apps.items():
            self.post(name, image=root, init=steps, env={"WORD": "two"})
        boxes = {name: self.sandbox(name, "one\ntwo\n") for name in apps}
        self.restart_agent()
        self.assertEqual(self.app("image")["tasksRunning"], 0)
        self.marathon("DELETE", "/v2/apps/killed?force=true")
        (boxes["bad"] / "code").write_text("3")
        self.assertRegex(self.failure("bad"),
                         r"^init step 2 \(/bin/sh\) exited with status 3$")
        self.marathon("DELETE", "/v2/apps/bad?force=true")
        for name in "plain", "image":
            (boxes[name] / "code").write_text("0")
            self.sandbox(name, "one\ntwo\nmain\n")
        self.await_deployments()
        self.assertNotIn("main", (boxes["killed"] / "stdout").read_text())

    def test_init_fails_for_a_missing_program_or_over_a_limit(self):
        self.post("missing", init=[{"args": ["nowhere"]}])
        self.post("full", disk=1, init=[
            {"cmd": "head -c 9000000 /dev/zero >big; sleep 999"}])
        self.assertIn("(nowhere) cannot be executed", self.failure("missing"))
        self.assertRegex(self.failure("full"), "init step 1.*disk")

    def test_volume_is_filled_once_and_after_an_interruption(self):
        outside = self.files / "outside"
        outside.mkdir()
        (outside / "host").touch()
        image = write_layout(self.files / "data",
                             [entry("data/gone"), entry("data/sub/hidden")],
                             [*DATA[:2], entry("data/.wh.gone"),
                              entry("data/sub/.wh.hidden")],
                             [*DATA[2:], link("away", str(outside)),
                              entry(f"{outside}/own"[1:])])
        self.post("db", image=image, dockerDefaults=True,
                  volumes={"/data": 9, "/away": 9},
                  cmd="""echo $PWD $(ls -A /data /away/) $(cat /data/sub/seed) \
                    $(stat -c %u:%g:%a /data /data/sub/seed) $RUN; sleep 999""")

        def expect(content, run):
            self.marathon("PUT", "/v2/apps/db?force=true",
                          {"env": {"RUN": run}})
            self.sandbox("db", f"/ /away/: own /data: link sub {content} "
                               f"1234:1235:770 1234:1235:750 {run}\n")

        expect("seed", "1")
        seed, = self.work_dir.glob("volumes/*/*/sub/seed")
        seed.write_text("edited")
        expect("edited", "2")
        (seed.parents[1] / ".agora-copying").mkdir()
        # An agent on another machine is still copying, and keeps its files.
        with open(seed.parents[1] / ".agora-lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.marathon("PUT", "/v2/apps/db?force=true",
                          {"env": {"RUN": "held"}})
            eventually(lambda: "another agent is doing that" in json.dumps(
                self.marathon("GET", "/v2/apps/db")))
            self.assertEqual(seed.read_text(), "edited")
            shutil.rmtree(seed.parent)
            seed.parent.symlink_to(outside)
        expect("seed", "3")
        self.assertEqual([path.name for path in outside.iterdir()], ["host"])

    def test_check_comes_from_an_image_in_dockers_format(self):
        self.enterContext(registry(self.files, "127.0.0.1:5000"))
        layout = write_layout(self.files / "checked", Healthcheck={
            "Test": ["CMD-SHELL", "echo >>tries; test -e well"],
            "Interval": 3600 * 10**9})
        subprocess.run(
            ["skopeo", "copy", "-q", "--format=v2s2", "--dest-tls-verify=false",
             layout, "docker://127.0.0.1:5000/checked"], check=True)
        self.post("checked", image="127.0.0.1:5000/checked",
                  healthChecks=[FROM_IMAGE])
        self.post("none", image=self.image, healthChecks=[FROM_IMAGE])
        box = self.sandbox("checked", "main\n")
        eventually(lambda: (box / "tries").stat().st_size > 4)
        app = self.app("checked")
        self.assertEqual((app["tasksHealthy"], app["tasksUnhealthy"]), (0, 0))
        (box / "well").touch()
        for name in "checked", "none":
            eventually(lambda: self.app(name)["tasksHealthy"])

    def test_marathons_clients_neither_see_nor_lose_the_keys_of_checks(self):
        check = {**FROM_IMAGE, "unhealthyAfter": 2, "intervalSeconds": 60}
        self.post("keys", image=self.image, instances=0, healthChecks=[check])
        shown = self.app("keys")
        self.assertNotRegex(json.dumps(shown), "fromImage|unhealthyAfter")
        for update in shown, {"mem": 64}:
            self.marathon("PUT", "/v2/apps/keys?force=true", update)
            self.assertEqual(self.app("keys", "agora")["healthChecks"], [check])

    def test_bad_keys_are_refused(self):
        for place, keys in {
            "/init(0)": {"init": [{}]},
            "/dockerDefaults": {"dockerDefaults": True},
            "/fromImage": {"healthChecks": [FROM_IMAGE]},
            "/unhealthyAfter": {"healthChecks": [{"unhealthyAfter": 0}]},
            "/base64": {"files": [{"path": "a", "base64": "?"}]},
        }.items():
            answer = request(self.services, "/v2/apps",
                             json.dumps({"id": "a", "cmd": "a", **keys}),
                             {"Content-Type": "application/json"})
            self.assertEqual(answer.status, 422)
            self.assertIn(place, answer.data.decode())


class SecureTest(LocalCluster):
    def test_root_needs_a_user_namespace_and_may_switch_users(self):
        self.enterContext(registry(self.files, "127.0.0.1:5000"))
        copy(write_layout(self.files / "data", DATA),
             "docker://127.0.0.1:5000/data")
        script = """! grep -q 4294967295 /proc/self/uid_map && su web -c '
            /opt/bin/run | base64 | grep /wBi && grep xyzzy /run/secrets/word &&
            grep seed /data/sub/seed && touch /data/new'"""
        task = {"image": "127.0.0.1:5000/data", "dockerDefaults": True,
                "files": FILES, "container": {"volumes": [
                    *MOUNTS, {"shared": "/data", "containerPath": "/data"},
                    {"secret": "word", "containerPath": "/run/secrets/word"}]}}
        site = self.files / "site.json"
        site.write_text(json.dumps([
            {**task, "id": "/web", "init": [{"cmd": script}], "instances": 2,
             "cmd": "sleep 999", "minReadySeconds": 0,
             "healthChecks": [{**FROM_IMAGE, "intervalSeconds": 60}]},
            {**task, "kind": "job", "id": "/job", "cmd": script}]))
        volume = self.files / "volume.yaml"
        volume.write_text("{kind: volume, id: /data}")
        with self.local("--secure"):
            self.agora("apply", volume)
            self.agora("secret", "set", "word", stdin="xyzzy")
            self.agora("policy", "set", "services", "--users=nobody")
            self.assertIn("agora policy set 'services' --user-namespace",
                          self.agora("apply", site, "--dry-run"))
            self.agora("policy", "set", "services", "--user-namespace")
            self.agora("apply", site, "--wait")
            self.agora("job", "run", "/job", "--wait")
            self.assertNotIn("init step", self.agora("app", "show", "/web"))
            self.agora("export", "--out", self.files / "out")
            self.assertIn("intervalSeconds: 60",
                          (self.files / "out/apps/web.yaml").read_text())
