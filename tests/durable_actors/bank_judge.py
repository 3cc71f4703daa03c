# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Callers of the probe actors, who judge a service by its answers alone."""
import collections
import random
import threading
import time

import agora

KEYS = "abcdef"
OPENING_BALANCE = 100


def release(program, mark, path):
    """Another release of the probe program: see probe_program.cpp."""
    path.write_bytes(program.read_bytes() + mark.encode())
    path.chmod(0o755)
    return path


class Callers:
    """Threads that move money, increment counters and read them.

    `service` is an agora.actors.Service whose timeout outlasts every fault.
    """
    def __init__(self, service, threads=4):
        self.service = service
        self.problems = []
        self.answers = 0
        self.longest_call = 0
        self._lock = threading.Lock()
        self._stop = threading.Event()
        self._balances = dict.fromkeys(KEYS, OPENING_BALANCE)
        self._begun = collections.Counter()
        self._seen = collections.Counter()
        self._returned = set()
        for key in KEYS:
            service.call(f"account/{key}", "Deposit",
                         {"amount": OPENING_BALANCE})
        self._threads = [
            threading.Thread(target=self._run, args=[seed], daemon=True)
            for seed in range(threads)]
        for thread in self._threads:
            thread.start()

    def _run(self, seed):
        chance = random.Random(seed)
        while not self._stop.wait(0.01):
            began = time.monotonic()
            try:
                if chance.random() < 0.4:
                    self._transfer(*chance.choices(KEYS, k=2),
                                   chance.randint(1, 60))
                else:
                    self._count(chance.choice(KEYS), chance.random() < 0.5)
            except agora.Error as error:
                self.problems.append(f"a call has failed: {error!r}")
            with self._lock:
                self.answers += 1
                self.longest_call = max(self.longest_call,
                                        time.monotonic() - began)

    def _transfer(self, source, target, amount):
        try:
            self.service.call(f"account/{source}", "Transfer",
                              {"to": target, "amount": amount})
        except agora.Refused as refusal:
            if refusal.code == "conflict":
                return
            raise
        with self._lock:
            self._balances[source] -= amount
            self._balances[target] += amount

    def _count(self, key, increments):
        """For a counter, these checks are all of linearizability."""
        with self._lock:
            least = self._seen[key] + increments
            self._begun[key] += increments
        value = self.service.call(
            f"counter/{key}", "Increment" if increments else "Read")["value"]
        with self._lock:
            if not least <= value <= self._begun[key]:
                self.problems.append(
                    f"counter/{key} gave {value}, after {least}")
            if increments and (key, value) in self._returned:
                self.problems.append(f"two increments of {key} gave {value}")
            if increments:
                self._returned.add((key, value))
            self._seen[key] = max(self._seen[key], value)

    def await_answers(self, count=40):
        goal = self.answers + count
        _await(lambda: self.answers >= goal, "the callers get no answers")

    def stop(self):
        self._stop.set()
        for thread in self._threads:
            thread.join()

    def check(self):
        """Stops them, and asserts that the actors have what was answered."""
        self.stop()
        assert not self.problems, self.problems[:5]
        _await(lambda: balances_of(self.service) == self._balances,
               "the accounts do not match the answered transfers")
        for key in KEYS:
            value = self.service.call(f"counter/{key}", "Read")["value"]
            assert value == self._begun[key], f"counter/{key} has {value}"


def balances_of(service):
    return {
        key: service.call(f"account/{key}", "GetBalance")["balance"]
        for key in KEYS}


def check_sum(service):
    """Of a restored bank. Its last transfers may still be on their way, so a
    right sum must also last."""
    sums = collections.deque(maxlen=20)

    def is_steady():
        sums.append(sum(balances_of(service).values()))
        return sums.count(len(KEYS) * OPENING_BALANCE) == sums.maxlen
    _await(is_steady, "the bank's sum has changed")


def _await(condition, problem):
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline, problem
        time.sleep(0.05)
