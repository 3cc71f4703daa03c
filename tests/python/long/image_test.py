# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Workers with an image have a network of their own."""
import os
import socket
import sys
import tempfile
import unittest

import distributed

import agora
import images
from python_fixture import PoolTest

# The image has only busybox, so its tasks mount the tests' Python.
PYTHON_PATHS = sorted(filter(os.path.exists, {
    "/usr", "/lib", "/lib64", sys.base_prefix, sys.prefix}))


# A user namespace's root does not own the root directory.
@unittest.skipUnless(os.stat("/").st_uid == os.geteuid(), "images need root")
class ImageTest(PoolTest):
    shape = {"agents": 2, "resources": "cpus:1;mem:4096;disk:8192",
             "agent_flags": ["--allowed-host-paths",
                             ",".join([tempfile.gettempdir(), *PYTHON_PATHS])]}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.agora("network", "enable", "--range", "10.99.0.0/16")
        cls.keys = {
            "image": images.write_layout(cls.cluster.directory / "image"),
            "python": sys.executable, "container": {"volumes": [
                {"containerPath": path, "hostPath": path, "mode": "RO"}
                for path in PYTHON_PATHS]}}

    def reaches_loopback(self, workers):
        """Whether a call of a pool or of Dask reaches a port of this test."""
        def connects(address):
            with socket.socket() as peer:
                return peer.connect_ex(address) == 0

        with socket.create_server(("127.0.0.1", 0)) as server:
            return workers.submit(connects, server.getsockname()).result(120)

    def test_a_pool_reaches_loopback_only_on_request(self):
        self.assertFalse(self.reaches_loopback(self.pool(**self.keys)))
        self.assertTrue(
            self.reaches_loopback(self.pool(**self.keys, network="host")))

    def test_dask_exchanges_data_between_agents_without_loopback(self):
        with agora.dask.Cluster(2, cpus=0.6, **self.keys) as cluster, \
                distributed.Client(cluster) as dask:
            dask.wait_for_workers(2, 120)
            self.assertFalse(self.reaches_loopback(dask))
            here = dask.scatter("data", workers=["0"])
            there = dask.submit(str.upper, here, workers=["1"])
            self.assertEqual(there.result(60), "DATA")

    def test_dask_reaches_loopback_on_request(self):
        with agora.dask.Cluster(cpus=0.1, network="host", **self.keys) as \
                cluster, distributed.Client(cluster) as dask:
            self.assertTrue(self.reaches_loopback(dask))
