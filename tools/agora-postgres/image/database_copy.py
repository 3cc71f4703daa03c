# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Fills new members with the roles and databases of the old ones.

Loading a database runs its checks, generated columns and other code, with the
rights of the connection. A function can undo SET ROLE. So the owner of that
code logs in and loads it, and the superuser only prepares an empty database.
"""
import contextlib
import re
import subprocess
import sys
import tempfile
import time
from typing import IO, Any

import psycopg2
from psycopg2.extensions import make_dsn

from data_loader import run_script
from local_server import BIN, connected, env

SOURCE_SECONDS = 120
EXISTING_ROLES = r"CREATE ROLE (postgres|replicator|app);"
# The operator waits for the replicas afterwards.
LOADING = "-c synchronous_commit=local -c default_transaction_read_only=off"
# The roles come with the hashes of passwords, and viewers read the log.
UNLOGGED = (" -c log_statement=none -c log_min_duration_statement=-1"
            " -c log_min_error_statement=panic")
# Of a line of `pg_restore --list`: the entry, and its owner if it has one.
ENTRY = re.compile(r"\d+; \d+ \d+ (.*) (\S*)")
# The entries that make the empty database. They run no code of a user.
FRAME = re.compile(r"(DATABASE|SCHEMA|EXTENSION) "
                   r"|(ACL|COMMENT) - (DATABASE|EXTENSION) ")
# Of another owner than the loader's, these can only be about that frame.
REMARK = re.compile(r"(ACL|DEFAULT ACL|COMMENT) ")
GRANTS = re.compile(r"\d+; 0 0 ACL |\d+; \d+ \d+ DEFAULT ACL ")


def ask_source(host: str, query: str) -> list[Any]:
    with contextlib.closing(psycopg2.connect(
            host=host, user="postgres", password=env["SUPERUSER_PASSWORD"],
            dbname="postgres", connect_timeout=5,
            options="-c search_path=pg_catalog")) as link:
        cursor = link.cursor()
        cursor.execute(query)
        return [row[0] for row in cursor]


def is_frozen(host: str) -> bool:
    """It has restarted as a replica, and has replayed all that it has."""
    try:
        return bool(ask_source(
            host, "select pg_is_in_recovery() and pg_last_wal_replay_lsn() >="
            " coalesce(pg_last_wal_receive_lsn(), '0/0')")[0])
    except psycopg2.Error:
        return False


def source_login(host: str) -> dict[str, str]:
    return {"PGHOST": host, "PGUSER": "postgres",
            "PGPASSWORD": env["SUPERUSER_PASSWORD"]}


def target_login(user: str) -> dict[str, str]:
    return {"LC_ALL": "C", "PGHOST": "/tmp", "PGUSER": user,
            "PGOPTIONS": LOADING}


def copy_roles(host: str) -> None:
    def dump(out: IO[bytes]) -> str:
        done = subprocess.run([f"{BIN}/pg_dumpall", "--globals-only"],
                              env=source_login(host), stdout=out)
        return "pg_dumpall has failed" if done.returncode else ""
    run_script(dump, EXISTING_ROLES,
               {**target_login("postgres"), "PGOPTIONS": LOADING + UNLOGGED})


class DatabaseCopy:
    """Reads the definitions of a database, and splits them by who runs them."""

    def __init__(self, host: str, name: str, schema_file: str) -> None:
        self._host, self._name, self._schema_file = host, name, schema_file
        subprocess.run(self._dump("--section=pre-data", "--section=post-data",
                                  f"--file={schema_file}"),
                       env=source_login(host), check=True)
        listed = subprocess.check_output(
            [f"{BIN}/pg_restore", "--list", "--create", schema_file])
        entries = [entry for line in listed.decode(errors="replace").split("\n")
                   if (entry := ENTRY.fullmatch(line))]
        contents = [entry for entry in entries if not FRAME.match(entry[1])]
        self.owner = self._only_owner({
            entry[2]: entry[1] for entry in contents
            if entry[2] and not REMARK.match(entry[1])})
        self._contents = [entry[0] for entry in contents
                          if entry[2] in (self.owner, "")]
        own = set(self._contents)
        self._frame = [entry[0] for entry in entries if entry[0] not in own]
        # The tables of extensions.
        self._filled: list[str] = []

    def _only_owner(self, examples: dict[str, str]) -> str:
        """Whoever loads a part could replace what another then fills."""
        if len(examples) > 1:
            sys.exit(f"ERROR: the objects in the database {self._name} need "
                     "one owner, which then loads them, but " + " and ".join(
                         f"{owner} has {entry}"
                         for owner, entry in examples.items()))
        return next(iter(examples), "postgres")

    def _dump(self, *flags: str) -> list[str]:
        # A replica has no rows of unlogged tables; each failover drops them.
        return [f"{BIN}/pg_dump", "--format=custom", "--compress=0",
                "--no-unlogged-table-data", "--dbname",
                make_dsn(dbname=self._name), *flags]

    def _restore(self, user: str, flags: list[str],
                 archive: IO[bytes] | None = None) -> None:
        database = "postgres" if "--create" in flags else self._name
        subprocess.run([f"{BIN}/pg_restore", "--exit-on-error", "--dbname",
                        make_dsn(dbname=database), *flags],
                       env=target_login(user), stdin=archive, check=True)

    def _define(self, user: str, entries: list[str], *flags: str) -> None:
        with tempfile.NamedTemporaryFile("w") as chosen:
            chosen.writelines(f"{entry.split()[0]}\n" for entry in entries)
            chosen.flush()
            self._restore(user, [f"--use-list={chosen.name}", *flags,
                                 self._schema_file])

    def _fill(self, user: str, *flags: str) -> None:
        with subprocess.Popen(self._dump("--section=data", *flags),
                              env=source_login(self._host),
                              stdout=subprocess.PIPE) as dump:
            self._restore(user, [], dump.stdout)
        if dump.returncode != 0:
            sys.exit(dump.returncode)

    def prepare(self) -> None:
        self._define("postgres", self._frame,
                     *["--create"] * (self._name != "postgres"))
        with connected(self._name) as server:
            self._filled = [table for table, in server.rows(
                "select unnest(extconfig)::regclass from pg_extension")]
        if self._filled:
            self._fill("postgres",
                       *(f"--table={table}" for table in self._filled))

    def load(self) -> None:
        """The grants come last, since the owner may have revoked its own."""
        self._define(self.owner, self._contents, "--section=pre-data", "-x")
        self._fill(self.owner, *(f"--exclude-table-data={table}"
                                 for table in self._filled))
        self._define(self.owner, self._contents, "--section=post-data", "-x")
        self._define(self.owner, [*filter(GRANTS.match, self._contents)])


def copy_all(host: str) -> None:
    # A listing could not tell such an owner from the end of an object's name.
    for role in ask_source(host, "select rolname from pg_roles"):
        if not re.fullmatch(r"\S+", role):
            sys.exit(f"ERROR: rename the role '{role}', which has a space")
    names = ask_source(host, "select datname from pg_database"
                             " where datallowconn and datconnlimit <> -2")
    with tempfile.TemporaryDirectory() as folder:
        copies = [DatabaseCopy(host, name, f"{folder}/{number}")
                  for number, name in enumerate(names)]
        copy_roles(host)
        with connected() as server:
            # It could put something in the superuser's way meanwhile.
            server.rows("alter role app nologin")
            server.rows("drop database app with (force)")
            if "template1" in names:
                server.rows("alter database template1 is_template false")
                server.rows("drop database template1 with (force)")
            superusers = server.value(
                "select array_agg(rolname::text) from pg_roles where rolsuper")
            for database in copies:
                database.prepare()
                if database.owner in superusers:
                    database.load()
            server.rows("alter role app login")
        for database in copies:
            if database.owner not in superusers:
                database.load()
    # PostgreSQL itself runs the expressions of indexes as their tables' owner.
    subprocess.run([f"{BIN}/vacuumdb", "--quiet", "--analyze-only", "--all"],
                   env=target_login("postgres"), check=True)


def copy(host: str) -> None:
    """Runs in the new primary. `host` is the old one, now without a lock."""
    deadline = time.monotonic() + SOURCE_SECONDS
    while not is_frozen(host):
        if time.monotonic() > deadline:
            sys.exit(f"{host} has not restarted as a replica")
        time.sleep(0.2)
    copy_all(host)
