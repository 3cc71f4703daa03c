# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Tenants' images: bearer tokens of registries, and what group 0 gives."""

import json
import pathlib

from cluster import eventually
from images import write_layout
from node import leave_the_host
from real_images import directory
from registries import MockRegistry
from two_tenants import TwoTenantsTest

SHARED = pathlib.Path("/run/shared")


class TenantImagesTest(TwoTenantsTest):
    shape = {
        **TwoTenantsTest.shape,
        "agent_flags": [f"--allowed-host-paths={SHARED}"],
    }

    @classmethod
    def setUpClass(cls):
        leave_the_host()
        SHARED.mkdir()
        SHARED.chmod(0o775)
        super().setUpClass()
        cls.image = write_layout(
            cls.cluster.directory / "image",
            [directory("app", mode=0o775)],
            User="1001",
        )

    def app(self, name, registry, script="true"):
        return {
            "id": f"/{name}",
            "mem": 32,
            "backoffSeconds": 300,
            "cmd": f'echo "<$({script})>"; exec sleep 600',
            "container": {
                "docker": {"image": f"{registry.address}/team/{name}"}
            },
        }

    def output(self, tenant, app):
        self.deploy(tenant, app)
        logs = "app", "logs", app["id"]
        eventually(lambda: ">" in self.as_tenant(tenant, *logs))
        return self.as_tenant(tenant, *logs)

    def test_each_tenant_has_its_own_shared_volumes(self):
        registry = self.enterContext(MockRegistry(self.image))
        volume = "{kind: volume, id: /data, size: 10}"
        for tenant in self.tenants:
            self.as_tenant(tenant, "apply", "-", stdin=volume)
            script = f"touch /rw/{tenant} /ro/refused; ls /ro"
            app = self.app("shares", registry, script)
            app["minReadySeconds"] = 0
            app["container"]["volumes"] = [
                {"shared": "/data", "containerPath": "/rw"},
                {"shared": "/data", "containerPath": "/ro", "mode": "RO"},
            ]
            self.assertIn(f"<{tenant}>", self.output(tenant, app))

    def test_login_is_exchanged_for_a_bearer_token(self):
        registry = self.enterContext(MockRegistry(self.image, "me:sesame"))

        def with_login(name, **login):
            secret = json.dumps({"auths": {registry.address: login}})
            self.as_tenant("alpha", "secret", "set", name, stdin=secret)
            app = self.app(name, registry, "echo pulled")
            app["container"]["docker"]["pullConfig"] = {"secret": "pull"}
            return {**app, "secrets": {"pull": {"source": name}}}

        for app in (
            with_login("password", username="me", password="sesame"),
            with_login("refresh", identitytoken="sesame"),
        ):
            self.assertIn("<pulled>", self.output("alpha", app))
        for tenant, app in (
            ("alpha", with_login("wrong", username="me", password="barley")),
            ("bravo", self.app("password", registry)),
        ):
            self.deploy(tenant, app, wait=False)
            failure = self.await_failure(tenant, app["id"])
            self.assertIn("the registry refuses access", failure)
            self.assertNotIn("barley", failure)

    def test_the_login_of_another_host_does_not_confirm_a_cached_tag(self):
        registry = self.enterContext(MockRegistry(self.image))
        login = {"username": "me", "password": "sesame"}
        secret = json.dumps({"auths": {"index." + registry.address: login}})
        self.as_tenant("alpha", "secret", "set", "index", stdin=secret)
        app = self.app("open", registry, "echo pulled")
        app["secrets"] = {"pull": {"source": "index"}}
        app["container"]["docker"].update(pullConfig={"secret": "pull"},
                                          forcePullImage=True)
        self.assertIn("<pulled>", self.output("alpha", app))
        registry.login = "me:sesame"
        self.deploy("alpha", {**app, "id": "/closed"}, wait=False)
        self.assertIn("the registry refuses access",
                      self.await_failure("alpha", "/closed"))
        self.assertTrue(registry.heads)

    def test_group_0_is_not_the_group_root_of_the_host(self):
        registry = self.enterContext(MockRegistry(self.image))
        script = "touch /app/a /shared/a; echo $(id -G) /app/* /shared/*"
        volume = {
            "containerPath": "/shared",
            "hostPath": str(SHARED),
            "mode": "RW",
        }

        def output(name, *policy):
            self.agora("policy", "set", "bravo", *policy)
            app = self.app(name, registry, script)
            app["container"]["volumes"] = [volume]
            return self.output("bravo", app)

        self.assertIn(
            "<65534 /app/* /shared/*>",
            output("plain", "--users", "nobody", "--host-paths", SHARED),
        )
        [agent] = json.loads(self.agora("agents", "--output", "json"))["agents"]
        if reason := agent["isolation"].get("missing", {}).get("userns"):
            self.skipTest(reason)
        self.assertIn(
            "<0 1001 /app/a /shared/*>", output("mapped", "--user-namespace")
        )

    def test_data_in_a_volume_of_the_image_keeps_its_mapped_owners(self):
        [agent] = json.loads(self.agora("agents", "--output", "json"))["agents"]
        if reason := agent["isolation"].get("missing", {}).get("userns"):
            self.skipTest(reason)
        self.agora("policy", "set", "bravo", "--user-namespace")
        self.addCleanup(self.agora, "policy", "remove", "bravo")
        image = write_layout(self.cluster.directory / "db", Volumes={"/db": {}})
        script = ("[ -s /db/a ] || { echo 1 >/db/a; chown 7:8 /db/a; exit; }; "
                  "stat -c $V:%u:%g /db/a")
        app = self.app("db", self.enterContext(MockRegistry(image)), script)
        app.update(minReadySeconds=0, instances=1)
        # In the overlay, in that of the successor, and in its first volume.
        for number, (over, seen) in enumerate(
                ((0.5, "<>"), (0.5, "<1:7:8>"), (0, "<2:7:8>"))):
            app["upgradeStrategy"] = {"maximumOverCapacity": over}
            app["env"] = {"V": str(number)}
            self.assertIn(seen, self.output("bravo", app))
            self.as_tenant("bravo", "app", "scale", "/db", "0", "--wait")
