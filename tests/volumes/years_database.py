# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The apps of years_test.py, their clients, and the user's terminal."""
import collections
import dataclasses
import json
import random
import re
import time

# Shell commands that run in an instance, whose volume is at $DATA.
Engine = collections.namedtuple("Engine", "server client dump load mebibytes")
TABLE = "create table if not exists rows (id int primary key, pad text);"


class Terminal:
    """Runs `agora` against one cluster. `said` is the last output."""

    def __init__(self, server, story):
        self.server = server
        self.story = story
        self.said = ""

    def attempt(self, *words, text=""):
        """Returns whether the command has succeeded."""
        code, self.said = self.server.run("agora", *words, text=text)
        self.story.tell(f"{self.server.address}$ agora {' '.join(words)} {text}"
                        f"\n{self.said}" + (f"exit {code}" if code else ""), 4)
        return code == 0

    def run(self, *words, text=""):
        """Attempts a command that Agora has no reason to refuse."""
        is_done = self.attempt(*words, text=text)
        if not is_done:
            self.story.refusals.append(f"{' '.join(words)}: {self.said}")
        return is_done


def polls(seconds=60):
    """Paces a loop whose every round starts processes."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        yield
        time.sleep(0.2)


@dataclasses.dataclass(eq=False)
class Database:
    """An app as its user has last defined it."""

    terminal: Terminal
    engine: Engine
    id: str
    shared: str  # The id of its shared volume; empty for a resident app.
    dumps: bool
    size: int
    path: str = "data"
    added: tuple = ()
    release: int = 0
    needs: str = "."  # A file in the volume without which the app crashes.
    host: str = ""  # The address of the machine that has last answered.

    def definition(self):
        engine = self.engine
        app = {"id": self.id, "cpus": 0.5, "mem": 256, "minReadySeconds": 0,
               "cmd": f"test -e $DATA/{self.needs} || exit; {engine.server}",
               "env": {"DATA": self.path, "RELEASE": str(self.release)},
               "portDefinitions": [{"port": 0}], "maxLaunchDelaySeconds": 1,
               "healthChecks": [{
                   "protocol": "COMMAND", "intervalSeconds": 1,
                   "delaySeconds": 0, "command": {
                       "value": f"test -e $DATA/{self.needs} && "
                                f"echo 'select 1' | {engine.client}"}}],
               # With one backup, any that is wrongly removed costs rows.
               "backup": {"to": "offsite", "keep": 1}}
        app["backup"].update(
            {"command": f"{engine.dump} | gzip",
             "restore": f"gunzip | {engine.load}", "dumpSuffices": True}
            if self.dumps else {"files": "stopped"})
        if self.shared:
            app["container"] = {"volumes": [
                {"shared": self.shared + name,
                 "containerPath": name or self.path}
                for name in (*self.added, "")]}
        else:
            app["volumes"] = {**dict.fromkeys(self.added, 1),
                              self.path: self.size}
        return app

    def deploy(self, **changes):
        """Returns whether Agora has accepted the changes."""
        new = dataclasses.replace(self, **changes)
        app = new.definition()
        volumes = [{"kind": "volume", "id": new.shared + name,
                    "size": 1 if name else new.size}
                   for name in ("", *new.added) if new.shared]
        is_done = self.terminal.run(
            *(["apply"] if volumes else ["app", "deploy"]), "-", "--force",
            "--wait", "--wait-timeout=60s",
            text=json.dumps([*volumes, app] if volumes else app))
        if is_done:
            vars(self).update(changes)
        return is_done

    def shell(self, command, text=""):
        """Returns the output, or None after a failure."""
        code, output = self.terminal.server.run(
            "agora", "exec", "-i", self.id, "--", "sh", "-c", command,
            text=text)
        return None if code else output

    def query(self, text):
        return self.shell(self.engine.client, TABLE + text)

    def read(self):
        """The rows that are served intact, or None without an answer."""
        # A notice on standard error could arrive in the middle of a row.
        output = self.shell(
            f"ip -4 address show eth0 && {self.engine.client} 2>/dev/null",
            TABLE + "select id, pad from rows;")
        if output is None:
            return None
        self.host = re.search(r"inet ([\d.]+)", output)[1]
        pairs = (line.split("|") for line in output.split() if "|" in line)
        return {int(row) for row, pad in pairs if pad == pad_of(int(row))}

    def insert(self, rows):
        """Returns whether the database has acknowledged the rows."""
        return self.query("".join(
            f"insert into rows values ({row}, '{pad_of(row)}');"
            for row in rows)) is not None


def pad_of(row):
    return random.Random(row).randbytes(4096).hex()
