# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What apps write to a VOLUME of their image, without having named a volume."""
from cluster import eventually
from image_data_fixture import READ, WRITE, WRITTEN, ImageDataFixture


class ImageDataTest(ImageDataFixture):
    def test_one_instance_keeps_its_data_through_every_event(self) -> None:
        self.start_agents("agent1")
        self.agora(*self.release())
        self.add_agent("agent2")
        self.inside(WRITE)
        self.crash()
        self.assertEqual(self.inside(READ), WRITTEN)
        for command in (self.release(env={"V": "2"}),
                        ("app", "rollback", "/db", "--wait"),
                        ("drain", self.agent_id("agent1"), "--move-volumes",
                         "--wait")):
            self.agora(*command)
            self.await_task("/db")
            self.assertEqual(self.inside(READ), WRITTEN, command)
        self.assertEqual(self.node_of("/db"), "agent2")

    def test_the_first_volume_gets_the_data_of_the_running_app(self) -> None:
        self.start_agents("agent1")
        # An app that asks to roll gets no volume.
        self.agora(*self.release(upgradeStrategy={"maximumOverCapacity": 0.5}))
        self.add_agent("agent2")
        self.inside(WRITE)
        self.agora(*self.release(upgradeStrategy={}, env={"V": "2"}))
        self.assertEqual(self.inside(READ + "; echo $V"), WRITTEN + "2\n")
        [volume] = self.volumes("agent1")
        self.assertEqual((volume / "rows").read_text(), "row\n")
        self.assertEqual(self.retained_rows(), [])

    def test_the_data_of_replicas_is_retained_until_it_is_purged(self) -> None:
        self.start_agents("agent1")
        self.agora(*self.release(instances=2))
        for task in self.task_ids():
            self.inside(WRITE, task)
        for _ in range(2):
            self.crash()
            self.assertEqual(
                [self.inside(READ, task) for task in self.task_ids()],
                [WRITTEN] * 2)
            self.assertEqual(self.retained_rows(), [])
        eventually(lambda: "writes to /db" in self.explain("/db"))
        self.assertIn("has written to /db", self.refused(
            *self.release(instances=2, env={"V": "2"})))
        self.agora("app", "destroy", "/db", "--wait")
        self.assertEqual([rows.read_text() for rows in self.retained_rows()],
                         ["row\n"] * 2)
        eventually(lambda: self.agora("volume", "retained").count(
            "image-volumes.db.") == 2)
        self.agora("volume", "purge", "services", "all")
        eventually(lambda: not self.retained_rows())

    def test_a_cache_and_a_single_command_leave_nothing(self) -> None:
        self.start_agents("agent1")
        self.agora("run", "--image", self.image, "--user", "root", "--",
                   "sh", "-c", WRITE)
        self.agora(*self.release(discardVolumes=True))
        self.inside(WRITE)
        self.crash()
        self.assertEqual(self.inside("cat /db/*"), "deleted\nshipped\n")
        self.assertEqual(self.retained_rows() + self.volumes("agent1"), [])
