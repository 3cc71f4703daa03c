# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures the web UI while agora-load holds 10,000 agents and 100,000 tasks.

AGORA_BIN_DIR=$PWD/build/release/bin NODE_PATH=$PWD/build/web-ui/node_modules \\
  PYTHONPATH=tests/support:tests/security:tests/services \\
  python3 tests/web_ui/bench.py
"""

import os
import signal
import subprocess

from browser_test import run_scenario
from cluster import BIN, Cluster, eventually

AGENTS, TASKS = 10000, 100000

with Cluster(agents=0) as cluster, subprocess.Popen(
    [BIN / "agora-load", "hold", "--master", cluster.master_list, "--agents",
     str(AGENTS), "--tasks", str(TASKS)], start_new_session=True,
) as load:
    try:
        eventually(
            lambda: cluster.get("/agora/status")["tasks_active"] >= TASKS, 600)
        # It would end the tasks. Its children keep the agents attached.
        load.send_signal(signal.SIGSTOP)
        run_scenario(cluster, "bench")
        print({name: value for name, value
               in cluster.get("/agora/status").items() if name != "masters"})
    finally:
        os.killpg(load.pid, signal.SIGKILL)
