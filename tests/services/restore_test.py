# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Restores from a backup that is older than the services that run.

`python3 restore_test.py FILE` writes a backup with an orphan; run it as root.
"""
import json
import os
import pathlib
import shutil
import sys

from cluster import Cluster, eventually, request
from fixture import SLEEP
from restore_fixture import RestoreTest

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


def large_pod():
    """Only the containers that finish have room for its definition."""
    made = pod("large")
    init, main = made["containers"]
    made["volumes"].append({"name": "more", "persistent": {"size": 2}})
    made["containers"] = [
        {**init, "name": f"c{i}", "resources": {"cpus": 0.01, "mem": 32},
         "exec": {"command": {"shell": f"true #{'x' * 16_000}"}},
         "endpoints": [{"name": f"p{i}", "hostPort": 0}]} for i in range(6)]
    made["containers"] += [
        {**init, "exec": {"command": {"shell": "echo start >>more/starts"}},
         "volumeMounts": [{"name": "more", "mountPath": "more"}]},
        main, {**init, "name": "side", "exec": {"command": {"shell": SLEEP}}}]
    return made


def resident(name, size, **fields):
    return app(name, cmd=RESIDENT["cmd"], **fields, container={
        "volumes": [{"containerPath": "data", "persistent": {"size": size}}]})


class Restore(RestoreTest):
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
        if os.geteuid() != 0:
            self.skipTest("it compares policies, which would need --any-agent")
        self.start_cluster(secure=True)
        self.start_services("--root")
        self.agora("tenant", "create", "team-old")
        self.agora("policy", "set", "team-old", "--bursting")
        self.agora("backup", self.backup)
        self.agora("policy", "remove", "team-old")
        self.agora("tenant", "create", "team-old/inner")
        self.apply(app("idle", portDefinitions=[]), tenant="team-old/inner")
        self.join()
        self.agora("tenant", "create", "team-new", "--limit", "cpus:3",
                   "--service-ports", "12000-12009")
        web = app("web", constraints=[["joined", "IS", "late"]])
        tenants = ("team-old", "team-new")
        for tenant in tenants:
            self.apply(web, tenant=tenant)
        self.agora("tenant", "update", "team-new", "--limit", "cpus:2")
        self.agora("policy", "set", "team-new", "--hosts", "new.example")
        self.agora("tenant", "create", "team-new/inner")
        self.apply(app("crashes", portDefinitions=[],
                       cmd="mkfifo end; read line <end; exit 1"),
                   tenant="team-new/inner")

        def rights():
            found = request(self.services, "/agora/frameworks/team-new")
            policies = self.agora("policy", "list", "--output", "json")
            return (json.loads(found.data)["tenant"],
                    [one["policy"] for one in json.loads(policies)["records"]])

        def fifos():
            return [pathlib.Path(path, "end") for path, _, files
                    in os.walk(self.cluster.directory) if "end" in files]
        quota, policies = rights()
        policies += [{"role": "team-old", "bursting": True},
                     {"role": "team-old/inner", "bursting": False}]
        with self.unchanged_routes(2):
            self.restore()
            self.await_orphans("crashes", "idle", "web", "web")
            self.restart("discovery")
            for tenant in (*tenants, "team-new/inner"):
                self.await_balancer(f"/tenants/{tenant}")
            self.assertEqual(rights(), (quota, policies))
            fifos()[0].write_text("\n")
            eventually(lambda: len(fifos()) == 2)
            for tenant in tenants:
                self.apply(web, tenant=tenant)
            self.await_orphans("idle")

    def test_orphans_without_room_or_definition_keep_routes_and_data(self):
        self.start_cluster(resources="cpus:4;mem:4096;disk:100")
        self.start_services()
        self.apply(resident("asleep", 40), resident("deleted", 40, cpus=3))
        self.agora("app", "scale", "/asleep", "0", "--wait")
        self.agora("backup", self.backup)
        self.agora("app", "destroy", "/deleted", "--wait")
        crowded = resident("crowded", 40, cpus=3,
                           portDefinitions=[{"protocol": "udp"}])
        self.apply(crowded, large_pod())
        eventually(lambda: self.cluster.metric("master/tasks_running") == 3)
        with self.unchanged_routes(2):
            self.restore()
            self.await_orphans("crowded", "large", "large")
        routes = self.routes()
        self.cluster.kill("discovery")
        shutil.rmtree(self.cluster.directory / "discovery")
        self.restart("master1", "services")
        self.cluster.start("discovery")
        eventually(lambda: self.routes() == routes)
        self.assertIn("asleep.instance", self.agora("volumes"))
        self.assertIn("until you deploy it", self.explain("/large"))
        with self.unchanged_routes(2):
            self.apply(crowded, large_pod())
            self.await_orphans()
        self.agora("app", "restart", "/large")
        # The app that it has displaced gets its room and its data back.
        self.agora("app", "destroy", "/crowded")
        eventually(lambda: self.starts() == [1, 1, 2, 2, 2])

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
        again = [app("again", **strict, portDefinitions=[{"port": 12000}]),
                 app("db", **RESIDENT, portDefinitions=[])]
        self.agora("deactivate", "S0")
        self.apply(*again)
        self.agora("reactivate", "S0")
        self.apply(app("strict", **strict, **late),
                   app("stopped", **strict, instances=0),
                   app("loose", **loose, **late),
                   app("web", instances=2, **LISTENS))

        def ids(name):
            return {one["id"] for one in self.tasks(name)}
        before = {name: ids(name)
                  for name in ("/strict", "/loose", "/web", "/again", "/db")}
        with self.unchanged_routes(4):
            self.restore(late="agent2")
            self.apply(*again, wait=False)
            self.agora("orphans", "adopt", self.orphan_of("web"))
            self.await_orphans()
            eventually(lambda: ids("/loose"))
            self.restart("services")
            for name in ("/strict", "/again", "/db"):
                self.assertEqual(ids(name), set())
                self.assertIn("agora orphans confirm", self.explain(name))
            self.cluster.start("agent2")
            self.await_orphans("loose", "strict", "web")
            eventually(lambda: {name: ids(name) for name in before} == before)
            self.assertIn("It has orphans", self.explain("/web"))
        self.assertIn("orphans confirm", self.agora("status"))
        self.assertEqual(ids("/stopped"), set())
        self.agora("orphans", "confirm")
        eventually(lambda: ids("/stopped"))
        self.restart("master1")
        self.cluster.leader()
        self.assertNotIn("orphans confirm", self.agora("status"))

    def test_the_data_of_a_late_agent_displaces_empty_volumes(self):
        self.start_cluster()
        self.start_services()
        self.agora("backup", self.backup)
        self.join()
        self.agora("deactivate", "S0")
        self.apply(resident("db", 1), resident("peer", 1, numbered=True))
        self.restore(late="agent2")
        self.agora("orphans", "confirm")
        self.apply(resident("db", 1, mem=40),
                   resident("peer", 1, numbered=True))
        self.cluster.start("agent2")
        for name in ("/db", "/peer"):
            def is_on_its_data():
                return [one["slaveId"][-2:]
                        for one in self.tasks(name)] == ["S1"]
            eventually(is_on_its_data)
            self.agora("app", "restart", name, "--wait")
            self.assertTrue(is_on_its_data())
        eventually(lambda: self.starts() == [1, 1, 2, 2])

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
            self.await_balancer("/tenants/team")

    def test_a_later_launch_corrects_a_policy_after_a_failover(self):
        self.start_cluster()
        self.cluster.start_services("--root")
        self.agora("backup", self.backup)
        self.agora("tenant", "create", "team")
        self.agora("policy", "set", "team", "--hosts", "old.example")
        self.apply(app("first"), tenant="team")
        self.join()
        self.agora("policy", "set", "team", "--hosts", "new.example")
        self.apply(app("second", constraints=[["joined", "IS", "late"]]),
                   tenant="team")
        for node in ("services", *self.cluster.agents):
            self.cluster.kill(node)
        self.restore_master()
        self.cluster.start("agent1")
        eventually(lambda: "old.example" in self.agora("policy", "list"))
        self.restart("master1")
        self.cluster.leader()
        self.cluster.start("agent2")
        eventually(lambda: "new.example" in self.agora("policy", "list"))

    def write_backup(self, file):
        self.start_cluster()
        self.start_services("--root")
        self.agora("backup", self.backup)
        self.apply(app("db", **RESIDENT))
        self.agora("tenant", "create", "team")
        self.apply(app("web"), tenant="team")
        # Without the root, the recovered tenant gets no scheduler.
        self.cluster.kill("services")
        self.restore_master()
        self.await_orphans("db", "web")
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
            if self.backup.stem >= "orphans-4":
                self.cluster.start_services("--root")
                eventually(lambda: "team" in self.agora("tenant", "list"))
                self.await_orphans("db", "web")
            else:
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
