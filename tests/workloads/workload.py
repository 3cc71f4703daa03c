# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Where tools/test-workloads has put what the workloads run."""
import pathlib

from cluster import BIN

SOURCES = pathlib.Path(__file__).resolve().parent
INSTALLED = SOURCES.parents[1] / "build" / "workloads"
LIBMESOS = BIN.parent / "lib" / "libmesos.so"
# These JVMs end before the optimizing compiler would pay off.
SHORT_LIVED_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
