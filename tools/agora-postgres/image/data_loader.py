# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Fills new members with a user's dump."""
import gzip
import io
import os
import re
import subprocess
import sys
import threading
from typing import IO, Callable

from local_server import BIN, env

CHUNK_BYTES = 1 << 16
# The role app owns all that it loads, and the dump's roles do not exist here.
NEEDLESS_IN_DUMP = (r"ALTER [^\n]* OWNER TO |GRANT |REVOKE |DROP "
                    r"|ALTER DEFAULT PRIVILEGES |ALTER TABLE [^\n]* DROP "
                    r"|COMMENT ON (EXTENSION|SCHEMA) |SET transaction_timeout "
                    r"|CREATE SCHEMA (tiger|tiger_data|topology);")
COMPLAINT = re.compile(r"(psql:\S* )?(ERROR|FATAL|error|invalid command)\b")


def first_failure(messages: IO[bytes], needless: str) -> str:
    """psql goes on after an error, and names its statement in a later line."""
    failure = ""
    for raw in messages:
        line = raw.decode(errors="replace").strip()[:300]
        statement = re.match(r"(?:psql:\S* )?STATEMENT: +(.*)", line)
        if statement and re.match(needless, statement[1]):
            failure = ""
        elif failure and statement:
            return f"{failure}, in: {statement[1]}"
        elif COMPLAINT.match(line):
            if failure:
                break
            failure = line
    return failure


def run_script(write: Callable[[IO[bytes]], str], needless: str,
               login: dict[str, str]) -> None:
    """Ends unless all that matters has run. `write` returns its own failure."""
    psql = subprocess.Popen(
        [f"{BIN}/psql", "-Xqb", "-v", "VERBOSITY=terse"], stdin=subprocess.PIPE,
        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
        env={"LC_ALL": "C", "PGCLIENTENCODING": "UTF8", **login})
    assert psql.stdin and psql.stderr
    script: IO[bytes] = psql.stdin
    unsent = ["it was not read to its end"]

    def feed() -> None:
        try:
            with script:
                unsent[0] = write(script)
        except (OSError, EOFError) as error:
            unsent[0] = f"it cannot be read to its end: {error}"
    feeder = threading.Thread(target=feed, daemon=True)
    feeder.start()
    failure = first_failure(psql.stderr, needless)
    if not failure and psql.wait() != 0:
        failure = "psql has lost its connection"
    if not failure:
        feeder.join()
    if failure := failure or unsent[0]:
        psql.kill()
        if "in: CREATE EXTENSION" in failure:
            failure += " Add it to the database's extensions first."
        print(failure, file=sys.stderr, flush=True)
        # The thread may still wait for input.
        os._exit(1)


def copy_rest(head: bytes, dump: io.BufferedIOBase, out: IO[bytes]) -> bytes:
    """Returns the last bytes."""
    tail, chunk = b"", head
    while chunk:
        out.write(chunk)
        tail = (tail + chunk)[-1024:]
        chunk = dump.read(CHUNK_BYTES)
    return tail


def write_as_sql(head: bytes, dump: io.BufferedIOBase, out: IO[bytes]) -> str:
    if head.startswith(b"PGDMP") or head[257:262] == b"ustar":
        with subprocess.Popen(
                [f"{BIN}/pg_restore", "--no-owner", "--no-acl", "--file=-",
                 "-Fc" if head.startswith(b"PGDMP") else "-Ft"],
                stdin=subprocess.PIPE, stdout=out) as converter:
            assert converter.stdin
            copy_rest(head, dump, converter.stdin)
        return "pg_restore cannot read it" if converter.returncode else ""
    tail = copy_rest(head, dump, out)
    is_cut = (re.search(rb"(?m)^-- PostgreSQL database dump\r?$", head[:1024])
              and b"-- PostgreSQL database dump complete" not in tail)
    return "the dump is cut off before its end" if is_cut else ""


def open_dump() -> tuple[bytes, io.BufferedIOBase]:
    """Its first bytes, and the rest."""
    dump: io.BufferedIOBase = open(0, "rb", closefd=False)
    if isinstance(dump, io.BufferedReader) and dump.peek(1)[:1] == b"\x1f":
        dump = gzip.GzipFile(fileobj=dump)
    try:
        head = dump.read(CHUNK_BYTES)
    except (OSError, EOFError) as error:
        sys.exit(f"the dump cannot be unpacked: {error}")
    for is_met, reason in (
            (not head.strip(), "is empty"),
            (head.startswith((b"\xff\xfe", b"\xfe\xff")),
             "is in UTF-16, as after `>` in PowerShell; use pg_dump --file"),
            (b"-- PostgreSQL database cluster dump" in head[:1024],
             "is of pg_dumpall; dump one database, with pg_dump"),
            (re.search(rb"(?m)^CREATE DATABASE ", head[:4096]),
             "creates its database; dump it without --create")):
        if is_met:
            sys.exit(f"the dump {reason}")
    return head, dump


def load() -> None:
    """Runs beside the new members, as app: a project's token may call it."""
    head, dump = open_dump()
    login = {"PGHOST": env["NAME"], "PGUSER": "app", "PGDATABASE": "app",
             "PGPASSWORD": env["APP_PASSWORD"]}
    run_script(lambda out: write_as_sql(head, dump, out), NEEDLESS_IN_DUMP,
               login)
    subprocess.run([f"{BIN}/vacuumdb", "--quiet", "--analyze-only"], env=login,
                   stderr=subprocess.DEVNULL, check=True)
