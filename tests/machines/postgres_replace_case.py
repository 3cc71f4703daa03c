# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A database is restored in place, imported into, and taken back."""
import datetime
import gzip
import random
import re
import time

from host import until
from postgres_case import (await_write, measured, operator_machine,
                           start_database)

# As pg_dump writes it for the official image, where postgres owns everything.
DUMP = """--
-- PostgreSQL database dump
--

SET transaction_timeout = 0;
CREATE TABLE public.rows (name text PRIMARY KEY);
ALTER TABLE public.rows OWNER TO postgres;
COPY public.rows (name) FROM stdin;
imported
\\.

GRANT SELECT ON TABLE public.rows TO reporter;

--
-- PostgreSQL database dump complete
--
"""
BAD_DUMPS = {
    "cut off": DUMP[:DUMP.index("GRANT")].encode(),
    "UTF-16": DUMP.encode("utf-16"),
    "geometry": DUMP.replace("name text", "name geometry").encode()}


def step_of(database):
    return database.view().get("replacement", {}).get("step")


def await_step(database, step):
    until(f"it is {step}", lambda: step_of(database) == step, 400,
          longest_pause=0.3)


def kill_operator(cluster):
    operator_machine(cluster).shell(
        "kill -KILL $(pgrep -f 'agora-postgres [s]erve')")


def replace(database, title, *words, **options):
    """Notes the pause that the writers have seen, and the one it reports."""
    await_write(database)
    before = len(database.acknowledged()) - 1
    done = database.tool(*words, **options)
    assert done.returncode == 0, f"{title}: {done.stdout} {done.stderr}"
    await_write(database)
    rows = database.acknowledged()[before:]
    pause = max(b.ended - a.ended for a, b in zip(rows, rows[1:]))
    reported = re.search(r"paused for about (\d+) s", done.stderr)[1]
    database.cluster.notes.append(
        f"{title}: writes paused for {pause:.1f} s; it reports {reported} s")


def suffer_seeded_faults(cluster, database, chance):
    """Returns a time after each."""
    times = []
    for _ in range(3):
        kind = chance.choice(["switchover", "crash", "power loss"])
        host = database.machine_of("primary")
        with measured(database, f"a {kind}"):
            if kind == "switchover":
                database.must("switchover", "/shop/db")
            elif kind == "crash":
                host.shell("kill -KILL $(pgrep -of 'bin/[p]ostgres -D')")
            else:
                with host.powered_off():
                    await_write(database)
        times.append(time.time() - chance.uniform(0, 5))
    return times


def at_flag(moment):
    utc = datetime.datetime.fromtimestamp(moment, datetime.timezone.utc)
    return f"--at={utc:%F %T.%f}Z"


def check_rows_of(database, moment, since):
    """It has what was acknowledged by then, and nothing that began later."""
    present = set(database.sql("table rows"))
    rows = database.acknowledged()
    assert {row.name for row in rows if row.ended < moment} <= present
    assert not present & {row.name for row in rows
                          if moment < row.began and row.ended < since}


def restore_through_kills(cluster, database, moment):
    """The operator is killed at each step that lasts long enough to be seen."""
    began = time.time()
    database.must("restore", "/shop/db", at_flag(moment), "--no-wait")
    seen = []
    while (step := until("it answers", lambda: step_of(database))) != "done":
        assert step not in ("returning", "failed"), database.view()
        if step not in seen:
            seen.append(step)
            kill_operator(cluster)
            # Amid their move, the members' volumes look like a deleted app's.
            cluster.tool("volume", "purge", "services", "all", "--yes")
    cluster.notes.append(f"the operator was killed at {', '.join(seen)}")
    await_write(database)
    check_rows_of(database, moment, began)


def restore_and_undo(cluster, database):
    chance = random.Random(cluster.options.seed)
    first, second = chance.sample(
        suffer_seeded_faults(cluster, database, chance), 2)
    began = time.time()
    replace(database, "a restore in place", "restore", "/shop/db",
            at_flag(first))
    check_rows_of(database, first, began)
    replace(database, "an undo", "restore", "/shop/db", "--undo")
    check_rows_of(database, began, 0)
    # That time is now in the archive of former members.
    restore_through_kills(cluster, database, second)
    database.await_ready()
    until("the new operator has listed the backups",
          lambda: " full " in database.must("backups", "/shop/db"))
    listed = database.must("backups", "/shop/db")
    assert "former members" in listed, listed
    for first, last in re.findall(r"from (.*) to (.*)\.", listed):
        assert first <= last, listed


def import_dumps(cluster, database):
    database.must("update", "/shop/db", "--instances=1")
    file = cluster.directory / "shop.sql"
    file.write_text(DUMP)
    assert "--replace" in database.tool("import", "/shop/db", file).stderr
    for reason, dump in BAD_DUMPS.items():
        file.write_bytes(dump)
        done = database.tool("import", "/shop/db", file, "--replace")
        assert done.returncode == 1 and reason in done.stderr, done.stderr
    assert "imported" not in database.sql("table rows")
    file.write_bytes(gzip.compress(DUMP.encode()))
    replace(database, "an import", "import", "/shop/db", file, "--replace")
    assert "imported" in database.sql("table rows")


def rotate(cluster, database):
    old = database.client("echo $PGPASSWORD").strip()
    database.must("rotate", "/shop/db")
    await_write(database)
    assert "authentication failed" in database.client(
        f"PGPASSWORD={old} psql -c '' 2>&1 || true")


def postgres_replace(cluster):
    """After failovers, it is restored in place, and gets a dump."""
    database = start_database(cluster)
    restore_and_undo(cluster, database)
    import_dumps(cluster, database)
    rotate(cluster, database)
