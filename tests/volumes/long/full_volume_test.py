# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A volume that fills up is notified, and so is its growth."""
from cluster import eventually
from receivers import Webhook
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
