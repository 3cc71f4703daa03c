# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Where tools/test-workloads has put what the workloads run."""
import os
import pathlib
import signal

from cluster import BIN

SOURCES = pathlib.Path(__file__).resolve().parent
INSTALLED = SOURCES.parents[1] / "build" / "workloads"
LIBMESOS = BIN.parent / "lib" / "libmesos.so"
# The system's JVM, as in the examples. A task's PATH begins with /usr/local,
# whose `java` may be too new: Hadoop's client, and so Spark 3, fails on 24.
JAVA_HOME = "/usr"
JAVA = f"{JAVA_HOME}/bin/java"
# These JVMs end before the optimizing compiler would pay off.
SHORT_LIVED_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]


def kill_processes(task):
    """Sends SIGKILL to the processes of a task, by its `id`."""
    mark = f"\0AGORA_TASK_ID={task['id']}\0".encode()
    killed = 0
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if mark in b"\0" + (process / "environ").read_bytes():
                os.kill(int(process.name), signal.SIGKILL)
                killed += 1
        except OSError:
            continue
    assert killed, f"{task['id']} has no process"
