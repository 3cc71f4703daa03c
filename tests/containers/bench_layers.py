# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Measures pulls from a registry on loopback, against tar. It needs root.

Usage: bench_layers.py DIRECTORY...

The directories become the base layer of an image. AGORA_BIN_DIR names the
programs, and PYTHONPATH must have tests/support.
"""

import io
import pathlib
import resource
import statistics
import subprocess
import sys
import tarfile
import tempfile

from images import entry, write_layout
from layer_cache import Cache
from node import leave_the_host
from registries import MockRegistry


def read_layer(directories):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w") as archive:
        for directory in directories:
            archive.add(directory)
    data.seek(0)
    with tarfile.open(fileobj=data) as archive:
        return [(one, archive.extractfile(one).read() if one.isreg() else b"")
                for one in archive]


def cpu_seconds(action):
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    action()
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return sum(after[:2]) - sum(before[:2])


def kibibytes(directory):
    return int(subprocess.check_output(["du", "-sk", directory]).split()[0])


def measure(work, registry, images, blob):
    cache, sent, read = Cache(work), [], MockRegistry.read

    def counted_read(name):
        sent.append(len(data := read(registry, name)))
        return data

    def pull(number, role="alpha"):
        registry.image, registry.read = images[number], counted_read
        sent.clear()
        name = f"{registry.address}/app:{number}"
        return cpu_seconds(lambda: cache.pull(name, role=role)), sum(sent)

    (work / "tar").mkdir(parents=True)
    row = {"tar -xz, s": cpu_seconds(lambda: subprocess.run(
        ["tar", "-xzf", blob, "-C", work / "tar"], check=True))}
    row["cold pull, s"], row["cold pull, bytes"] = pull(0)
    for number in range(1, len(images)):
        row["one layer, s"], row["one layer, bytes"] = pull(number)
    row["second tenant, s"], _ = pull(0, "bravo")
    row["one tree, KiB"] = kibibytes(work / "tar")
    row["seven images, KiB"] = kibibytes(cache.images)
    return row


def main():
    leave_the_host()
    base = read_layer(sys.argv[1:])
    with tempfile.TemporaryDirectory() as name, MockRegistry(None) as registry:
        files = pathlib.Path(name)
        images = [
            write_layout(files / f"image{number}", base,
                         [entry("release", b"%d" % number)], has_base=False)
            for number in range(7)]
        blob = max(files.glob("image0/blobs/*/*"),
                   key=lambda path: path.stat().st_size)
        rows = [measure(files / f"work{turn}", registry, images, blob)
                for turn in range(3)]
    print(f"{len(base)} files; CPU time; medians of {len(rows)} turns")
    for key in rows[0]:
        print(f"{key:20}{statistics.median(row[key] for row in rows):14.3f}")


if __name__ == "__main__":
    main()
