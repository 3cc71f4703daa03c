# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Plays ordinary years of a site, in which no acknowledged row may be lost.

A seed fixes the events of years_events.py, but not their timing. years_judge.py
has the rule. AGORA_SEEDS="7 8" plays other seeds, and AGORA_STORY=1 prints the
story as it happens. long/years_long_test.py has more years, with PostgreSQL.
"""
import os
import random
import textwrap
import time

from site_fixture import SiteTest
from years_database import Engine
from years_events import EVENTS, Years

CLIENT = "sqlite3 -init /dev/null -bail -cmd '.timeout 9000' $DATA/rows.db"
SQLITE = Engine(server="trap exit TERM; sleep 86400 & wait", client=CLIENT,
                dump=f"{CLIENT} .dump", load=CLIENT, mebibytes=2)


class Story:
    def __init__(self):
        self.lines = []
        self.refusals = []

    def tell(self, text, indent=0):
        self.lines.append(textwrap.indent(
            f"{time.strftime('%T')} {text.rstrip()}", " " * indent))
        if os.environ.get("AGORA_STORY"):
            print(self.lines[-1], flush=True)


class YearsCase(SiteTest):
    """A subclass has an `engine` and `draw_events`, and a test per seed."""

    def __init_subclass__(cls, seeds):
        super().__init_subclass__()
        for seed in os.environ.get("AGORA_SEEDS", "").split() or seeds:
            setattr(cls, f"test_seed_{seed}",
                    lambda self, seed=int(seed): self.check(seed))

    def check(self, seed):
        story = Story()
        try:
            self.play(seed, story)
            # A cluster that refuses everything loses nothing either.
            self.assertFalse(story.refusals, "refused, though no row is lost")
        except Exception as failure:
            failure.add_note("\n".join(
                [*story.lines, f"AGORA_SEEDS={seed} has failed: {failure}"]))
            raise

    def play(self, seed, story):
        draws = random.Random(seed)
        years = Years(self, story, draws)
        years.add_database(self.engine, is_shared=False, dumps=seed % 2 == 0)
        years.add_database(self.engine, is_shared=True, dumps=seed % 2 == 1)
        for event in self.draw_events(seed):
            years.work()
            judge, = draws.choices(years.judges, weights=(2, 1))
            story.tell(f"{event.__name__} {judge.database.id}")
            event(years, judge.database, judge)
            if draws.random() < 0.2:
                judge.redeem()
        story.tell("the end: each promise and each last backup is tried")
        for judge in years.judges:
            judge.redeem()
            judge.audit()
        for judge in {one.database.host: one for one in years.judges}.values():
            years.lose_disk(judge.database, judge)
        years.work()


class SqliteTest(YearsCase, seeds=(0, 1, 2)):
    engine = SQLITE

    def draw_events(self, seed):
        """Three seeds in a row share one deck, so they play every event."""
        return random.Random(seed // 3).sample(EVENTS, len(EVENTS))[seed % 3::3]
