# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Deleting, restoring and rolling back apps, with real processes."""
import contextlib
import getpass
import json
import os
import pty
import shutil
import subprocess

from cluster import BIN, Cluster, eventually, request
from fixture import SLEEP, ServicesTest

# So that no test depends on how full this machine's disk is.
ROOMY = ("--sandbox-disk-headroom", "0")
WRITER = f"echo start$AGORA_INSTANCE >>data/log; {SLEEP}"
SMALL = {"cpus": 0.1, "mem": 32}
DB = {"cmd": WRITER, "container": {
    "volumes": [{"containerPath": "data", "persistent": {"size": 3}}]}}
POD = {"volumes": [{"name": "v", "persistent": {"size": 2}}], "containers": [{
    "name": "c", "resources": SMALL, "exec": {"command": {"shell": WRITER}},
    "volumeMounts": [{"name": "v", "mountPath": "data"}]}]}


class DeletionTest(ServicesTest):
    def tool(self, *arguments, runner=(), **streams):
        return subprocess.run(
            [*runner, BIN / "agora", *arguments], text=True, timeout=120,
            env={**os.environ, **self.cluster.environment,
                 "AGORA_MASTER": self.cluster.master_list},
            **(streams or {"capture_output": True}))

    def app(self, *arguments):
        return self.cluster.agora("app", *arguments)

    def app_json(self, *arguments):
        return json.loads(self.app(*arguments, "--output", "json"))

    def file(self, definition):
        file = self.cluster.directory / "definition.json"
        file.write_text(json.dumps(definition))
        return str(file)

    def logs(self, roles="[!.]*"):
        return sorted(
            " ".join(log.read_text().split()) for log
            in self.cluster.directory.glob(f"agent*/volumes/{roles}/*/log"))

    def await_logs(self, live, retained=()):
        def state():
            return self.logs(), self.logs(".retained.*")
        with contextlib.suppress(AssertionError):
            eventually(lambda: state() == (live, list(retained)))
        self.assertEqual(state(), (live, list(retained)))

    def restart(self, *nodes):
        for node in nodes:
            self.cluster.kill(node)
            self.cluster.start(node)

    def await_no_reservations(self):
        eventually(lambda: not json.loads(self.cluster.agora(
            "reservations", "--output", "json"))["reservations"])

    def assert_fails(self, text, *arguments):
        done = self.tool(*arguments)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(text, done.stderr)


class Restore(DeletionTest):
    def start_and_destroy(self, *agent_flags, **options):
        self.start(agent_flags=ROOMY + agent_flags, **options)
        self.deploy("/db", **DB)
        self.await_logs(["start"])
        [task] = self.tasks("/db")
        self.app("destroy", "/db", "--wait")
        self.await_no_reservations()
        return task

    def test_everything_comes_back_after_all_nodes_have_crashed(self):
        self.start(agents=2, agent_flags=ROOMY)
        self.app("deploy", "--wait", self.file({
            "id": "/shop", "dependencies": ["/base"],
            "pods": [{"id": "pod", **POD}],
            "apps": [{"id": "web", "cmd": SLEEP, **SMALL},
                     {"id": "db", "numbered": True, "instances": 3,
                      **DB, **SMALL}]}))
        written = ["start", "start0", "start1", "start2"]
        self.await_logs(written)
        self.app("scale", "/shop/db", "2", "--wait")
        ports = [task["ports"] for task in self.tasks("/shop/db")]
        plan = self.app_json("destroy", "/", "--group", "--dry-run")
        self.assertEqual(
            {one["id"]: [volume["bytes"] for volume in one["volumes"]]
             for one in plan["deletes"]},
            {"/shop/db": [3 << 20] * 3, "/shop/pod": [2 << 20],
             "/shop/web": []})
        self.app("destroy", "/", "--group", "--wait")
        self.await_no_reservations()
        self.await_logs([], written)
        self.restart("services", "master1", "agent1", "agent2")
        eventually(lambda: request(self.services, "/v2/apps").status == 200)
        self.assertRegex(self.app("deleted"), "/shop/db .* 3 +9 MiB")
        self.assert_fails("`agora app restore`", "explain", "app", "/shop/db")
        self.app("restore", "/", "--wait")
        # The suspended instance has its data back too, before it runs.
        self.await_logs(
            ["start start", "start0 start0", "start1 start1", "start2"])
        self.assertEqual(
            [task["ports"] for task in self.tasks("/shop/db")], ports)
        self.assertEqual(len(self.tasks("/shop/web")), 1)
        group = json.loads(request(self.services, "/v2/groups/shop").data)
        self.assertEqual(group["dependencies"], ["/base"])
        self.assertEqual(self.app("deleted"), "no deleted apps\n")

    def test_an_app_that_a_group_file_omits(self):
        self.start(agent_flags=ROOMY)
        self.deploy("/shop/db", **DB)
        self.await_logs(["start"])
        [volume] = self.tasks("/shop/db")[0]["localVolumes"]
        file = self.file({"id": "/shop", "apps": []})
        self.assertRegex(self.app("deploy", file, "--dry-run"),
                         f"/shop/db +data +3 MiB .* {volume['persistenceId']}")
        # Each restore meets the deletion at another stage.
        self.app("deploy", file, "--wait")
        self.app("restore", "/shop/db", "--wait")
        self.await_logs(["start start"])
        self.cluster.kill("agent1")
        self.app("deploy", file)
        self.app("restore", "/shop/db")
        self.cluster.start("agent1")
        self.await_logs(["start start start"])

    def test_a_restore_waits_for_its_agent_through_a_failover(self):
        self.start_and_destroy()
        self.cluster.kill("agent1")
        eventually(lambda: self.cluster.metric("master/slaves_active") == 0)
        self.app("restore", "/db")
        self.assertIn("is restored when that agent", self.explain("/db"))
        self.restart("services")
        self.cluster.start("agent1")
        self.await_logs(["start start"])

    def test_a_new_app_with_the_id_neither_gets_nor_displaces_the_data(self):
        """Marathon's issue 3463."""
        self.start_and_destroy()
        self.deploy("/db", **{**DB, "cmd": f"echo new >>data/log; {SLEEP}"})
        self.await_logs(["new"], ["start"])
        self.assert_fails("exists again", "app", "restore", "/db")
        self.app("destroy", "/db", "--wait")
        first, _ = self.app_json("deleted")["deleted"]
        self.assert_fails("must be a time", "app", "restore", "/db",
                          "--deleted-at", "yesterday")
        self.app("restore", "/db", "--deleted-at", first["deletedAt"])
        self.await_logs(["start start"], ["new"])

    def test_expired_data_is_deleted_and_never_replaced_silently(self):
        """Marathon's issue 5145: the data stayed on the disk for ever."""
        task = self.start_and_destroy("--volume-retention", "1s")
        eventually(lambda: not self.logs("*"))
        self.app("restore", "/db")
        eventually(lambda: "no longer has the data" in self.explain("/db"))
        self.assertEqual(self.logs(), [])
        self.app("wipe", "/db", task["id"])
        self.await_logs(["start"])

    def test_a_gone_agent_is_not_replaced_silently(self):
        task = self.start_and_destroy(agents=2)
        self.await_logs([], ["start"])
        [log] = self.cluster.directory.glob("agent*/volumes/*/*/log")
        self.cluster.kill(log.parents[3].name)
        self.cluster.agora("gone", "--force", task["slaveId"])
        self.app("restore", "/db")
        eventually(lambda: "cannot be restored" in self.explain("/db"))
        self.assertEqual(self.logs(), [])
        self.app("wipe", "/db", task["id"])
        self.await_logs(["start"], ["start"])

    def restore_an_earlier_backup(self, retention, retained):
        self.start(agent_flags=(*ROOMY, "--volume-retention", retention),
                   master_flags=("--restore-wait", "1s"))
        self.deploy("/db", **DB)
        self.await_logs(["start"])
        backup = self.cluster.directory / "backup"
        self.cluster.agora("backup", backup)
        self.app("destroy", "/db", "--wait")
        self.await_logs([], retained)
        self.cluster.kill("master1")
        data = self.cluster.directory / "master1/data"
        shutil.rmtree(data)
        subprocess.run([BIN / "agorad", "restore", backup, "--data", data,
                        "--advertise", self.cluster.master_list], check=True)
        self.cluster.start("master1")
        self.restart("services")

    def test_a_backup_from_before_the_deletion_finds_the_data(self):
        self.restore_an_earlier_backup("1h", ["start"])
        self.await_logs(["start start"])

    def test_a_backup_does_not_replace_expired_data_by_empty_volumes(self):
        self.restore_an_earlier_backup("0s", [])
        eventually(lambda: self.logs() or "app wipe" in self.explain("/db"))
        self.assertEqual(self.logs(), [])
        [deleted] = self.app_json("destroy", "/db", "--dry-run")["deletes"]
        self.app("wipe", "/db", deleted["volumes"][0]["reservation"])
        self.await_logs(["start"])

    def test_data_outlasts_a_year_and_a_full_disk_until_it_is_purged(self):
        self.start(agent_flags=(
            "--sandbox-disk-headroom", "1", "--sandbox-age", "1s"))
        self.deploy("/db", **DB)
        self.await_logs(["start"])
        self.app("destroy", "/db", "--wait")
        self.await_logs([], ["start"])
        self.cluster.kill("agent1")
        # The name begins with the time of the deletion. The oldest releases
        # wrote no label beside it, and the kill can come before the label.
        [log] = self.cluster.directory.glob("agent1/volumes/*/*/log")
        kept = log.parent
        kept.with_name(f"label.{kept.name}").unlink(missing_ok=True)
        since, name = kept.name.split(".", 1)
        kept.rename(kept.with_name(f"{int(since) - 365 * 86400}.{name}"))
        self.cluster.start("agent1")
        for count in 1, 2:
            self.tool("run", "--", "true")
            eventually(lambda: count <= self.cluster.metric(
                "gc/path_removals_succeeded", "agent1"))
        self.assertEqual(self.logs("*"), ["start"])
        self.app("restore", "/db", "--wait")
        self.await_logs(["start start"])

        self.app("destroy", "/db", "--wait")
        self.await_logs([], ["start start"])
        [log] = self.cluster.directory.glob("agent1/volumes/*/*/log")
        eventually(
            lambda: log.parent.name in self.cluster.agora("volume", "retained"))
        self.cluster.agora("volume", "purge", "services", "all")
        eventually(lambda: not self.logs("*"))
        self.app("forget", "/db")
        self.assertEqual(self.app("deleted"), "no deleted apps\n")

    def test_a_wipe_is_final(self):
        self.start(agent_flags=ROOMY)
        self.deploy("/db", numbered=True, instances=2, **DB)
        self.await_logs(["start0", "start1"])
        task = self.tasks("/db")[1]
        [plan] = self.app_json("wipe", "/db", task["id"], "--dry-run")["wipes"]
        self.assertEqual([one["persistenceId"] for one in plan["volumes"]],
                         [task["localVolumes"][0]["persistenceId"]])
        self.app("scale", "/db", "0", "--wait")
        # The wipe is still waiting for the agent when the app is deleted.
        self.cluster.kill("agent1")
        self.app("wipe", "/db", task["id"])
        self.app("destroy", "/db", "--wait")
        self.cluster.start("agent1")
        self.await_logs([], ["start0"])

    def test_only_its_tenant_gets_the_data_back(self):
        self.cluster = self.enterContext(Cluster(
            secure=True, agent_flags=ROOMY,
            master_flags=("--default-user", getpass.getuser())))
        self.cluster.start_services("--root")
        for name in "alpha", "bravo":
            self.cluster.agora("tenant", "create", name)
        token = self.cluster.directory / "alpha.token"
        token.write_text(
            self.cluster.agora("token", "create", "--tenant", "alpha"))
        alpha = ("--tenant", "alpha", "--token-file", str(token), "--wait")
        self.app("deploy", self.file({"id": "/db", **DB, **SMALL}), *alpha)
        self.await_logs(["start"])
        self.app("destroy", "/db", *alpha)
        self.await_logs([], ["start"])
        kept = self.cluster.directory / "agent1/volumes/.retained.alpha"
        self.assertEqual(kept.stat().st_mode & 0o777, 0o700)
        self.assert_fails("nothing to restore", "app", "restore", "/db",
                          "--tenant", "bravo")
        self.app("restore", "/db", *alpha)
        self.await_logs(["start start"])


class Commands(DeletionTest):
    def on_terminal(self, answer, *arguments, script=()):
        """The exit code, and what the terminal shows."""
        ours, theirs = pty.openpty()
        os.write(ours, f"{answer}\n".encode())
        done = self.tool(*arguments, stdin=theirs, stdout=theirs,
                         stderr=theirs, runner=("setsid", "--ctty", *script))
        os.close(theirs)
        shown = b""
        with contextlib.suppress(OSError), open(ours, "rb", 0) as terminal:
            while part := terminal.read(4096):
                shown += part
        return done.returncode, shown.decode()

    def test_a_terminal_is_asked_first(self):
        self.start(agent_flags=ROOMY)
        self.deploy("/shop/db", **DB)
        self.deploy("/web")
        [task] = self.tasks("/shop/db")
        [framework] = self.cluster.get("/frameworks")["frameworks"]
        file = self.file({"id": "/shop", "apps": []})
        for command in (
                ("app", "destroy", "/shop/db"),
                ("app", "destroy", "/", "--group"), ("app", "deploy", file),
                ("app", "wipe", "/shop/db", task["id"]),
                ("volume", "destroy", task["slaveId"],
                 task["localVolumes"][0]["persistenceId"]),
                ("gone", "--force", task["slaveId"]),
                ("teardown", framework["id"])):
            code, shown = self.on_terminal("", *command)
            self.assertEqual(code, 1, shown)
            self.assertIn("[y/N] agora: not confirmed", shown)
            if command[0] == "app":
                self.assertIn("1 volume of 3 MiB as declared", shown)
        self.assertEqual(self.tasks("/shop/db")[0]["id"], task["id"])
        for run in (("y", "app", "deploy", file), ("n", "app", "deploy", file),
                    ("n", "app", "destroy", "/web", "--yes")):
            code, shown = self.on_terminal(*run, "--wait")
            self.assertEqual((code, "[y/N]" in shown), (0, run[0] == "y"))
        self.deploy("/web")
        code, shown = self.on_terminal("n", "app", "destroy", "/web", "--wait",
                                       script=("sh", "-c", '"$@"; exit', "sh"))
        self.assertEqual(code, 0, shown)
        self.assertEqual(self.app("list"), "no apps\n")

    def test_a_terminal_is_asked_before_a_key_is_ignored(self):
        self.start()
        file = self.file({"id": "/db", "image": "127.0.0.1:1/db", "health": "/",
                          "instances": 0, "bandwidth": "1Mbit"})
        code, shown = self.on_terminal("", "app", "deploy", file)
        self.assertEqual((code, self.app("list")), (1, "no apps\n"))
        self.assertIn("Deploy without /bandwidth?", shown)
        self.assertIn("/port: is not set", shown)
        self.assertIn("/bandwidth? [y/N] agora: not confirmed",
                      self.on_terminal("", "apply", file)[1])

    def test_a_job_does_not_run_as_an_app(self):
        self.start()
        file = self.file({"id": "/report", "cmd": "true", "schedule": "@daily"})
        for command in ("app", "deploy"), ("apply",):
            code, shown = self.on_terminal("", *command, file)
            self.assertEqual((code, self.app("list")), (1, "no apps\n"))
            self.assertIn("`agora job deploy`", shown)

    def test_a_rollback_says_what_it_undoes(self):
        self.start()

        def pod(text):
            return {"id": "/pod", "environment": {"V": text}, **POD,
                    "scheduling": {"minReadySeconds": 0}}

        def app(text):
            return {"id": "/web", "env": {"V": text}, "cmd": SLEEP,
                    "cpus": 0.1, "minReadySeconds": 0}
        for make, variable, count in (
                (app, "env.V", "instances"),
                (pod, "environment.V", "scaling.instances")):
            name = make("")["id"]
            back = ("app", "rollback", name, "--to", "previous-config")
            self.app("deploy", "--wait", self.file(make("one")))
            self.assert_fails("no earlier configuration", *back)
            self.app("deploy", "--wait", self.file(make("two")))
            self.app("scale", "--force", name, "3")
            said = self.tool("app", "rollback", name).stderr
            self.assertIn(f"{count}: 3 -> 1\nThis only undoes a change of "
                          "scale. `--to previous-config`", said)
            self.app("restart", "--force", name)
            self.assertIn(f'{variable}: "two" -> "one"',
                          self.tool(*back).stderr)
            self.assertEqual(
                [line.split(maxsplit=1)[1] for line
                 in self.app("versions", name).splitlines()[1:]],
                [f'{variable}: "two" -> "one"',
                 "the same definition, as after a restart",
                 f"{count}: 3 -> 1", f"{count}: 1 -> 3",
                 f'{variable}: "one" -> "two"',
                 "the oldest version that is kept"])
