# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Each rule for scheduled runs rejects a history that breaks it."""
import unittest

from job_verdict import Execution, Job, Run, problems

JOB = Job("/a", "", [100], duration=2, epsilon=10, at_most_once=False)
RUN = Run(100, "SUCCEEDED", is_late=False, attempts=1)
RETRIED = RUN._replace(attempts=2)
ON_TIME, LATE = Execution(100, 115, 117), Execution(100, 116, 118)


class JobVerdict(unittest.TestCase):
    def test_valid_histories_pass(self):
        for history in (([RUN], [ON_TIME], []),
                        ([RUN._replace(is_late=True)], [LATE], [99]),
                        ([RETRIED], [ON_TIME, LATE], [101])):
            self.assertEqual(list(problems(JOB, *history)), [])

    def test_each_broken_rule_is_named(self):
        once = JOB._replace(at_most_once=True)
        for text, *history in (
                ("0 records", JOB, [], [ON_TIME], []),
                ("2 records", JOB, [RUN, RUN], [ON_TIME], []),
                ("not planned", JOB, [RUN], [Execution(7, 7, 9)], []),
                ("not ended", JOB, [RUN._replace(state="RUNNING")], [], [99]),
                ("without a", JOB, [RUN], [Execution(100, 100, None)], [99]),
                ("record lacks", JOB, [RUN], [ON_TIME, LATE], [99]),
                ("early", JOB, [RUN], [Execution(100, 99, 101)], [99]),
                ("2 times", JOB, [RETRIED], [ON_TIME, LATE], [50]),
                ("2 times", once, [RETRIED], [ON_TIME, LATE], [99]),
                ("missed", JOB, [RETRIED], [LATE], [50]),
                ("does not say", JOB, [RUN], [LATE], [99])):
            self.assertIn(text, "\n".join(problems(*history)))
