# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Restores from a backup that is older than the services that run.

`python3 restore_test.py FILE` writes a backup with an orphan; run it as root.
"""
import contextlib
import getpass
import json
import os
import pathlib
import shutil
import subprocess
import sys
import threading

from cluster import BIN, Cluster, eventually, request
from fixture import SLEEP, ServicesTest

BACKUPS = pathlib.Path(__file__).parents[1] / "compatibility" / "orphans"
RESIDENT = {
    "cmd": f"echo start >>data/starts; {SLEEP}",
    "container": {
        "volumes": [{"containerPath": "data", "persistent": {"size": 1}}]}}
PEERS = {
    "numbered": True,
    "addresses": {"PEERS": {"app": "peers", "format": "{number}"}},
    "files": [{"path": "peers", "template": "{{PEERS}}"}]}
AT_MOST_ONE = {
    "upgradeStrategy": {"minimumHealthCapacity": 0, "maximumOverCapacity": 0}}
CHECKED = {"healthChecks": [
    {"protocol": "COMMAND", "command": "true", "delaySeconds": 0}]}
LISTENS = {"cmd": f"exec {sys.executable} -m http.server $PORT0", "mem": 64,
           "healthChecks": [{"protocol": "TCP", "intervalSeconds": 0.2}]}


def served(path):
    """An app that is ready if its web server has `path`."""
    return {"cmd": f"exec {sys.executable} -m http.server $PORT0",
            "portDefinitions": [{"name": "http"}],
            "readinessChecks": [{"portName": "http", "path": path,
                                 "intervalSeconds": 2, "timeoutSeconds": 1}]}


def app(name, **fields):
    return {"id": name, "cmd": SLEEP, "cpus": 0.1, "mem": 32,
            "minReadySeconds": 0, "portDefinitions": [{}], **fields}


def pod(name):
    def container(called, command, **fields):
        return {"name": called, "resources": {"cpus": 0.1, "mem": 32},
                "exec": {"command": {"shell": command}}, **fields}
    return {
        "id": name, "volumes": [{"name": "disk", "persistent": {"size": 1}}],
        "containers": [
            container("init", "true"),
            container("main", RESIDENT["cmd"],
                      endpoints=[{"name": "http", "hostPort": 0}],
                      volumeMounts=[{"name": "disk", "mountPath": "data"}])]}


class Restore(ServicesTest):
    maxDiff = None

    def start_cluster(self, **options):
        """With agent1. A second agent has yet to join."""
        self.cluster = Cluster(agents=2, **options, master_flags=[
            "--restore-wait", "1s", "--default-user", getpass.getuser()])
        self.late_agent = self.cluster._commands.pop(self.cluster.agents.pop())
        self.enterContext(self.cluster)
        self.agora = self.cluster.agora
        self.backup = self.cluster.directory / "backup"

    def start_services(self, *flags):
        self.services = self.cluster.start_services(
            "--drain-timeout", "0s", *flags)
        self.discovery = self.cluster.reserve()
        scheme = "https" if self.cluster.secure else "http"
        self.cluster.start(
            "discovery", "discovery", "--listen", self.discovery,
            "--services", f"{scheme}://{self.services}",
            "--work-dir", str(self.cluster.directory / "discovery"))

    def join(self):
        cluster = self.cluster
        cluster.agents.append("agent2")
        cluster._commands["agent2"] = [
            *self.late_agent, "--attributes", "joined:late"]
        (cluster.make_secure if cluster.secure else cluster.start)("agent2")
        eventually(lambda: cluster.metric("master/slaves_active") == 2)

    def apply(self, *definitions, tenant=None, wait=True):
        file = self.cluster.directory / "app.json"
        for definition in definitions:
            file.write_text(json.dumps(definition))
            self.agora(*(["--tenant", tenant] if tenant else []), "app",
                       "deploy", file, *(["--wait"] if wait else []))

    def restore_master(self):
        cluster = self.cluster
        cluster.kill("master1")
        data = cluster.directory / "master1/data"
        shutil.rmtree(data)
        key = ["--key-file", data.with_name("security") / "cluster.key"]
        subprocess.run(
            [BIN / "agorad", "restore", self.backup, "--data", data,
             "--advertise", cluster.master_list,
             *(key if cluster.secure else [])],
            check=True, stdout=subprocess.DEVNULL)
        cluster.start("master1")
        cluster.leader()

    def restore(self, late=None):
        """The schedulers meet the restored master before any agent does."""
        for agent in self.cluster.agents:
            self.cluster.kill(agent)
        self.restore_master()
        eventually(lambda: b"restored from a backup"
                   in request(self.services, "/agora/catalog").data)
        punctual = [one for one in self.cluster.agents if one != late]
        for count, agent in enumerate(reversed(punctual), 1):
            self.cluster.start(agent)
            eventually(
                lambda: self.cluster.metric("master/slaves_active") == count)
        self.await_balancer()

    def await_balancer(self, prefix=""):
        """Until discovery has taken the present scheduler's catalog."""
        def is_connected():
            response = request(self.services, f"{prefix}/agora/endpoints")
            return response.status == 200 and any(
                one["connected"]
                for one in json.loads(response.data)["balancers"])
        eventually(is_connected)

    def restart(self, *nodes):
        for node in nodes:
            self.cluster.kill(node)
            self.cluster.start(node)

    def routes(self):
        """What the balancers get, without tenants' schedulers and /deleted."""
        catalog = json.loads(request(self.discovery, "/catalog").data)
        return {(service["name"], port["servicePort"], one["instance"],
                 one["port"])
                for service in catalog.get("services", [])
                if not service["id"].startswith(
                    ("/team", "/frameworks", "/deleted"))
                for port in service["ports"] for one in port["endpoints"]}

    @contextlib.contextmanager
    def unchanged_routes(self, count):
        expected = eventually(
            lambda: len(routes := self.routes()) == count and routes)
        differences = set()
        done = threading.Event()

        def compare():
            differences.update(self.routes() ^ expected)
            return done.is_set()
        watcher = threading.Thread(target=eventually, args=(compare, 600))
        watcher.start()
        try:
            yield
        finally:
            done.set()
            watcher.join()
        self.assertEqual(differences, set())
        self.assertEqual(self.routes(), expected)

    def orphans(self):
        listed = json.loads(self.agora("orphans", "--output", "json"))
        return sorted(one["task_id"]["value"]
                      for one in listed.get("orphans", []))

    def await_orphans(self, *apps):
        def names():
            return [one.split(".")[0] for one in self.orphans()]
        with contextlib.suppress(AssertionError):
            eventually(lambda: names() == sorted(apps))
        self.assertEqual(names(), sorted(apps))

    def orphan_of(self, name):
        return next(one for one in self.orphans() if one.startswith(name))

    def starts(self):
        """How often each volume was started on."""
        files = self.cluster.directory.glob("agent*/volumes/**/starts")
        return sorted(len(file.read_text().split()) for file in files)

    def test_every_kind_of_later_instance_stays_routed_and_is_adopted(self):
        self.start_cluster()
        self.start_services()
        self.apply(app("same"), app("scaled"), app("upgraded"),
                   app("single", **AT_MOST_ONE), app("peers", **PEERS),
                   app("daemon", daemon=True))
        self.agora("backup", self.backup)
        self.join()
        self.agora("app", "restart", "/single", "--wait")
        later = [
            app("scaled", instances=2), app("upgraded", mem=40, **CHECKED),
            app("peers", instances=2, **PEERS), app("db", **RESIDENT),
            app("new", constraints=[["joined", "IS", "late"]]), pod("pod")]
        self.apply(*later)
        peers = self.sandbox(self.tasks("/peers")[0]) / "peers"
        eventually(lambda: peers.read_text() == "0,1")
        names = [one["id"] for one in later]
        with self.unchanged_routes(12):
            self.restore()
            self.await_orphans(*names)
            self.assertIn("It has orphans", self.explain("/new"))
            self.restart("master1", "services", "discovery")
            self.await_balancer()
            self.await_orphans(*names)
            self.assertEqual(peers.read_text(), "0,1")
            # In another order, they would get other service ports.
            self.apply(*reversed(later))
            self.await_orphans()

            self.restore()
            self.await_orphans(*names)
            for orphan in self.orphans():
                self.agora("orphans", "adopt", orphan)
            self.await_orphans()
            eventually(lambda: not any(
                "orphans" in self.explain(name) for name in names))
            self.assertEqual(len(self.tasks("/scaled")), 2)
        self.assertEqual(self.cluster.metric("master/tasks_killed"), 0)
        for name in ("/db", "/pod"):
            self.agora("app", "restart", name)
        eventually(lambda: self.starts() == [2, 2])

    def test_an_orphan_that_ends_leaves_the_routes_and_keeps_its_data(self):
        self.start_cluster()
        self.start_services()
        self.agora("drain", "S0")
        self.agora("backup", self.backup)
        self.agora("reactivate", "S0")
        self.apply(app("db", **RESIDENT), app("web", **CHECKED))
        with self.unchanged_routes(2):
            self.restore()
            self.await_orphans("db", "web")
            self.assertNotIn("drain", self.agora("agents"))
            # A version that cannot start does not displace the orphan.
            self.apply(app("web", cpus=99), wait=False)
            self.await_orphans("db")
            self.agora("app", "rollback", "/web", "--wait")
        self.agora("orphans", "kill", self.orphan_of("db"))
        eventually(lambda: len(self.routes()) == 1)
        eventually(lambda: "volumes are kept" in self.explain("/db"))
        self.apply(app("db", **RESIDENT))
        eventually(lambda: self.starts() == [2])

    def test_an_app_on_hold_heals_and_is_drained_with_the_later_version(self):
        self.start_cluster()
        self.start_services()
        self.apply(app("crashes"))
        self.agora("backup", self.backup)
        self.apply(app("moves"), app(
            "crashes", cmd="mkfifo end; read line <end; exit 1"))
        self.join()
        self.restore()
        self.await_orphans("crashes", "moves")
        old, = self.tasks("/crashes")
        (self.sandbox(old) / "end").write_text("\n")
        new, = eventually(lambda: [
            one for one in self.tasks("/crashes") if one["id"] != old["id"]])
        eventually((self.sandbox(new) / "end").exists)
        self.await_orphans("moves")
        self.agora("drain", "S0")
        eventually(lambda: [one["slaveId"][-2:]
                            for one in self.tasks("/moves")] == ["S1"])

    def test_a_restore_and_a_scale_keep_the_version_that_works(self):
        self.start_cluster()
        self.start_services()
        self.apply(app("stuck", **served("/")), app("web"))
        self.apply(app("stuck", **served("/missing")), wait=False)
        eventually(lambda: len(self.tasks("/stuck")) == 2)
        self.agora("backup", self.backup)
        self.apply(app("web", **served("/")))
        with self.unchanged_routes(2):
            self.restore()
            self.await_orphans("web")
            refusal = request(self.services, "/v2/apps/web/restart", "")
            self.assertIn(b"orphans adopt", refusal.data)
            self.agora("app", "scale", "/web", "1", "--wait")
            self.await_orphans()

    def test_a_framework_that_the_backup_lacks_keeps_its_id(self):
        self.start_cluster()
        self.agora("backup", self.backup)
        self.start_services()
        self.apply(app("web"))
        with self.unchanged_routes(1):
            self.cluster.kill("services")
            self.restore_master()
            self.restart("agent1")
            self.await_orphans("web")
            self.cluster.start("services")
            self.await_balancer()
            self.apply(app("web"))
            self.await_orphans()

    def test_tenants_and_a_later_agent_of_a_secure_cluster(self):
        self.start_cluster(secure=True)
        self.start_services("--root")
        self.agora("tenant", "create", "team-old")
        self.agora("backup", self.backup)
        self.join()
        self.agora("tenant", "create", "team-new", "--limit", "cpus:2")
        web = app("web", constraints=[["joined", "IS", "late"]])
        tenants = ("team-old", "team-new")
        for tenant in tenants:
            self.apply(web, tenant=tenant)
        with self.unchanged_routes(2):
            self.restore()
            self.await_orphans("web", "web")
            self.restart("discovery")
            self.await_balancer("/tenants/team-old")
            self.agora("tenant", "create", "team-new", "--limit", "cpus:2")
            for tenant in tenants:
                self.await_balancer(f"/tenants/{tenant}")
                self.apply(web, tenant=tenant)
            self.await_orphans()

    def test_orphans_that_the_scheduler_cannot_list_stay_routed(self):
        self.start_cluster()
        self.start_services()
        self.apply(app("deleted", cpus=3, **RESIDENT))
        self.agora("backup", self.backup)
        self.agora("app", "destroy", "/deleted", "--wait")
        large = {"id": "large", "containers": [
            {"name": f"c{i}", "resources": {"cpus": 0.01, "mem": 64},
             "exec": {"command": {"shell": f"{SLEEP} #{'x' * 14_000}"}}}
            for i in range(7)]}
        large["containers"][0].update(
            endpoints=[{"name": "a", "hostPort": 0}],
            healthCheck={"tcp": {"endpoint": "a"}, "delaySeconds": 0,
                         "intervalSeconds": 1},
            exec={"command": {
                "shell": LISTENS["cmd"].replace("PORT0", "ENDPOINT_A")}})
        self.apply(app("crowded", cpus=3, **LISTENS), large)
        with self.unchanged_routes(2):
            self.restore()
            self.restart("services", "discovery")
            self.await_balancer()
        for orphan in self.orphans():
            self.agora("orphans", "kill", orphan)
        eventually(lambda: not self.routes())

    def test_a_late_agent_loses_nothing_and_doubles_nothing(self):
        self.start_cluster()
        self.start_services()
        strict = {**AT_MOST_ONE, "unreachableStrategy": "disabled", **LISTENS}
        loose = {**AT_MOST_ONE, "portDefinitions": []}
        self.apply(app("strict", **strict), app("stopped", **strict),
                   app("loose", **loose))
        self.agora("backup", self.backup)
        self.join()
        late = {"constraints": [["joined", "IS", "late"]]}
        self.apply(app("strict", **strict, **late),
                   app("stopped", **strict, instances=0),
                   app("loose", **loose, **late),
                   app("web", instances=2, **LISTENS))

        def ids(name):
            return {one["id"] for one in self.tasks(name)}
        before = {name: ids(name) for name in ("/strict", "/loose", "/web")}
        with self.unchanged_routes(3):
            self.restore(late="agent2")
            self.agora("orphans", "adopt", self.orphan_of("web"))
            self.await_orphans()
            eventually(lambda: ids("/loose"))
            self.restart("services")
            self.assertEqual(ids("/strict"), set())
            self.assertIn("allows no extra", self.explain("/strict"))
            self.cluster.start("agent2")
            self.await_orphans("loose", "strict", "web")
            eventually(lambda: {name: ids(name) for name in before} == before)
            self.assertIn("It has orphans", self.explain("/web"))
        self.agora("app", "scale", "/stopped", "1", "--wait")
        self.assertEqual(len(ids("/stopped")), 1)

    def test_an_adoption_leaves_the_number_of_a_late_agent_vacant(self):
        self.start_cluster()
        self.start_services()
        strict = {**AT_MOST_ONE, "numbered": True,
                  "unreachableStrategy": "disabled"}
        self.apply(app("db", instances=2, **strict))
        self.agora("backup", self.backup)
        self.join()
        self.agora("deactivate", "S0")
        self.apply(app("db", mem=40, **strict))
        self.agora("reactivate", "S0")
        self.agora("deactivate", "S1")
        self.agora("app", "scale", "/db", "2", "--wait")
        self.restore(late="agent2")
        self.agora("orphans", "adopt", self.orphan_of("db"))
        self.await_orphans()
        self.assertIn("allows no extra", self.explain("/db"))
        self.assertEqual(len(self.tasks("/db")), 1)

    def test_a_later_tenant_on_a_late_agent_stays_routed(self):
        self.start_cluster(secure=True)
        self.start_services("--root")
        self.agora("backup", self.backup)
        self.join()
        self.agora("tenant", "create", "team")
        self.apply(app("web", constraints=[["joined", "IS", "late"]],
                       **LISTENS), tenant="team")
        with self.unchanged_routes(1):
            self.restore(late="agent2")
            self.restart("services", "discovery")
            self.await_balancer()
            self.cluster.start("agent2")
            eventually(lambda: "web.instance" in self.agora("orphans"))
            self.agora("tenant", "create", "team")
            self.await_balancer("/tenants/team")

    def write_backup(self, file):
        self.start_cluster()
        self.start_services()
        self.agora("backup", self.backup)
        self.apply(app("db", **RESIDENT))
        self.restore()
        self.agora("backup", file)

    def test_each_stored_backup_keeps_its_orphan(self):
        if os.geteuid() != 0:
            self.skipTest("the framework belongs to root")
        backups = sorted(BACKUPS.iterdir())
        self.assertTrue(backups)
        for self.backup in backups:
            self.cluster = self.enterContext(Cluster(agents=0, secure=False))
            self.agora = self.cluster.agora
            self.restore_master()
            self.cluster.start_services()
            self.await_orphans("db")
            self.assertIn("It has orphans", self.explain("/db"))
            self.assertIn("db.instance", self.agora("volumes"))


if __name__ == "__main__":
    test = Restore()
    try:
        test.write_backup(sys.argv[1])
    finally:
        test.doCleanups()
