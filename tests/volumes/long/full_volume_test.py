# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A volume that fills up is notified, and so is its growth."""
from cluster import eventually
from receivers import Webhook
from two_tenants import TwoTenantsTest
from volume_fixture import VolumeTest


class FullVolumeTest(VolumeTest):
    def test_a_channel_hears_of_it_until_it_has_grown(self):
        self.start(agents=1)
        hook = self.enterContext(Webhook())
        self.addCleanup(hook.shutdown)
        self.agora("notify", "add", "ops", "--webhook", hook.url, "--on=doctor")
        fills = "head -c 9M /dev/zero >data/rows; exec sleep 600"
        self.deploy("/db", cmd=fills, volumes={"data": 10})
        eventually(lambda: "holds 9 of 10 MiB" in str(hook.bodies), 200)
        hook.bodies.clear()
        self.deploy("/db", cmd=fills, volumes={"data": 20})
        eventually(lambda: "[volume-size]" in str(hook.bodies), 200)
        self.assertIn("resolved", str(hook.bodies))


class TenantTest(TwoTenantsTest):
    def test_only_its_own_tenant_hears_of_it(self):
        hooks = {}
        for tenant in "alpha", "bravo":
            hook = hooks[tenant] = self.enterContext(Webhook())
            self.addCleanup(hook.shutdown)
            self.agora("policy", "set", tenant, "--notify-hosts=127.0.0.1")
            self.as_tenant(tenant, "notify", "add", "ops", "--webhook",
                           hook.url, "--on=doctor")
            self.deploy(tenant, {
                "id": f"/of-{tenant}", "mem": 32, "volumes": {"data": 10},
                "cmd": "head -c 9M /dev/zero >data/rows; exec sleep 600"})
        for tenant, hook in hooks.items():
            eventually(lambda: f"of-{tenant}" in str(hook.bodies), 200)
        for hook in hooks.values():
            self.assertEqual(len(hook.told()), 1)
