# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What happens to the databases of years_test.py, and what their user does."""
import dataclasses
import itertools
import json
import re
import shutil

from years_database import Database, Terminal, polls
from years_judge import Judge, advice_in

EVENTS = []
WAIT = "--wait", "--wait-timeout=60s"
LIMIT = "--wait-timeout=120s"


def event(method):
    EVENTS.append(method)
    return method


def restore_all(terminal):
    """Agora asks about a suspect backup, and a destroyed copy's volumes."""
    words = "volume", "restore", "--all", LIMIT
    if terminal.attempt(*words):
        return True
    said = terminal.said
    for app, good in re.findall(r"(/\w+) of role .* smaller than (\w{8}) of",
                                said):
        terminal.run("volume", "restore", app, "--backup", good, LIMIT)
    for name in re.findall(r"(?m)^agora: (\w+) of role .* no app backs", said):
        terminal.run("volume", "forget", name)
    return terminal.run(*words)


class Years:
    """A site. An event gets a database that serves its rows, and its judge."""

    def __init__(self, site, story, random):
        self.site = site
        self.random = random
        self.numbers = itertools.count(1)
        self.terminal = Terminal(site.found_site(), story)
        self.run, self.attempt = self.terminal.run, self.terminal.attempt
        self.machines = {self.terminal.server.address: self.terminal.server}
        self.judges = []

    def name(self, stem):
        return f"{stem}{next(self.numbers)}"

    def add_database(self, engine, is_shared, dumps):
        db = Database(self.terminal, engine, self.name("/db"),
                      self.name("/files") if is_shared else "", dumps,
                      engine.mebibytes)
        assert db.deploy()
        self.judges.append(Judge(db))
        self.work()
        self.back_up(db, self.judges[-1])

    def work(self):
        for judge in self.judges:
            judge.audit()
            judge.write(next(self.numbers))

    def agent_at(self, host):
        (found,) = (one["info"]["id"]["value"] for one in
                    self.terminal.server.read("agents")["agents"]
                    if one["info"]["hostname"] == host)
        return found

    def mistype(self, db, right, wrong):
        """Deploys with a mistake, which Agora may refuse."""
        text = json.dumps(db.definition())
        assert right in text
        self.attempt("app", "deploy", "-", "--wait", "--wait-timeout=3s",
                     text=wrong.join(text.rsplit(right, 1)))

    def attempt_backup(self, db, judge):
        if is_done := self.attempt("volume", "backup", db.id, LIMIT):
            judge.note_backup()
        return is_done

    def restore_last(self, db, judge, *words):
        """Among several lineages, Agora may ask which backup is meant."""
        words = "volume", "restore", db.id, *words, LIMIT
        if self.attempt(*words):
            return True
        choice = "--at", judge.saved_at
        if named := re.search(r"smaller than (\w{8}) of|(\w{8}) of [^,]* is "
                              "the last of the app's own", self.terminal.said):
            choice = "--backup", named[1] or named[2]
        if self.attempt(*words, *choice):
            return True
        if named := re.search(r"(\w{8}) of [^,]* is of earlier data",
                              self.terminal.said):
            choice = "--backup", named[1]
            if self.attempt(*words, *choice):
                return True
        if path := re.search(r"only (\w+); give the app's volumes those paths",
                             self.terminal.said):
            db.deploy(path=path[1])
        return self.run(*words, *choice)

    def recover(self, judge, said=""):
        if (commands := advice_in(said) or judge.await_advice()) is not None:
            judge.follow(commands, judge.due)
        else:
            # Nobody looks after an app that answers, and backups go on.
            self.attempt_backup(judge.database, judge)
            judge.audit()

    def destroy_disk(self, host):
        """Stops the machine, and returns the judges of its databases."""
        self.terminal.story.tell(f"the disk of {host} is destroyed", 2)
        self.machines[host].stop()
        root = self.machines[host].root
        for path in root.glob("var/lib/agora/agent/volumes/*"):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        for judge in self.judges:
            judge.lose_disk(host)
        return [one for one in self.judges if one.database.host == host]

    def save_site(self):
        """Returns the flags that choose this backup, or None."""
        if self.run("--output=json", "backup", "--to=offsite"):
            return "--backup", json.loads(self.terminal.said)["newest_id"]

    def spoil(self, copy):
        """A copy's backups must not displace or pass for the original's."""
        assert copy.query("update rows set id = id + 1000000;") is not None
        copy.terminal.run("volume", "backup", copy.id, LIMIT)

    @event
    def release(self, db, judge):
        db.deploy(release=db.release + 1)

    @event
    def change_path(self, db, judge):
        db.deploy(path=self.name("data"))

    @event
    def add_volume(self, db, judge):
        db.deploy(added=(*db.added, self.name(self.random.choice("az"))))

    @event
    def fill_and_grow(self, db, judge):
        db.shell(f"head -c {db.size}M /dev/zero >$DATA/ballast")
        self.release(db, judge)
        self.work()
        db.deploy(size=db.size + db.engine.mebibytes)

    @event
    def rename(self, db, judge):
        # The printed commands have the old name.
        judge.redeem()
        old, db.id = db.id, self.name("/db")
        files = self.site.shared / self.name("site")
        self.run("export", "--out", str(files))
        for file in files.rglob("*.yaml"):
            file.write_text(re.sub(rf"{old}\b", db.id, file.read_text()))
        self.run("apply", str(files), "--prune", *WAIT)
        judge.audit(self.terminal.said)
        judge.redeem()

    @event
    def scale(self, db, judge):
        for count in "01" if db.shared else self.random.choice(["201", "21"]):
            words = "app", "scale", db.id, count, *WAIT
            if self.attempt(*words):
                continue
            # The second instance has no rows, but may have lost its volume.
            if count == "2" and "agora volume forget" in judge.explain():
                self.run("volume", "forget", db.id)
            self.run(*words)

    @event
    def delete_row(self, db, judge):
        row = max(judge.due)
        assert db.query(f"delete from rows where id = {row};") is not None
        judge.due.remove(row)

    @event
    def back_up(self, db, judge):
        # The user knows why the data has shrunk.
        if self.attempt_backup(db, judge) or self.run(
                "volume", "backup", db.id, "--accept", LIMIT):
            judge.note_backup()

    @event
    def fail_backup(self, db, judge):
        self.mistype(db, *((" | gzip", " | sedd 1d | gzip") if db.dumps
                           else ("offsite", "ofsite")))
        self.attempt_backup(db, judge)
        db.deploy()

    @event
    def drop_table(self, db, judge):
        """Unnoticed until after the next backup. Only a dump shrinks by it."""
        (judge,) = (one for one in self.judges if one.database.dumps)
        db = judge.database
        self.back_up(db, judge)
        assert db.query("drop table rows;") is not None
        self.attempt("volume", "backup", db.id, LIMIT)
        judge.follow([["volume", "restore", db.id]], judge.due)

    @event
    def restore(self, db, judge):
        if is_done := self.restore_last(db, judge):
            judge.audit_restore(judge.saved)
        return is_done

    @event
    def restore_and_undo(self, db, judge):
        rows, promises = set(judge.due), list(judge.promises)
        if not self.restore(db, judge):
            return
        self.work()
        if self.run("volume", "restore", db.id, "--undo", LIMIT):
            judge.promises = promises
            judge.audit_restore(rows)

    @event
    def fail_restore(self, db, judge):
        if db.dumps:
            self.mistype(db, "gunzip |", "gunzip | sed s/TABLE/TABEL/ |")
        else:
            schema = self.name("schema")
            db.shell(f"touch $DATA/{schema}")
            db.deploy(needs=schema)
        self.attempt("volume", "restore", db.id, LIMIT)
        said = self.terminal.said
        db.deploy(needs=".")
        judge.audit(said)

    @event
    def copy(self, db, judge):
        copy = dataclasses.replace(db, id=self.name("/copy"),
                                   shared=db.shared and self.name("/files"))
        copy.deploy()
        if self.restore_last(copy, judge, "--from", db.id):
            Judge(copy, judge.saved).audit()
            self.spoil(copy)
        self.run("app", "destroy", copy.id, *WAIT)

    @event
    def mistype_volume(self, db, judge):
        mistakes = [(f'"{db.path}"', '"dta"'), ('"volumes"', '"volums"'),
                    (f'"{db.shared}"', '"/flies"') if db.shared
                    else (f": {db.size}}}", ": 1}")]
        self.mistype(db, *self.random.choice(mistakes))
        db.deploy()

    @event
    def mistype_command(self, db, judge):
        self.attempt("volume", "forget", db.id)
        self.attempt("volume", "restore", "--all")
        self.attempt("volume", "restore", db.id, "--backup=00000000")

    @event
    def destroy_by_mistake(self, db, judge):
        self.run("app", "destroy", db.id, *WAIT)
        if db.shared or self.random.random() < 0.5:
            db.deploy()
        if not db.shared:
            # `destroy` names the command without its operand.
            judge.follow(advice_in(self.terminal.said.replace(
                "app restore`", f"app restore {db.id}`")), judge.due)

    @event
    def drain(self, db, judge):
        if len(self.machines) == 1:
            new = self.site.join(self.terminal.server)
            self.machines[new.address] = new
        agent = self.agent_at(db.host)
        self.run("drain", agent, "--move-volumes", "--wait", LIMIT)
        self.attempt("reactivate", agent)

    @event
    def lose_disk(self, db, judge):
        machine, server = self.machines[db.host], self.terminal.server
        affected = self.destroy_disk(db.host)
        if machine is server:
            machine.start("init")
        else:
            machine.start("join", server.worker_token)
        # A launch can fail some seconds before the leader knows of the loss.
        for _ in polls():
            if all(one.get("awaits_data") or "data_id" not in one
                   for one in server.read("volumes")["volumes"]
                   if one["hostname"] == db.host):
                break
        for one in affected:
            self.recover(one)

    @event
    def lose_machine(self, db, judge):
        if db.host == self.terminal.server.address:
            self.drain(db, judge)
            self.work()
        assert db.host != self.terminal.server.address
        agent = self.agent_at(db.host)
        affected = self.destroy_disk(db.host)
        del self.machines[db.host]
        self.run("gone", agent, "--force")
        # For a shared volume, `gone` leaves the app's name to its reader.
        lines = self.terminal.said.splitlines()
        for one in affected:
            lost = one.database
            said = "".join(line for line in lines
                           if lost.shared and f"{lost.shared} " in line)
            self.recover(one, said.replace("APP`", f"{lost.id}`"))

    @event
    def rehearse(self, db, judge):
        if not (backup := self.save_site()):
            return
        spare = Terminal(self.site.restore_site(self.terminal.server, *backup),
                         self.terminal.story)
        restore_all(spare)
        for one in self.judges:
            copy = dataclasses.replace(one.database, terminal=spare)
            Judge(copy, one.saved).audit()
            self.spoil(copy)
        spare.server.stop()

    @event
    def lose_site(self, db, judge):
        if not (backup := self.save_site()):
            return
        # The cluster's backup does not know this one.
        self.back_up(db, judge)
        for host in self.machines:
            self.destroy_disk(host)
        server = self.site.restore_site(self.terminal.server, *backup)
        self.terminal.server, self.machines = server, {server.address: server}
        if not restore_all(self.terminal):
            for one in self.judges:
                self.recover(one)
