# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""How long a growth takes, and what it survives."""
import statistics
import time

from change_fixture import ChangeTest, app
from cluster import eventually


class LongGrowthTest(ChangeTest):
    def test_a_growth_restarts_nothing_and_survives_a_failover(self):
        self.start(masters=3)
        self.change(app({"data": 100}))
        task = self.await_task("/db")["id"]
        seconds = []
        for size in range(200, 2200, 100):
            begun = time.monotonic()
            self.change(app({"data": size}))
            seconds.append(time.monotonic() - begun)
            self.assertEqual(self.sizes(), [size])
        print(f"\n`app deploy --wait` of {len(seconds)} growths: median "
              f"{statistics.median(seconds):.3f} s, most {max(seconds):.3f} s")
        self.cluster.kill(self.cluster.leader())
        self.change(app({"data": 3000}))
        self.assertEqual(self.sizes(), [3000])
        self.assertEqual(self.await_task("/db")["id"], task)

    def test_a_backup_of_the_cluster_may_be_older_than_a_growth(self):
        self.start(agents=1)
        self.change(app({"data": 10}))
        self.write("data", "1")
        backup = self.cluster.directory / "backup"
        self.agora("backup", str(backup))
        self.change(app({"data": 20}))
        later = app({"a": 5, "data": 20})
        self.change(later)
        self.write("a", "2")
        self.cluster.kill("services")
        self.cluster.restore(backup)
        self.cluster.start("services")
        eventually(lambda: self.tasks("/db") and len(self.sizes()) == 2)
        self.change(later)
        self.assertEqual(self.sizes(), [20, 5])
        self.agora("app", "restart", "/db", "--wait")
        self.assertEqual(self.rows(), {"data": "1", "a": "2"})

    def test_an_addition_without_room_is_rolled_back(self):
        self.start(agents=1)
        self.change(app({"data": 10}))
        self.write("data", "1")
        self.refused("app", "deploy", self.file(app({"a": 20000, "data": 10})),
                     "--wait", "--rollback-after", "3s")
        self.assertEqual(self.rows(), {"data": "1"})
        self.assertEqual(self.sizes(), [10])
