# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The stored forms of what apps have written to a VOLUME without a volume.

`WRITE_FIXTURE=ARCHIVE ./run stored_image_data_test.Writer.write` writes an
archive.
"""
import os
import signal
import subprocess

from cluster import Cluster, eventually
from image_data_fixture import READ, WRITE, WRITTEN, ImageDataFixture
from restic_fixture import STORED

APPS = "/db", "/rebooted"


class Writer(ImageDataFixture):
    def write(self) -> None:
        self.start_agents("agent1")
        for app in APPS:
            # An app that asks to roll gets no volume.
            self.agora(*self.release(
                id=app, upgradeStrategy={"maximumOverCapacity": 0.5}))
            self.inside(WRITE, app)
        eventually(lambda: "writes to /db" in self.explain("/db"))
        self.agora("app", "scale", "/db", "0", "--wait")
        [container] = self.cluster.get("/containers", "agent1")
        nodes = "master1", "agent1", "services"
        for node in reversed(nodes):
            self.cluster.stop(node)
        os.kill(container["status"]["executor_pid"], signal.SIGKILL)
        subprocess.run(
            ["tar", "-cJSf", os.environ["WRITE_FIXTURE"], "--exclude=LOG*",
             "-C", self.cluster.directory, "master1/data", "agent1/data",
             "agent1/volumes", "agent1/containers", "agent1/images/stacked"],
            check=True)
        # The agent must unmount the task's network.
        for node in nodes:
            self.cluster.start(node)
        self.cluster.await_ready()


class StoredImageDataTest(ImageDataFixture):
    def test_the_first_volumes_get_the_stored_data(self) -> None:
        self.cluster = Cluster(agents=0, secure=False)
        self.agora = self.cluster.agora
        self.cluster.directory.chmod(0o755)
        subprocess.run(["tar", "xf", STORED / "image-data-1.tar.xz", "-C",
                        self.cluster.directory], check=True)
        self.enterContext(self.cluster)
        # Another image, since the archive has no layers of its own.
        self.write_image(Env=["V=2"])
        self.add_agent("agent1")
        eventually(lambda: len(self.retained_rows()) == len(APPS))
        self.services = self.cluster.start_services()
        for app in APPS:
            self.agora(*self.release(id=app, instances=1, upgradeStrategy={}))
            self.assertEqual(self.inside(READ, app), WRITTEN, app)
        self.assertEqual(len(self.volumes("agent1")), len(APPS))
        self.assertEqual(self.retained_rows(), [])
