# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Compares planned times with croniter, and zones with Python's zoneinfo."""
import datetime
import os
import random
import subprocess
import tempfile
import unittest
import zoneinfo

from croniter import croniter

SEED = int(os.environ.get("AGORA_SEED", 1))
YEAR_2027 = 1798761600


def ask(questions, **variables):
    return subprocess.run(
        os.environ["NEXT_TIMES"], env={**os.environ, **variables}, text=True,
        input="".join(" ".join(map(str, one)) + "\n" for one in questions),
        stdout=subprocess.PIPE, check=True).stdout


def next_times(questions):
    answers = ask(questions).splitlines()
    for question, answer in zip(questions, answers, strict=True):
        yield question, [int(word) for word in answer.split()]


def random_cron(dice):
    def field(low, high, *others):
        first, last = sorted(dice.sample(range(low, high + 1), 2))
        return dice.choice(["*", str(first), f"{first},{last}", *others,
                            f"{first}-{last}/{dice.randint(1, 5)}"])

    # croniter differs from Vixie cron on */2 and on full ranges as days.
    return " ".join([field(0, 59, "*/7", "5/20"), field(0, 23, "*/5"),
                     field(1, 28), field(1, 12, "*/3", "feb-Nov"),
                     field(0, 5, "7", "MON-fri", "sat,sun")])


class SecondOpinionsTest(unittest.TestCase):
    def test_croniter_agrees_in_both_dialects(self):
        dice = random.Random(SEED)
        crons = [random_cron(dice) for _ in range(300)]
        questions = [
            (5, YEAR_2027 + dice.randrange(10**8), "UTC", dialect, cron)
            for cron in crons + ["0 0 L * *", "0 0 * * 5#2", "0 0 29 2 *"]
            for dialect in ("vixie", "metronome")]
        for (count, start, _, dialect, cron), ours in next_times(questions):
            theirs = croniter(cron, start, day_or=dialect == "vixie")
            self.assertEqual(ours, [theirs.get_next() for _ in range(count)],
                             (SEED, start, dialect, cron))

    def test_python_agrees_on_every_zone(self):
        # Zone files list changes up to 2037 at most; a rule gives the rest.
        questions = [
            (12, YEAR_2027 + years * 365 * 86400, zone, "vixie", "0 12 15 * *")
            for zone in zoneinfo.available_timezones() - {"localtime"}
            for years in (0, 20)]
        self.assertGreater(len(questions), 600)
        wrong = set()
        for (_, _, zone, *_), ours in next_times(questions):
            clocks = [datetime.datetime.fromtimestamp(
                one, zoneinfo.ZoneInfo(zone)).timetuple()[1:5] for one in ours]
            if clocks != [(month, 15, 12, 0) for month in range(1, 13)]:
                wrong.add(zone)
        self.assertEqual(wrong, set())

    def test_slim_zone_files_are_refused_and_not_misread(self):
        with tempfile.TemporaryDirectory() as slim:
            subprocess.run(["/usr/sbin/zic", "-b", "slim", "-d", slim,
                            "/usr/share/zoneinfo/tzdata.zi"], check=True)
            self.assertIn("zic -b fat", ask(
                [(1, YEAR_2027, "Europe/Lisbon", "vixie", "@daily")],
                TZDIR=slim))
