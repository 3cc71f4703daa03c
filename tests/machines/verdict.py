# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Judges what happened in a case. It has no clock and does no I/O."""
import collections
import dataclasses

FAILED = "failed request"
SLOW = "slow request"
MISROUTED = "answer of another service"
KILLED = "instance killed"
SHORT = "too few instances"

COLUMNS = ("requests", "failed", "slow", "last of them (s)", "instances killed",
           "capacity back (s)")

Incident = collections.namedtuple("Incident", "time kind service detail")


@dataclasses.dataclass
class Allowance:
    """A period in which these kinds of incident break no rule."""
    kinds: tuple
    start: float
    end: float
    service: str = ""

    def covers(self, incident):
        return (incident.kind in self.kinds
                and self.start <= incident.time <= self.end
                and self.service in ("", incident.service))


class Record:
    """`faults` has the time at which each fault began, and its name."""

    def __init__(self):
        self.requests = 0
        self.faults = []
        self.incidents = []
        self.allowances = []

    def _since_fault(self, incident):
        start, name = max((one for one in self.faults
                           if one[0] <= incident.time),
                          default=(incident.time, "the start"))
        return incident.time - start, name

    def figures(self):
        """One for each of COLUMNS. Of several faults, the worst time counts."""
        def latest(*kinds):
            return round(max((self._since_fault(one)[0] for one
                              in self.incidents if one.kind in kinds),
                             default=0), 1)
        count = collections.Counter(one.kind for one in self.incidents)
        return [self.requests, count[FAILED] + count[MISROUTED], count[SLOW],
                latest(FAILED, MISROUTED, SLOW), count[KILLED], latest(SHORT)]

    def violations(self):
        """One line for each fault and kind of incident that is not allowed."""
        groups = collections.defaultdict(list)
        for one in sorted(self.incidents):
            if not any(allowed.covers(one) for allowed in self.allowances):
                seconds, fault = self._since_fault(one)
                groups[fault, one.kind].append((seconds, one))
        lines = []
        for (fault, kind), group in groups.items():
            (start, first), (end, _) = group[0], group[-1]
            lines.append(f"{kind}, seen {len(group)} times from {start:.1f} to "
                         f"{end:.1f} s after {fault}; first: {first.service}, "
                         f"{first.detail}")
        return lines
