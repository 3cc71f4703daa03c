# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A project's token does its daily work, and its definitions stay within."""

import contextlib
import json
import pathlib
import socket
import subprocess

from cluster import BIN, INHERITED, eventually
from images import entry, write_layout
from projects import SHARED, TASK, ProjectsBase
from registries import MockRegistry
from secure import marathon


def read_if_alive(file):
    with contextlib.suppress(OSError):
        return file.read_bytes()
    return b""


class ProjectWorkTest(ProjectsBase):
    def ci(self, *arguments, **options):
        return self.agora(*arguments, token=self.shop, **options)

    def send(self, method, path, body=None):
        return self.http(self.root, method, path, self.shop, body)

    def up(self, services, *flags):
        """Releases the project /shop, and returns all that the tool says."""
        file = self.cluster.directory / "compose.yaml"
        file.write_text(json.dumps({"name": "shop", "services": {
            name: {"image": self.image, "network_mode": "none",
                   "stop_grace_period": "0s", **keys}
            for name, keys in services.items()}}))
        done = self.tool("up", "-f", file, "--wait", "--remove-orphans", *flags,
                         token=self.shop)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout + done.stderr

    def test_a_release_keeps_what_its_files_do_not_name(self):
        self.addCleanup(self.ci, "down", "-p", "shop", "--volumes")

        def up(version, backup=None, **keys):
            own = {"minReadySeconds": 0}
            if backup is not None:
                own["backup"] = backup
            environment = {"V": f"value-{version}"}
            return self.up({
                "site": {"command": "sleep 901", "environment": environment,
                         "x-agora": own, **keys},
                "mail": {"command": "true", "environment": environment,
                         "x-agora": {"schedule": "@yearly"}}})

        def assert_state(count, is_suspended, has_backup):
            eventually(lambda: count == len([
                file for file in pathlib.Path("/proc").glob("*/cmdline")
                if read_if_alive(file) == b"sleep\000901\000"]))
            app = json.loads(self.send("GET", "/v2/apps/shop/site")[1])["app"]
            job = json.loads(self.send("GET", "/agora/jobs/shop/mail")[1])
            self.assertEqual((app["instances"], job["suspended"]),
                             (count, is_suspended))
            eventually(lambda: has_backup == (
                "/shop/site/_backup" in self.ci("job", "list")))

        up(1)
        up(2, {"to": "nowhere", "command": "true", "restore": "true"})
        self.ci("app", "scale", "/shop/site", "2", "--wait")
        self.ci("job", "suspend", "/shop/mail")
        plan = up(3)
        self.assertIn("restarts its instances\n    changes env.V\n", plan)
        self.assertNotIn("value-", plan)
        assert_state(2, True, True)
        self.ci("app", "scale", "/shop/site", "0", "--wait")
        self.ci("project", "rollback", "shop", "1", "--wait")
        assert_state(0, True, True)
        self.assertIn("instances: 0 -> 1", up(1, {}, scale=1))
        assert_state(1, True, False)
        self.ci("job", "resume", "/shop/mail")
        up(1, scale=2)
        up(1)
        assert_state(1, False, False)

    def test_a_release_holds_the_images_of_its_jobs(self):
        self.addCleanup(self.ci, "down", "-p", "shop", "--volumes")

        def push(build):
            return write_layout(self.cluster.directory / "moving",
                                [entry("build", build)])

        def build_of(job):
            self.ci("job", "run", f"/shop/{job}", "--wait")
            return self.ci("job", "logs", f"/shop/{job}").split()[-1]

        registry = self.enterContext(MockRegistry(push(b"first")))
        job = {"image": f"{registry.address}/moving:latest",
               "command": "cat /build", "x-agora": {"schedule": "@yearly"}}
        self.up({"daily": job})
        push(b"second")
        self.assertEqual(build_of("daily"), "first")
        self.assertIn("nothing to change", self.up({"daily": job}))
        both = {"daily": job, "added": job}
        self.up(both)
        self.assertEqual(build_of("added"), "first")
        registry.faults["manifests"] = [404] * 20
        with self.assertRaisesRegex(AssertionError, "nothing was released"):
            self.up(both, "--pull")
        registry.faults.clear()
        self.up(both, "--pull")
        self.assertEqual(build_of("daily"), "second")
        self.ci("project", "rollback", "shop", "--wait")
        self.assertEqual(build_of("daily"), "first")

    def test_a_release_corrects_a_scheduled_service_that_fails(self):
        self.addCleanup(self.ci, "down", "-p", "shop", "--volumes")
        job = {"restart": "unless-stopped", "x-agora": {"schedule": "R//PT2S"}}
        for word, status in ("broken", 1), ("corrected", 0):
            self.up({"night": {**job, "command": [
                "sh", "-c", f"echo {word}; exit {status}"]}})
            eventually(lambda: word in self.tool(
                "logs", "/shop/night", token=self.shop).stdout)

    def test_tokens_show_their_project(self):
        self.assertIn("ci: operator of project /shop", self.ci("whoami"))
        self.assertRegex(self.agora("token", "list"), r" ci .* /shop\n")
        _, who = self.http(self.master, "GET", "/agora/whoami", self.of_team)
        self.assertLessEqual({"project": "/shop", "role": "team"}.items(),
                             json.loads(who).items())
        self.ci("secret", "set", "shop/audited", stdin="x")
        self.await_audit(principal="ci (/shop)", target="shop/audited")
        self.assertTrue(self.audit("--principal", "ci"))
        invitation = self.create_token("--project", "shop", "--invite")
        home = {**INHERITED, "HOME": str(self.cluster.directory / "ann"),
                "XDG_CONFIG_HOME": str(self.cluster.directory / "ann")}
        self.agora("login", invitation, env=home)
        self.assertIn("project /shop", self.agora("whoami", env=home))
        for text, *flags in [
            ("an operator or a viewer", "shop", "--level", "admin"),
            ("an operator or a viewer", "shop", "--join", "worker"),
            ("a group such as", "/"), ("a group such as", "Shop/../x"),
            ("backup repositories", "repositories"),
        ]:
            self.assertFails(text, "token", "create", "--project", *flags)

    def test_deploys_inspects_and_debugs_an_app(self):
        self.ci("secret", "set", "shop/key", stdin="sesame")
        app = self.app(
            "/shop/web", 'echo "key $KEY"; echo page >/tmp/index.html; '
            "httpd -h /tmp -p $PORT0", portDefinitions=[{}],
            env={"KEY": {"secret": "shop/key"}, "MODE": "one"})
        self.put(self.shop, app)
        self.put(self.shop, {**app, "env": {**app["env"], "MODE": "two"}})
        self.ci("app", "rollback", "/shop/web", "--wait")
        self.ci("app", "scale", "/shop/web", "2", "--wait")
        self.ci("app", "scale", "/shop/web", "1", "--wait")
        for command in ("app list", "tasks", "app show /shop/web", "endpoints",
                        "events", "history --app /shop/web",
                        "explain app /shop/web", "top --once"):
            self.assertIn("web", self.ci(*command.split()), command)
        self.assertIn("key sesame", self.ci("logs", "/shop/web"))
        self.assertIn("MODE=one", self.ci("exec", "/shop/web", "--", "env"))
        self.ci("cp", "/shop/web:/tmp/index.html", self.cluster.directory)
        self.assertTrue((self.cluster.directory / "index.html").exists())
        task = self.task_of("/shop/web")
        port = int(self.cluster.reserve().split(":")[1])
        with subprocess.Popen(
            [BIN / "agora", "forward", "/shop/web",
             f"{port}:{task['ports'][0]}"], stdout=subprocess.DEVNULL,
            env={**self.cluster.environment, "AGORA_TOKEN": self.shop,
                 "AGORA_MASTER": self.cluster.master_list, **INHERITED},
        ) as forward:
            self.addCleanup(forward.kill)
            with eventually(
                    lambda: socket.create_connection(("127.0.0.1", port))) as s:
                s.sendall(b"GET / HTTP/1.0\r\n\r\n")
                self.assertIn(b"page", s.makefile("rb").read())
            forward.kill()
        self.assertIn("sesame", self.agora("logs", task["id"],
                                           token=self.viewer))
        for command in (("exec", "/shop/web", "--", "true"),
                        ("kill", task["id"]), ("app", "restart", "/shop/web")):
            self.assertFails("lacks the permission", *command,
                             token=self.viewer)
        self.ci("kill", task["id"])
        eventually(lambda: self.task_of("/shop/web")["id"] != task["id"])
        self.ci("app", "destroy", "/shop/web", "--force", "--wait")
        self.ci("app", "restore", "/shop/web")

    def test_works_through_one_address(self):
        for token in self.shop, self.of_team:
            for path, body in [
                ("/agora/v1/secrets/shop/put", 42),
                ("/services/v2/apps/shop/remote", self.app(
                    "/shop/remote", env={"KEY": {"secret": "shop/put"}})),
            ]:
                status, text = self.http(self.master, "PUT", path, token, body)
                self.assertLess(status, 300, text)
            relay = "--master", f"https://{self.master}"
            self.agora(*relay, "app", "wait", "/shop/remote", token=token)
            self.assertIn("KEY=42", self.agora(*relay, "exec", "/shop/remote",
                                               "--", "env", token=token))

    def test_runs_jobs_and_hides_values_from_a_viewer(self):
        job = self.job("/shop/report", "echo $MODE", env={"MODE": "private"})
        self.put(self.shop, job, "job", "deploy", "-")
        self.ci("job", "run", "/shop/report", "--wait")
        self.assertIn("private", self.ci("job", "logs", "/shop/report"))
        self.assertIn("report", self.ci("job", "runs"))
        for mode in "open", "private":
            self.put(self.shop, self.app("/shop/idle", instances=0,
                                         env={"MODE": mode}))
        for show, shown in [
            (("job", "show", "/shop/report"), r"MODE: .*\(hidden\)"),
            (("app", "versions", "/shop/idle"), "only of hidden values"),
        ]:
            self.assertIn("private", self.ci(*show))
            hidden = self.agora(*show, token=self.viewer)
            self.assertRegex(hidden, shown)
            self.assertNotIn("private", hidden)
        run = {"cmd": "true", "disk": 0, "docker": {"image": self.image},
               **TASK}
        self.assertEqual(
            self.send("POST", "/v1/jobs", {"id": "shop.m", "run": run})[0], 201)
        self.assertEqual(self.send("DELETE", "/v1/jobs/shop.m")[0], 200)

    def test_compose_project_with_a_secret_and_a_volume(self):
        token = self.create_token("--project", "blog")
        (self.cluster.directory / "key").write_text("sesame")
        (compose := self.cluster.directory / "compose.yaml").write_text(
            json.dumps({
                "services": {"web": {
                    "image": self.image, "network_mode": "none", "init": True,
                    "command": ["sleep", "900"], "secrets": ["key"],
                    "cap_drop": ["ALL"], "cap_add": ["CHOWN"],
                    "x-agora": {"minReadySeconds": 0},
                    "volumes": ["data:/data"]}},
                "secrets": {"key": {"file": "./key"}},
                "volumes": {"data": {"x-agora": {"size": "10MiB"}}}}))
        self.assertFails("only for the project", "up", "-f", compose, "-p",
                         "shop", token=token)
        self.agora("up", "-f", compose, "-p", "blog", "--wait", token=token)
        self.assertEqual(self.agora("exec", "/blog/web", "--", "cat",
                                    "/run/secrets/key", token=token), "sesame")
        self.assertIn("blog_data", self.agora("volumes", token=token))
        site = self.cluster.directory / "site"
        self.agora("export", "--out", site, token=token)
        self.agora("apply", site, "--prune", token=token)
        self.agora("down", "-p", "blog", "--volumes", token=token)
        self.assertNotIn("blog", self.agora("app", "list"))

    def test_backs_up_and_restores_without_the_password(self):
        (password := self.cluster.directory / "password").write_text("sesame")
        self.agora("repository", "add", "offsite", SHARED, "--password-file",
                   password)
        self.put(self.shop, self.app("/shop/db", volumes={"/data": "10MiB"},
                                     backup={"to": "offsite"}))
        shell = "exec", "/shop/db", "--", "sh", "-c"
        self.ci(*shell, "echo first >/data/row")
        self.ci("volume", "backup", "/shop/db")
        self.ci(*shell, "echo second >/data/row")
        self.ci("volume", "restore", "/shop/db")
        self.assertEqual(self.ci(*shell, "cat /data/row"), "first\n")
        self.assertIn("offsite", self.ci("repository", "list"))
        self.assertFails("only for the project", "volume", "restore",
                         "/shop/db", "--from", "/victim/db", token=self.shop)
        for job in "_list", "_restore":
            self.assertEqual(self.send("POST", "/agora/runs", {
                "job": f"/shop/db/{job}",
                "parameters": {"APP": "/victim/db"}})[0], 403)
        # While restic runs, its sandbox has the repository's keys.
        [sandbox] = self.cluster.directory.glob("agent1/**/shop.db._backup*/*/")
        (sandbox / "key").write_text("sesame")
        for name, status in ("stderr", 200), ("key", 403):
            path = f"/files/read?offset=0&path={sandbox / name}"
            self.assertEqual(self.http(self.agent, "GET", path, self.shop)[0],
                             status)

    def test_project_within_a_tenant(self):
        self.agora("secret", "set", "shop/key", stdin="t", token=self.of_team)
        app = self.app("/shop/plain", env={"KEY": {"secret": "shop/key"}})
        del app["image"]
        self.put(self.of_team, app)
        self.assertEqual(self.agora("exec", "/shop/plain", "--", "printenv",
                                    "KEY", token=self.of_team), "t\n")
        self.put(self.of_team, self.job("/shop/once"), "job", "deploy", "-")
        self.agora("job", "run", "/shop/once", "--wait", token=self.of_team)
        self.assertIn("/shop/plain", self.http(
            self.root, "GET", "/tenants/team/v2/apps", self.of_team)[1])
        status, text = self.http(
            self.root, "POST", "/tenants/team/v2/apps", self.of_team,
            {**app, "id": "/shop/other", "role": "team/below"})
        self.assertEqual(status, 403, text)

    def reaching_keys(self):
        """Keys of apps and jobs, each after a word of its refusal."""
        def mount(**source):
            return {"container": {"volumes": [
                {"containerPath": "/x", "mode": "RO", **source}]}}

        def docker(**keys):
            return {"container": {"docker": keys}}

        def parameter(key, value):
            return docker(parameters=[{"key": key, "value": value}])

        return [
            ("needs an image", {"image": None}),
            ("host path", {"image": "oci:/run/shared:latest"}),
            ("secret victim/key", {"env": {"A": {"secret": "victim/key"}}}),
            ("secret shopping/key", {"env": {"A": {"secret": "shopping/key"}}}),
            ("secret repositories/", mount(secret="repositories/offsite")),
            ("secret victim/key", {
                "secrets": {"shop/key": {"source": "victim/key"}},
                **docker(pullConfig={"secret": "shop/key"})}),
            ("host path", mount(hostPath=str(SHARED))),
            ("sandboxes", mount(hostPath="../..")),
            ("volume /victim/data", mount(shared="/victim/data")),
            ("external", mount(external={"driver": "local", "name": "shop"})),
            ("host path", {"fetch": [{"uri": f"file://{SHARED}/x"}]}),
            ("host path", parameter("volume", f"{SHARED}:/x")),
            ("privileges", docker(privileged=True)),
            ("privileges", parameter("security-opt", "seccomp=unconfined")),
            ("pids", parameter("pid", "host")),
            ("SYS_ADMIN", parameter("cap-add", "SYS_ADMIN")),
            ("role team", {"role": "team"}),
            ("priority", {"preemptible": True, "priority": 5}),
            ("network other", {"networks": [
                {"mode": "container", "name": "other"}]}),
            ("network cluster", {"networks": [
                {"mode": "container", "name": "cluster"}]}),
            ("dependency", {"afterJobs": ["/victim/job"]}),
        ]

    def test_definitions_cannot_reach_beyond_the_project(self):
        self.put(self.victim, self.app(
            "/victim/site", instances=0, domains=["a.example", "*.b.example"],
            portDefinitions=[{"port": 12345}]))
        port = {"portDefinitions": [{}]}
        of_apps = [
            ("dependency", {"dependencies": ["/victim/site"]}),
            ("dependency", {"addresses": {"A": {"app": "/victim/site"}}}),
            ("dependency", {"canary": {"steps": [{"percent": 5}],
                                       "check": "/victim/job"}, **port}),
            ("domain", {"domains": ["A.example"], "http": {"prefix": "/x"}}),
            ("domain", {"domains": ["x.b.example"]}),
            ("domain", {"domains": ["*.example"]}),
            ("domain", {"domains": ["c.example"],
                        "http": {"redirectFrom": ["a.example"]}}),
            ("port 12345", {"portDefinitions": [{"port": 12345}]}),
            ("port 12345", {"labels": {"HAPROXY_0_PORT": "12345"}, **port}),
            ("label", {"labels": {"HAPROXY_DEPLOYMENT_GROUP": "a"}, **port}),
            ("VIP", {"portDefinitions": [{"labels": {"VIP_0": "/a:1"}}]}),
            ("secret victim/users", {"domains": ["c.example"], "http": {
                "paths": {"/": {"users": {"secret": "victim/users"}}}}}),
            ("secret repositories/offsite", {
                "secrets": {"repositories/offsite": {"source": "shop/key"}},
                "env": {"A": {"secret": "repositories/offsite"}}}),
            ("framework", {"failover": {}, "instances": 1}),
            ("privileges", {"csi": "driver", "daemon": True,
                            "instances": None}),
        ]
        own = self.app("/shop/a", instances=0, domains=["shop.example"])
        self.assertEqual(self.send("POST", "/v2/apps", own)[0], 201)
        plain = self.app("/shop/b", instances=0)

        def expect(text, method, path, body):
            with self.subTest(path=path, body=body):
                status, answer = self.send(method, path, body)
                self.assertEqual(status, 403, answer)
                self.assertIn(text, answer)

        def site(kind, fields):
            return {"tenant": "", "objects": [
                {"kind": kind, "id": "/shop/b", "fields": fields}]}

        for text, keys in self.reaching_keys() + of_apps:
            app = {**plain, **keys}
            expect(text, "POST", "/v2/apps", app)
            expect(text, "PUT", "/v2/groups/shop", {"apps": [app]})
            expect(text, "PUT", "/agora/definitions?dryRun=true", app)
            if "failover" not in keys:
                expect(text, "POST", "/agora/site", site("app", app))
        for text, keys in self.reaching_keys() + [
                ("dependency", {"after": ["/victim/job"]}),
                ("dependency", {"afterApps": ["/victim/site"]})]:
            job = {key: value for key, value
                   in self.job("/shop/b", **keys).items() if value}
            expect(text, "PUT", "/agora/jobs", job)
            expect(text, "POST", "/agora/job-site", site("job", job))
        secret = {"env": {"A": {"secret": "victim/key"}}}
        expect("victim/key", "PATCH", "/v2/apps/shop/a", secret)
        expect("victim/key", "PUT", "/v2/apps", [{"id": "/shop/a", **secret}])
        expect("dependency", "PUT", "/v2/groups/shop",
               {"dependencies": ["/victim"]})
        expect("rule", "POST", "/agora/site",
               site("rule", {"acl": "path_beg /"}))
        expect("only for", "PUT", "/v2/apps/shop/../b", {**plain, "id": None})
        expect("only for", "POST", "/v2/apps", {**plain, "id": "/shop"})
        expect("host path", "POST", "/v1/jobs", {"id": "shop.b", "run": {
            "cmd": "true", "disk": 0, **TASK, "docker": {"image": self.image},
            "volumes": [{"containerPath": "/x", "hostPath": "/etc",
                         "mode": "RO"}]}})
        pod = {"id": "/shop/b", "scaling": {"instances": 0}, "containers": [{
            "name": "c", "image": {"kind": "DOCKER", "id": self.image},
            "volumeMounts": [{"name": "v", "mountPath": "/x"}]}]}
        expect("host path", "POST", "/v2/pods",
               {**pod, "volumes": [{"name": "v", "host": "/etc"}]})
        pod["volumes"] = [{"name": "v"}]
        expect("privileges", "POST", "/v2/pods",
               {**pod, "linuxInfo": {"seccomp": {"unconfined": True}}})
        self.assertEqual(self.send("POST", "/v2/pods", pod)[0], 201)

    def test_its_path_on_a_shared_domain_stays(self):
        for group in "victim", "shop":
            self.put(None, self.app(
                f"/{group}/part", instances=0, domains=["both.example"],
                http={"prefix": f"/{group}"}))
        path = "/v2/apps/shop/part"
        self.assertEqual(self.send("PATCH", path, {"mem": 40})[0], 200)
        self.assertEqual(self.send(
            "PATCH", path, {"http": {"prefix": "/victim/login"}})[0], 403)

    def test_a_move_takes_no_volume_of_another_group_along(self):
        for name in "/shop/mine", "/victim/theirs":
            self.put(None, {"kind": "volume", "id": name, "size": 10},
                     "apply", "-")
        self.put(None, self.app("/victim/both", container={"volumes": [
            {"shared": name, "containerPath": name}
            for name in ("/shop/mine", "/victim/theirs")]}))
        self.addCleanup(self.agora, "app", "destroy", "/victim/both", "--wait")
        self.cluster.add_agent("spare")
        self.addCleanup(self.agora, "gone", "--force", self.cluster.get(
            "/state", "spare")["id"])
        move = "volume", "move", "/shop/mine", "--dry-run"
        self.assertIn("theirs", self.agora(*move))
        self.assertFails("only for the project", *move, token=self.shop)

    def test_a_groups_dependency_on_another_group_stays(self):
        path = "/v2/groups/shop/tied"
        self.assertLess(self.http(self.root, "PUT", path, self.cluster.token, {
            "dependencies": ["/victim"]})[0], 300)
        self.assertEqual(self.send("PUT", path, {"dependencies": []})[0], 403)
        self.http(self.root, "DELETE", path, self.cluster.token)

    def test_what_an_administrator_has_given_more_is_read_only(self):
        self.agora("secret", "set", "host-key", stdin="x")
        secret = {"env": {"A": {"secret": "host-key"}}}
        mount = {"container": {"volumes": [
            {"containerPath": "/x", "hostPath": str(SHARED)}]}}
        for name, keys in ("/shop/keyed", secret), ("/shop/mounts", mount):
            self.put(None, self.app(name, **keys))
            self.assertIn("started", self.ci("logs", name))
            for command in (
                ("exec", name, "--", "true"), ("app", "restart", name),
                ("app", "destroy", name), ("kill", self.task_of(name)["id"]),
            ):
                self.assertFails("is read-only", *command, token=self.shop)
            self.assertEqual(
                self.send("PATCH", f"/v2/apps{name}", {"cmd": "env"})[0], 403)
        self.assertEqual(self.send("DELETE", "/v2/groups/shop")[0], 403)
        self.put(None, self.app("/shop/keyed", env={}))
        self.ci("exec", "/shop/keyed", "--", "true")
        self.assertFails("secret host-key", "app", "rollback", "/shop/keyed",
                         token=self.shop)
        self.agora("app", "destroy", "/shop/mounts", "--wait")
        self.assertFails("host path", "app", "restore", "/shop/mounts",
                         token=self.shop)
        self.put(None, [self.job("/shop/keyed-job", **secret),
                        self.job("/shop/parent"),
                        self.job("/victim/child", after=["/shop/parent"])],
                 "job", "deploy", "-")
        for job in "/shop/keyed-job", "/shop/parent":
            self.assertFails("is read-only", "job", "run", job, token=self.shop)
        self.assertEqual(
            self.send("GET", "/agora/job-graph/shop/parent")[0], 403)

    def test_force_does_not_cancel_another_groups_deployment(self):
        apps = [self.app(f"/{name}/huge", cpus=99)
                for name in ("shop", "victim")]
        made = json.loads(marathon(self.root, "PUT", "/v2/apps", apps).data)
        path = "/v2/deployments/" + made["deploymentId"]
        self.assertEqual(self.send("PUT", "/v2/apps/shop/huge?force=true",
                                   {"instances": 0})[0], 409)
        self.assertEqual(self.send("DELETE", path)[0], 403)
        self.assertEqual(marathon(self.root, "DELETE", path).status, 200)
