# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A harness that lets a broken rule pass would prove nothing."""
import unittest

from verdict import (FAILED, KILLED, MISROUTED, SHORT, SLOW, Allowance,
                     Incident, Record)


def record_of(*incidents):
    record = Record()
    record.faults = [(100, "a cut"), (200, "a drain")]
    record.allowances = [Allowance((FAILED,), 100, 105, "web")]
    record.incidents = [Incident(*one, "why") for one in incidents]
    return record


class Verdict(unittest.TestCase):
    def test_an_allowance_covers_only_its_period_kind_and_service(self):
        self.assertEqual(record_of((105, FAILED, "web")).violations(), [])
        for incident in ((99, FAILED, "web"), (106, FAILED, "web"),
                         (101, MISROUTED, "web"), (101, FAILED, "pod")):
            self.assertEqual(len(record_of(incident).violations()), 1, incident)

    def test_times_count_from_the_fault_before_and_the_worst_is_shown(self):
        record = record_of((104, FAILED, "web"), (180, SHORT, "web"),
                           (202, SLOW, "pod"), (203, KILLED, "pod"),
                           (210, SHORT, "pod"))
        self.assertEqual(record.figures(), [0, 1, 1, 4, 1, 80])
