# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""agora.Executor on real clusters. Its faults are in long/."""
import os
import pathlib
import pickle
import socket
import subprocess
import sys
import threading
import unittest
from concurrent import futures
from unittest import mock

import agora
import executor_calls as calls
from agora import _bootstrap, _handshake
from cluster import eventually
from laptop_fixture import write_tree
from python_fixture import PoolTest
from secure import IS_ROOT

SCRIPT = """
import agora, model
class Point:
    x = 20
pool = agora.Executor(cpus=0.1, mem=128)
point, value = pool.submit(model.train, Point()).result()
print(type(point) is Point, value, pool.job, flush=True)
pool.submit(model.spin)
input()
"""
EXITING_SCRIPT = """
import agora, sys
pool = agora.Executor(1, cpus=float(sys.argv[1]), mem=128)
print(pool.job, flush=True)
pool.submit(abs, -7).add_done_callback(
    lambda call: print(call.cancelled() or call.result(), flush=True))
exec(sys.argv[2])
"""
MODEL = """
import agora
def train(point):
    from parts.deep import extra
    return point, point.x + extra.VALUE + len(agora.Error().args)
def spin():
    print("spinning")
    sum(range(10**11))  # It holds the GIL.
"""


class ExecutorTest(PoolTest):
    shape = {"resources": "cpus:4;mem:8192"}

    def test_keeps_its_worker_and_removes_its_job(self):
        with self.pool() as pool:
            self.assertEqual(list(pool.map(pow, range(1000), [2] * 1000)),
                             [n * n for n in range(1000)])
            asked = [pool.submit(os.getenv, "MESOS_SANDBOX") for _ in range(5)]
            self.assertEqual(
                len({one.result() for one in futures.as_completed(asked)}), 1)
            last = pool.submit(dict, fn=1)
        self.assertEqual(last.result(0), {"fn": 1})
        self.assertRaises(agora.NotFound, self.client.job, pool.job)
        self.assertRaises(RuntimeError, pool.submit, abs, 1)

    def test_grows_and_a_slow_call_holds_up_no_other(self):
        gate = self.folder / "gate"

        def step(n):
            if n in (100, 101):
                calls.wait_for(gate) if n == 100 else gate.touch()
            return n
        self.assertEqual(list(self.pool(2).map(step, range(300), timeout=120)),
                         list(range(300)))

    def test_exceptions_and_what_cannot_be_pickled(self):
        pool, lock = self.pool(), threading.Lock()
        error = self.fails(pool.submit(calls.divide, 0), ZeroDivisionError,
                           "by zero")
        self.assertIn("return 1 / by", str(error.__cause__))
        self.fails(pool.submit(sys.exit, 3), SystemExit, "3")
        self.fails(pool.submit(calls.raise_odd), agora.RemoteError, "Odd: 3")
        self.fails(pool.submit(calls.Odd, 1, 2), pickle.UnpicklingError, "two")
        self.fails(pool.submit(threading.Lock), pickle.PicklingError, "result")
        with self.assertRaisesRegex(pickle.PicklingError, "lambda.*lock"):
            pool.submit(lambda: lock)
        with self.assertRaisesRegex(pickle.PicklingError, "argument.*lock"):
            pool.submit(id, lock)
        with mock.patch.dict(sys.modules, absent=type(sys)("absent")):
            self.fails(pool.submit(id, sys.modules["absent"]),
                       ModuleNotFoundError, "'absent' on the worker")

    def test_a_crash_uses_the_retries_of_only_its_call(self):
        pool, log = self.pool(retries=1), self.folder / "log"
        asked = [pool.submit(calls.crash_at, 20, n, log) for n in range(40)]
        self.fails(asked.pop(20), agora.WorkerError,
                   "(?s)crashed.*7.*last output.*goodbye")
        self.assertEqual([one.exception(120) for one in asked], [None] * 39)
        self.assertEqual(sorted(map(int, log.read_text().split())),
                         sorted([20, *range(40)]))
        for run in self.client.runs(pool.job):
            self.assertFalse([*self.client.run_logs(run["id"], grep="awaits")])

    def test_a_lost_call_runs_again_unless_that_is_forbidden(self):
        for once in False, True:
            pool, mark = self.pool(at_most_once=once), self.folder / str(once)
            future = pool.submit(calls.hang_once, mark)
            eventually(mark.exists)
            run = self.active_runs(pool.job)[0]["id"]
            self.assertIn(run, future.explain())
            self.client.kill_run(run)
            if once:
                self.fails(future, agora.WorkerError, "was lost")
            else:
                self.assertEqual(future.result(120), "again")

    def test_a_waiting_call_says_why_and_ends(self):
        pool = self.pool(cpus=99)
        future = pool.submit(abs, 1)
        eventually(lambda: "cpus:99" in future.explain())
        pool.shutdown(cancel_futures=True)
        self.assertEqual(futures.wait([future], 0).done, {future})
        self.fails(self.pool(cpus=99, wait_timeout=0.1).submit(abs, 1),
                   agora.WorkerError, "wait_timeout")

    def test_an_interrupt_ends_running_calls(self):
        with self.assertRaises(KeyboardInterrupt), self.pool() as pool:
            future = pool.submit(calls.wait_for, self.folder / "never")
            eventually(future.running)
            raise KeyboardInterrupt
        self.fails(future, agora.WorkerError, "terminated")

    def test_an_exit_waits_for_calls_and_callbacks_unless_interrupted(self):
        for cpus, end, result in (("0.1", "pass", "7"),
                                  ("99", "raise KeyboardInterrupt", "True")):
            job, *printed = subprocess.run(
                [sys.executable, "-Bc", EXITING_SCRIPT, cpus, end], text=True,
                capture_output=True, timeout=120).stdout.split()
            self.assertEqual(printed, [result])
            self.assertRaises(agora.NotFound, self.client.job, job)

    def test_shutdown_waits_for_a_callback(self):
        gate, saved = self.folder / "gate", []

        def save(_):
            pool._keeper.join(1)
            saved.append(pool._keeper.is_alive())
        with self.pool() as pool:
            pool.submit(calls.wait_for, gate).add_done_callback(save)
            pool.shutdown(wait=False)
            gate.touch()
        self.assertEqual(saved, [True])

    def test_a_forked_child_answers_no_call(self):
        def fork(status):
            if child := os.fork():
                return os.WEXITSTATUS(os.waitpid(child, 0)[1])
            return sys.exit(status) if status else "child"
        pool = self.pool(env=None, python=pathlib.Path(sys.executable))
        self.assertEqual([*pool.map(fork, range(4), timeout=120)], [0, 1, 2, 3])

    def test_an_idle_pool_shrinks_and_outlives_its_job(self):
        pool = self.pool(idle_timeout=0.1)
        pool.submit(abs, 1).result(120)
        eventually(lambda: not self.active_runs(pool.job))
        self.client.remove_job(pool.job, force=True)
        self.assertEqual(pool.submit(abs, -2).result(120), 2)

    def test_each_call_has_its_own_globals_unless_they_are_reused(self):
        table, nested = dict.fromkeys(range(5000)), [[] for _ in range(5000)]

        def change(n):
            del table[n]
            nested[0].append(n)
            return len(table), len(nested[0])
        for reuse, last in (False, (4999, 1)), (True, (4997, 3)):
            results = self.pool(reuse_function=reuse).map(change, range(3))
            self.assertEqual([*results][-1], last)

    def test_a_warning_names_the_argument_that_spares_slow_copies(self):
        pool, nested = self.pool(), [[] for _ in range(10**6)]
        with self.assertLogs("agora") as logged:
            eventually(lambda: [*pool.map(lambda n: nested[n], range(5))]
                       and logged.output)
        self.assertIn("reuse_function=True", logged.output[0])

    def test_a_worker_has_a_module_as_it_was_when_the_pool_began(self):
        module = self.folder / "unused.py"
        module.write_text("VALUE = 'old'")
        with mock.patch.object(sys, "path", [str(self.folder), *sys.path]):
            pool = self.pool()
            module.write_text("VALUE = 'new'")
            future = pool.submit(lambda: __import__("unused").VALUE)
            self.assertEqual(future.result(120), "old")

    def test_the_agents_copy_serves_if_it_is_equal_or_compiled(self):
        ours, theirs = self.folder / "ours", self.folder / "theirs"
        files = {f"{name}/__init__.py": "" for name in ("equal", "old", "fast")}
        write_tree(theirs, files)
        write_tree(ours, {**files, "old/new.ini": "", "fast/part.so": ""})
        with mock.patch.object(sys, "path", [*sys.path, str(ours)]):
            pool = self.pool(env={"PYTHONPATH": str(theirs)})
        self.assertEqual([*pool.map(
            lambda name: str(theirs) in __import__(name).__file__,
            ["equal", "old", "fast"])], [True, False, True])

    def test_the_scheduler_names_the_keys_that_workers_take(self):
        keys = dict.fromkeys("""acceptedResourceRoles bandwidth constraints
            container cpus description disk dockerDefaults env fetch files gpus
            highPriority image labels mem network networks portDefinitions
            preemptible priority resourceLimits role secrets
            taskKillGracePeriodSeconds user""".split())
        _handshake.check_worker_keys(self.client, keys)
        with self.assertRaisesRegex(TypeError, "no 'gang'.* cpus,"):
            _handshake.check_worker_keys(self.client, {"gang": 2})

    def test_an_image_gets_the_bridge_unless_the_keys_choose(self):
        """long/image_test.py runs such workers."""
        for keys, wanted in (
                ({"image": "python"}, True),
                ({"container": {"docker": {"image": "python"}}}, True),
                ({"image": "python", "network": "host"}, False),
                ({"image": "python", "portDefinitions": [{}]}, False),
                ({"image": None, "container": None}, False)):
            stored = self.client.job(self.pool(**keys).job)["definition"]
            self.assertEqual("bridge" in str(stored.get("networks")), wanted,
                             keys)

    def test_bad_settings_name_their_cause(self):
        for key, value, kind in (
                ("max_workers", 0, ValueError), ("retries", "2", ValueError),
                ("idle_timeout", -1, ValueError), ("cmd", "x", TypeError),
                ("requirements", "numpy", ValueError),
                ("requirements", 3, TypeError), ("mem", "much", agora.Refused)):
            self.assertRaisesRegex(kind, key, agora.Executor, **{key: value})
        self.fails(self.pool(python="pithon").submit(abs, 1),
                   agora.WorkerError, "no Python.*pithon")
        with mock.patch("agora._handshake.python_version", lambda: "other-3"):
            self.fails(self.pool().submit(abs, 1), agora.WorkerError,
                       "Python is cpython-3.*client's is other-3")

    def test_the_client_refuses_a_worker_without_the_proof(self):
        with mock.patch("agora._handshake.digest", lambda _: "wrong"):
            self.fails(self.pool().submit(abs, 1), agora.WorkerError,
                       "another program listens")

    def test_a_script_brings_its_modules_and_its_workers_end_with_it(self):
        (self.folder / "parts/deep").mkdir(parents=True)
        for name, text in (("main", SCRIPT), ("model", MODEL),
                           ("parts/deep/extra", "VALUE = 22")):
            (self.folder / f"{name}.py").write_text(text)
        script = self.enterContext(subprocess.Popen(
            [sys.executable, "-B", self.folder / "main.py"], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.addCleanup(script.kill)
        *answer, job = script.stdout.readline().split()
        self.assertEqual(answer, ["True", "42"])
        run = self.active_runs(job)[-1]["id"]
        eventually(lambda: list(self.client.run_logs(run, grep="spinning")))
        script.kill()
        eventually(lambda: not self.active_runs(job))


class TenantTest(PoolTest):
    shape = {"tenant": "alpha",
             "resources": "cpus:4;mem:4096"}

    def test_takes_and_returns_a_large_value(self):
        data = os.urandom(10_000_000)
        future = self.pool().submit(lambda given: given[::-1], data)
        self.assertTrue(future.result(120) == data[::-1])

    def test_the_sandbox_has_none_of_the_modules(self):
        pool = self.pool()
        pool.submit(calls.divide, 1).result(120)
        sandbox = pool.submit(os.getenv, "MESOS_SANDBOX").result(120)
        names = {one.name for one in pathlib.Path(sandbox).rglob("*")}
        self.assertIn("stdout", names)
        self.assertNotIn("executor_calls.py", names)
        copy = pool.submit(lambda: calls.__file__).result(120)
        self.assertEqual(os.path.exists(copy), not IS_ROOT)


class AdmissionTest(unittest.TestCase):
    def test_a_worker_admits_only_the_holder_of_the_secret(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        for secret in b"w" * 32, b"short", b"r" * 32:
            peer = self.enterContext(
                socket.create_connection(server.getsockname()))
            peer.sendall(secret)
            peer.shutdown(socket.SHUT_WR)
        with _bootstrap.admit(server, _bootstrap.digest(secret)) as admitted:
            self.assertEqual(admitted.getpeername(), peer.getsockname())
