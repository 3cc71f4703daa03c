# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""agora.dask.Cluster. long/ has faults, scaling and bad workers."""
import os
import socket
import ssl
from unittest import mock

import distributed
import psutil

import agora
from cluster import eventually
from python_fixture import ClusterTest


class DaskTest(ClusterTest):
    shape = {"resources": "cpus:8;mem:8192;disk:8192"}

    def assert_needs_certificate(self, address):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        port = int(address.rpartition(":")[2])
        with context.wrap_socket(
                socket.create_connection(("127.0.0.1", port), 60)) as peer:
            # Dask greets a peer that it admits.
            try:
                self.assertEqual(peer.recv(1), b"")
            except (ssl.SSLError, ConnectionError):
                pass

    def test_workers_compute_for_their_client_only(self):
        with agora.dask.Cluster(2, cpus=2, mem="0.5GiB") as cluster, \
                distributed.Client(cluster) as dask:
            dask.wait_for_workers(2, 120)
            first, second = workers = dask.scheduler_info()["workers"]
            self.assertEqual(workers[first]["nthreads"], 2)
            self.assertEqual(workers[first]["memory_limit"], 1 << 29)
            data = os.urandom(1 << 20)
            here = dask.scatter(data, workers=[first])
            there = dask.submit(lambda one: one[::-1], here, workers=[second])
            self.assertEqual(there.result(60), data[::-1])

            def listeners():
                return sum(one.status == "LISTEN"
                           for one in psutil.Process().net_connections())

            self.assertEqual([listeners(), *dask.run(listeners).values()],
                             [1, 1, 1])
            for address in (cluster.scheduler_address, *workers):
                self.assert_needs_certificate(address)
            self.assertNotIn("PRIVATE KEY", str(self.client.job(cluster.job)))

            # Scattered data cannot be computed again.
            kept = [dask.scatter(one, workers=[one]) for one in workers]
            cluster.scale(1)
            eventually(lambda: 1 == len(list(
                self.client.runs(cluster.job, active=True))))
            self.assertEqual(dask.gather(kept), [first, second])
        self.assertEqual(list(self.client.jobs()), [])

    def test_workers_that_do_not_fit_are_reported(self):
        with mock.patch("agora.dask.WARN_AFTER_SECONDS", 1), \
                self.assertLogs("agora") as logged, \
                agora.dask.Cluster(cpus=99, env=None) as cluster:
            eventually(lambda: f"yet: {cluster.job}" in str(logged.output))

    def test_adapt_takes_the_caps_of_a_local_cluster(self):
        with agora.dask.Cluster(0, cpus=2, mem="1GiB") as cluster:
            for options, bounds in (
                    ({"maximum_cores": 5}, (0, 2)),
                    ({"maximum_memory": "3.5GiB", "maximum": 9}, (0, 3)),
                    ({"maximum_cores": 400, "interval": "1h"}, (0, 200)),
                    ({"minimum_cores": 3, "interval": "1h"}, (2, 64)),
                    ({"minimum_memory": 1 << 30, "interval": "1h"}, (1, 64))):
                adaptive = cluster.adapt(**options)
                self.assertEqual((adaptive.minimum, adaptive.maximum), bounds)
            self.assertRaisesRegex(TypeError, "maximum_cpus", cluster.adapt,
                                   maximum_cpus=1)
            self.assertRaisesRegex(ValueError, "below one", cluster.adapt,
                                   maximum_cores=1)

    def test_bad_arguments_leave_no_job(self):
        for arguments, kind, text in (
                ({"workers": -1}, ValueError, "from 0 to 1000"),
                ({"memory": "1G"}, TypeError, "no 'memory'; use mem"),
                ({"mem": "much"}, agora.Refused, "mem"),
                ({"network": "bridge"}, ValueError, "on the bridge"),
                ({"image": "python"}, agora.Refused, "agora network enable"),
                ({"scheduler_options": {"port": 1}}, TypeError, "port")):
            with self.subTest(arguments), self.assertRaisesRegex(kind, text):
                agora.dask.Cluster(**arguments)
        self.assertEqual(list(self.client.jobs()), [])
