# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""1,000 launches under kills of agent and shims: `tools/test-long churn`."""

import concurrent.futures
import contextlib
import os
import pathlib
import random
import signal
import subprocess
import time

from cluster import eventually
from node import ContainerTest


def namespaces():
    found = set()
    for path in pathlib.Path("/proc").glob("[0-9]*/ns/*"):
        with contextlib.suppress(OSError):
            found.add(os.readlink(path))
    return found


class ChurnTest(ContainerTest):
    def launch(self, flags):
        tool = self.spawn(
            "run",
            *flags,
            "--",
            "sh",
            "-c",
            "(setsid sleep 600 &); sleep 0.1",
            stdin=None,
            stdout=None,
            stderr=subprocess.DEVNULL,
        )
        return tool.wait(timeout=300)

    def kill_a_shim(self, dice):
        with contextlib.suppress(OSError, IndexError):
            record = dice.choice(list(self.work_dir.glob("run/*.state")))
            shim = int(record.read_text().split()[3])
            if record.stem in pathlib.Path(f"/proc/{shim}/cmdline").read_text():
                os.kill(shim, signal.SIGKILL)
                return 1
        return 0

    def test_nothing_is_left(self):
        seed = int(os.environ.get("SEED", time.time()))
        dice = random.Random(seed)
        before = namespaces()
        kinds = [
            (),
            ("--mem", "64"),
            ("--image", self.image, "--network", "host"),
            ("--image", self.image, "--network", "bridge"),
        ]
        shims = agents = 0
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            runs = [
                pool.submit(self.launch, dice.choice(kinds))
                for _ in range(1000)
            ]
            while concurrent.futures.wait(
                runs, dice.uniform(0.1, 0.5)
            ).not_done:
                shims += self.kill_a_shim(dice)
                if dice.random() < 0.1:
                    self.cluster.kill("agent1")
                    shims += self.kill_a_shim(dice)
                    self.cluster.start("agent1")
                    agents += 1
        finished = [run.result() for run in runs].count(0)
        print(
            f"seed {seed}: {finished} tasks finished; {shims} shims and "
            f"{agents} agents were killed"
        )
        self.assertGreaterEqual(finished, 1000 - 2 * shims)
        self.assertNothingIsLeft()
        # Zombies keep theirs until init has reaped them.
        eventually(lambda: namespaces() <= before)
