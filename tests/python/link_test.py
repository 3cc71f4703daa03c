# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The link between a client and a worker, and what else needs no cluster."""
import contextlib
import os
import pathlib
import random
import socket
import sys
import tempfile
import threading
import unittest
from concurrent import futures
from unittest import mock

from agora import _functions, _link, _requirements, _sources, _supervisor
from agora._bootstrap import read_exactly
from laptop_fixture import write_tree


class LinkTest(unittest.TestCase):
    def test_no_byte_is_lost_or_repeated_wherever_connections_break(self):
        seed = random.randrange(1 << 32)
        chance = random.Random(seed)
        threads = self.enterContext(futures.ThreadPoolExecutor(10))
        (left, _), (right, _) = pairs = [
            [*map(self.enterContext, socket.socketpair())] for _ in range(2)]
        links = [_link.Link(inner) for _, inner in pairs]
        self.addCleanup(lambda: [link.end() for link in links])
        data = {user: chance.randbytes(12 << 20) for user in (left, right)}
        for user in data:
            threads.submit(user.sendall, data[user])
        got = [threads.submit(read_exactly, user, 12 << 20) for user in data]

        def copy(source, target, count):
            with contextlib.suppress(OSError):
                while count and (part := source.recv(count)):
                    count -= len(part)
                    target.sendall(part)

        breaks, done = 0, threads.submit(futures.wait, got)
        while not done.done():
            with contextlib.ExitStack() as stack:
                a, b, c, d = map(stack.enter_context, (
                    *socket.socketpair(), *socket.socketpair()))
                busy = [
                    threads.submit(links[0].carry, a),
                    threads.submit(links[1].carry, d),
                    threads.submit(copy, b, c, chance.randrange(1, 1 << 20)),
                    threads.submit(copy, c, b, chance.randrange(1, 1 << 20))]
                futures.wait([done, *busy], 60, futures.FIRST_COMPLETED)
                for end in b, c:
                    end.shutdown(socket.SHUT_RDWR)
                futures.wait(busy)
            breaks += 1
            self.assertLess(breaks, 1000, f"seed {seed}")
        self.assertGreater(breaks, 10)
        self.assertTrue([one.result() for one in got]
                        == [data[right], data[left]], f"seed {seed}")

    def test_a_worker_waits_long_only_for_a_client_that_fell_silent(self):
        for silence, seconds in (-1, 1000 + 120), (3600, 15):
            inner, user = map(self.enterContext, socket.socketpair())
            peer, client = socket.socketpair()
            client.close()
            with mock.patch.object(_link, "SILENCE_SECONDS", silence), \
                    mock.patch("queue.Queue.get",
                               side_effect=_supervisor.queue.Empty) as get:
                _supervisor.carry(_link.Link(inner), peer,
                                  threading.Event().wait, 1000)
            get.assert_called_once_with(timeout=seconds)


class FunctionsTest(unittest.TestCase):
    def test_a_shared_container_is_scanned_once(self):
        shared = {key: [] for key in range(_functions.TABLE_ITEMS)}
        rows = [[shared] for _ in range(5)]
        with mock.patch.object(_functions, "is_table",
                               wraps=_functions.is_table) as scan:
            pickled = _functions.dump_function(lambda: rows)
        self.assertEqual(
            sum(one.args[0] is shared for one in scan.call_args_list), 1)
        self.assertEqual(_functions.load_function(pickled)()(), rows)


class FilesTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(
            self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(
            mock.patch.object(sys, "path", [str(self.folder), *sys.path]))

    def test_only_the_visible_files_of_a_package_travel(self):
        write_tree(self.folder, dict.fromkeys([
            "shop/__init__.py", "shop/a.ini", "shop/.env", "shop/.git/config",
            "shop/__pycache__/a.pyc", "shop/venv/pyvenv.cfg", "notes.txt"], ""))
        sources = _sources.Sources()
        self.assertEqual({*sources.send("shop")},
                         {"shop/", "shop/__init__.py", "shop/a.ini"})
        self.assertNotIn("shop/", sources.first_files)
        for name in "notes", "notes.txt", "shop..git", "../shop", "json":
            self.assertEqual(sources.send(name), {}, name)

    def test_a_large_package_keeps_its_code_and_its_smallest_files(self):
        write_tree(self.folder, {"shop/__init__.py": "#" * 60,
                                 "shop/a": "a" * 30, "shop/b": "b" * 20,
                                 "shop/deep/er/part.py": ""})
        with mock.patch.object(_sources, "PACKAGE_BYTES_LIMIT", 100), \
                self.assertLogs("agora") as logged:
            sources = _sources.Sources()
            for _ in range(2):
                self.assertIn("shop/b", sources.send("shop"))
        self.assertEqual(len(logged.output), 1)
        self.assertIn("without shop/a;", logged.output[0])
        with mock.patch.object(_sources, "PACKAGE_FILES_LIMIT", 2), \
                self.assertLogs("agora"):
            sources = _sources.Sources()
            self.assertIn("shop/__init__.py", sources.send("shop"))
            self.assertIn("shop/deep/er/part.py", sources.send("shop.deep.er"))

    def test_requirements_bring_their_includes_and_dasks_versions(self):
        main = self.folder / "main.txt"
        main.write_text("--requirement=a b/c.txt # c\r\n-r https://x/y.txt",
                        "utf-8-sig")
        write_tree(self.folder, {"a b/c.txt": "Dask[array]==1\n-cd.txt",
                                 "a b/d.txt": "", "loop.txt": "-r loop.txt"})
        self.assertEqual(
            _requirements.read_requirements(main, {"dask": "2", "more": "2"}),
            {"0.txt": b"--requirement 1.txt\n-r https://x/y.txt\nmore==2",
             "1.txt": b"Dask[array]==1\n-c 2.txt", "2.txt": b""})
        with self.assertRaisesRegex(ValueError, "include each other"):
            _requirements.read_requirements(self.folder / "loop.txt", {})
        main.write_text("dask", "utf-16")
        with self.assertRaisesRegex(ValueError, "UTF-8.*main.txt"):
            _requirements.read_requirements(main, {})

    def test_a_constraint_chooses_dasks_version_but_does_not_omit_it(self):
        write_tree(self.folder, {"main.txt": "-c pins.txt",
                                 "pins.txt": "dask==1\n-r more.txt",
                                 "more.txt": "distributed==1"})
        files = _requirements.read_requirements(
            self.folder / "main.txt", {"dask": "2", "distributed": "2"})
        self.assertEqual(files["0.txt"], b"-c 1.txt\ndask\ndistributed")

    def test_a_missing_requirements_file_is_named(self):
        for given, text in (("absent.txt", "not exist in the current [^;]*$"),
                            ("numpy>=2", r"list: \['numpy>=2'\]")):
            with self.assertRaisesRegex(ValueError, text):
                _requirements.read_requirements(given, {})

    def test_a_worker_removes_only_the_modules_of_killed_ones(self):
        for name in "live", "killed", "new", "own":
            (self.folder / f"worker-{name}").mkdir()
        _supervisor.remove_abandoned(f"{self.folder}/worker-live")
        for name in "live", "killed":
            os.utime(self.folder / f"worker-{name}", (0, 0))
        _supervisor.remove_abandoned(f"{self.folder}/worker-own")
        self.assertEqual(sorted(os.listdir(self.folder)),
                         ["worker-live", "worker-new", "worker-own"])
