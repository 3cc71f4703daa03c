# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Judges one database of years_test.py by the rows that its client reads.

An acknowledged row must be served, or come back by a command that Agora has
printed. It is excused only if it was deleted on purpose, or if its disk was
destroyed and the last backup was taken without it. What Agora says can add an
obligation, as a successful backup does, but never removes one.
"""
import collections
import re
import time

from years_database import polls

# Rows that are not served, the commands for them, and their machine.
Promise = collections.namedtuple("Promise", "rows commands host")


class LostRows(AssertionError):
    pass


def advice_in(text):
    """The commands that a message names to bring data back, in their order."""
    found = re.findall(r"`agora ((?:volume|app) restore [^`]+)`"
                       r"(?:, after `agora ([^`]+)`)?", text)
    # Of several deletions, the latest `--deleted-at` is the one to undo.
    return [words.split() for words in max(found, default=())[::-1] if words]


class Judge:
    def __init__(self, database, rows=()):
        self.database = database
        self.due = set(rows)  # To be served now.
        self.saved = set(rows)  # Due at the last acknowledged backup.
        self.saved_at = ""
        self.promises = []

    def require(self, rows, served, why):
        if missing := rows - served:
            self.explain()
            raise LostRows(
                f"{self.database.id} has lost rows {sorted(missing)}: {why}")

    def explain(self):
        self.database.terminal.attempt("explain", "app", self.database.id)
        return self.database.terminal.said

    def served(self):
        """Waits for an answer. An app that stays down serves no rows."""
        for _ in polls():
            if (rows := self.database.read()) is not None:
                return rows
        self.database.terminal.story.tell("the app does not answer", 2)
        return set()

    def write(self, row):
        if self.database.insert([row]):
            self.due.add(row)
            self.database.terminal.story.tell(
                f"{self.database.id} acknowledges row {row}", 2)

    def note_backup(self):
        self.saved = set(self.due)
        self.saved_at = time.strftime("%FT%TZ", time.gmtime())

    def audit(self, said=""):
        """Rows may be missing only if `said` names a command for them."""
        host, served = self.database.host, self.served()
        if (commands := advice_in(said)) and self.due - served:
            self.promises.append(Promise(self.due - served, commands, host))
            self.due &= served
        self.require(self.due, served, "Agora has named no command for them")

    def audit_restore(self, rows):
        """After a command that has claimed to restore the rows."""
        self.audit(self.database.terminal.said)
        self.require(rows, self.served(), "a successful restore lacks them")
        self.due |= rows

    def follow(self, commands, rows):
        """Runs the commands, which must bring the rows back."""
        terminal = self.database.terminal
        self.require(rows, rows if commands else set(),
                     "Agora has named no command for them")
        for words in commands:
            is_done = terminal.attempt(*words)
        # A refusal may name a better command, or backups to choose from.
        if not is_done and (better := re.search(
                rf"`agora (volume restore {self.database.id}( --from \S+)?)`",
                terminal.said)):
            is_done = terminal.attempt(*better[1].split())
        if not is_done and "--backup" in terminal.said:
            for backup in re.findall(r"(\w{8}) of \d", terminal.said)[::-1]:
                if terminal.attempt("volume", "restore", self.database.id,
                                    "--backup", backup) \
                        and rows <= self.served():
                    break
        served = self.served()
        self.require(rows, served,
                     f"`agora {' '.join(words)}` has not brought them back")
        return served

    def redeem(self):
        """Tries each promise. The user then enters the newer rows again."""
        while self.promises:
            self.audit()
            rows, commands, _ = self.promises.pop(0)
            served = self.follow(commands, rows)
            assert self.database.insert(self.due - served)
            self.due |= rows

    def lose_disk(self, host):
        self.promises = [one for one in self.promises if one.host != host]
        if self.database.host == host:
            self.due = set(self.saved)

    def await_advice(self):
        """After a loss. Returns None if the app answers instead."""
        database = self.database
        for _ in polls():
            if database.read() is not None:
                return None
            if advice_in(database.terminal.server.run(
                    "agora", "explain", "app", database.id)[1]):
                break
        return advice_in(self.explain())
