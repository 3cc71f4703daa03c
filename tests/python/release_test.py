# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The package names its release, and reports a cluster that refuses it."""
from http.client import HTTPConnection
from unittest import mock

import agora
from agora import _endpoint, _worker
from agora._release import VERSION
from python_fixture import PoolTest

RELEASE = int(VERSION.split(".")[1])


def posing_as(release):
    return mock.patch.object(_endpoint, "VERSION", f"0.{release}.0")


class ReleaseTest(PoolTest):
    shape = {"secure": False}

    def clients(self):
        """One dials the agents, and the other has the master relay."""
        return [agora.Client(ports["master1"])
                for ports in (self.cluster.address, self.cluster.http)]

    def test_every_request_names_the_release(self):
        with mock.patch.object(HTTPConnection, "_output", autospec=True,
                               side_effect=HTTPConnection._output) as output:
            for client in self.clients():
                with self.pool(client=client) as pool:
                    self.assertEqual(pool.submit(abs, -1).result(100), 1)
        lines = [call.args[1] for call in output.call_args_list]
        self.assertEqual(
            lines.count(f"User-Agent: agora-python/{VERSION}".encode()),
            sum(line.endswith(b" HTTP/1.1") for line in lines))

    def test_a_worker_has_the_clients_release(self):
        def version():
            from agora._release import VERSION
            return VERSION

        self.assertEqual(self.pool().submit(version).result(100), VERSION)

    def test_adjacent_releases_are_served(self):
        for release in RELEASE - 1, RELEASE + 1:
            with posing_as(release):
                self.assertEqual(agora.Client().apps(), [])

    def test_other_releases_are_refused_without_a_retry(self):
        for release in RELEASE - 2, RELEASE + 2:
            for client in self.client, *self.clients():
                with posing_as(release), \
                        self.assertRaises(agora.Refused) as raised:
                    client.apps()
                refusal = raised.exception
                self.assertEqual((refusal.status, refusal.fine_code),
                                 (409, "unsupported_release"))
                self.assertIn(f"0.{release}", str(refusal))
                self.assertIn(f"0.{RELEASE}", str(refusal))

    def test_an_agents_refusal_starts_no_further_worker(self):
        refusal = agora.Refused("upgrade it", 409, "", "unsupported_release")
        with mock.patch.object(_worker, "find_port",
                               side_effect=refusal) as find_port:
            self.fails(self.pool().submit(abs, 1), agora.WorkerError,
                       "upgrade it")
        find_port.assert_called_once()
