# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
import unittest

from growth import Sample, leaks, long_lives, restarted


def samples(descriptors, pid=lambda minute: 1):
    return [Sample(minute, "master 1", pid(minute), 50, descriptors(minute), 9,
                   20, 5, 100) for minute in range(120)]


class GrowthTest(unittest.TestCase):
    def test_reports_a_slow_leak(self):
        self.assertEqual(leaks(samples(lambda minute: 30 + minute // 5)),
                         ["master 1 grows in descriptors: 43, 48"])

    def test_reports_a_leak_that_begins_late(self):
        self.assertTrue(leaks(samples(lambda minute: max(30, minute - 40))))

    def test_a_takeover_does_not_hide_a_leak(self):
        self.assertTrue(leaks(samples(
            lambda minute: (33 if minute > 76 else 20) + minute // 5)))

    def test_accepts_one_step_of_threads_but_not_two(self):
        def grown_at(*minutes):
            return leaks([
                one._replace(threads=43 + sum(3 for at in minutes
                                              if one.minute > at))
                for one in samples(lambda minute: 30)])
        self.assertEqual(grown_at(76), [])
        self.assertEqual(grown_at(76, 82),
                         ["master 1 grows in threads: 43, 49"])

    def test_accepts_what_is_bounded(self):
        for name, descriptors in {
                "warm-up": lambda minute: 10 * min(minute, 30),
                "sawtooth": lambda minute: 10 * (minute % 20),
                "takeover": lambda minute: 33 if minute > 76 else 20,
                "spike": lambda minute: 900 if minute > 110 else 30,
                "one step and noise": lambda minute: (
                    (90 if minute > 60 else 30) + minute // 50)}.items():
            with self.subTest(name):
                self.assertEqual(leaks(samples(descriptors)), [])

    def test_does_not_join_the_lives_of_a_daemon_that_restarts(self):
        self.assertEqual(
            long_lives(samples(int, pid=lambda minute: minute // 40)), {})

    def test_a_forked_child_is_no_restart(self):
        life = samples(int)
        child = life[-1]._replace(pid=2, threads=1)
        self.assertEqual(restarted([*life, child]), set())

    def test_sees_a_single_restart(self):
        self.assertEqual(restarted(samples(int)), set())
        self.assertEqual(restarted(samples(int, pid=lambda at: at > 100)),
                         {"master 1"})
