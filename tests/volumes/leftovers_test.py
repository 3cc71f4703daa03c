# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Servers remove or replace the files that failures have left."""
import os
import pathlib
import subprocess
import time
import unittest

from cluster import Cluster, eventually, request
from restic_fixture import STORED


class LeftoversTest(unittest.TestCase):
    def test_a_damaged_layer_is_copied_again_once_it_is_read(self) -> None:
        cluster = Cluster(masters=2, agents=0, secure=False)
        for name in cluster.masters:
            (cluster.directory / name).mkdir()
            subprocess.run(["tar", "xmf", STORED / "../images/kept-1.tar.xz",
                            "-C", cluster.directory / name], check=True)
        layer, = cluster.directory.glob("master2/images/*/blobs/e212*")
        whole = layer.read_bytes()
        layer.write_bytes(whole[::-1])
        path = f"/agora/image-store/{layer.parts[-3]}/{layer.name}"
        with cluster:
            eventually(
                lambda: request(cluster.http["master2"], path).data == whole)

    def test_the_key_of_an_abandoned_order_is_removed(self) -> None:
        cluster = self.enterContext(Cluster(agents=0, secure=True))
        temporary = cluster.directory / "tmp"
        cluster.environment["TMPDIR"] = str(temporary)

        def make(name: str, age: int) -> pathlib.Path:
            (temporary / name).mkdir(0o700, parents=True)
            (temporary / name / "account.key").touch()
            os.utime(temporary / name, (time.time() - age,) * 2)
            return temporary / name

        abandoned = make("agora-acme-killed", 3600)
        kept = make("agora-acme-active", 0), make("other", 3600)
        cluster.start_services("--root")
        eventually(lambda: not abandoned.exists())
        cluster.stop("services")
        self.assertCountEqual(temporary.iterdir(), kept)
