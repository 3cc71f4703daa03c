# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Archives WAL, makes backups and restores them, all with pgBackRest."""
import datetime
import json
import os
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any, Iterator

from local_server import BIN, DATA, WAL, connected, env, write_durably
from repository import pgbackrest

# pgBackRest's status if the archive has that file with another content.
DUPLICATE = 45
# Of 16 MiB each, in the 4 GiB that share the middle of their names.
SEGMENTS_PER_LOG = 256
LISTED_LIMIT = 100


def push(path: str) -> None:
    """PostgreSQL's archive_command.

    A deposed primary archives its last segment with records that nobody else
    has. Its successor's shorter copy would be refused for ever, and with it all
    later WAL. Recovery reads that part from the next timeline's first segment.
    """
    # The limit of PostgreSQL's processes is not meant for pgBackRest.
    most = resource.getrlimit(resource.RLIMIT_DATA)[1]
    resource.setrlimit(resource.RLIMIT_DATA, (most, most))
    status = subprocess.run(["pgbackrest", "archive-push", path]).returncode
    name = os.path.basename(path)
    if status != DUPLICATE or not any(
            history.stem > name[:8] for history in WAL.glob("*.history")):
        sys.exit(status)
    print(f"{name} is of an earlier timeline; the archive keeps its own copy",
          file=sys.stderr)


def waiting_since() -> list[float]:
    """For each file that waits to be archived."""
    times = []
    for mark in WAL.glob("archive_status/*.ready"):
        try:
            times.append(mark.stat().st_mtime)
        except FileNotFoundError:
            continue
    return times


def read_stanza(scope: str) -> Any:
    stanza = json.loads(
        pgbackrest("info", "--output=json", f"--stanza={scope}"))[0]
    if stanza["status"]["code"] not in (0, 1, 2):
        sys.exit(stanza["status"]["message"])
    return stanza


def report() -> None:
    with connected() as server:
        (name, archived, failed), = server.rows(
            "select last_archived_wal,"
            " extract(epoch from last_archived_time)::float,"
            " extract(epoch from last_failed_time)::float"
            " from pg_stat_archiver")
    # After a backlog, the archive lacks what came after a file's last write.
    try:
        written = min((WAL / name).stat().st_mtime, archived) if name else 0
    except FileNotFoundError:
        written = 0
    backups = read_stanza(env["SCOPE"])["backup"]
    stops = [made["timestamp"]["stop"] for made in backups]
    print(json.dumps({
        "backups": [{"endedAt": made["timestamp"]["stop"], "type": made["type"],
                     "bytes": made["info"]["repository"]["delta"]}
                    for made in backups[-LISTED_LIMIT:]],
        "archivedAt": written,
        "isFailing": (failed or 0) > (archived or 0),
        # pgBackRest rounds down, and takes only backups before a target.
        "firstBackup": stops[0] + 1 if stops else 0,
        "lastBackup": stops[-1] if stops else 0}))


def backup(keep_days: str) -> None:
    """A full one each week, and else what has changed."""
    pgbackrest("stanza-create")
    has_full = any(
        made["type"] == "full"
        and made["timestamp"]["stop"] > time.time() - 7 * 86400
        for made in read_stanza(env["SCOPE"])["backup"])
    pgbackrest("backup", "--start-fast", "--archive-timeout=300",
               "--type=" + ("incr" if has_full else "full"),
               "--repo1-retention-full-type=time",
               f"--repo1-retention-full={keep_days}")
    report()


def flush() -> None:
    """Recovery stops only at a commit after its target, so archive one."""
    with connected() as server:
        server.rows("select txid_current()")
    pgbackrest("check")
    # That returns before PostgreSQL has noted the file as archived.
    deadline = time.monotonic() + 5
    while waiting_since() and time.monotonic() < deadline:
        time.sleep(0.1)
    time.sleep(0.1)
    report()


def segments_backwards(scope: str, newest: str, oldest: str) -> Iterator[str]:
    """Yields the paths of fetched copies, of the latest timeline of each."""
    def number_of(name: str) -> int:
        return int(name[8:16], 16) * SEGMENTS_PER_LOG + int(name[16:], 16)
    timeline = int(newest[:8], 16)
    for number in range(number_of(newest), number_of(oldest) - 1, -1):
        log, part = divmod(number, SEGMENTS_PER_LOG)
        for timeline in range(timeline, int(oldest[:8], 16) - 1, -1):
            name = f"{timeline:08X}{log:08X}{part:08X}"
            with tempfile.TemporaryDirectory() as place:
                if subprocess.run(
                        ["pgbackrest", "archive-get", f"--stanza={scope}", name,
                         f"{place}/{name}"]).returncode == 0:
                    yield f"{place}/{name}"
                    break
        else:
            sys.exit(f"the archive has a gap at {name}")


def records_of(segment: str) -> Iterator[tuple[str, float]]:
    """The position of each record, and its time if it is a commit."""
    # It complains of a last record that goes on in the next segment.
    with subprocess.Popen(
            [f"{BIN}/pg_waldump", segment], stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL, text=True, errors="replace",
            env={**env, "TZ": "UTC", "LC_ALL": "C"}) as dump:
        for line in dump.stdout or ():
            if record := re.match(r"rmgr: .*?lsn: (\w+/\w+), prev \S+ desc: "
                                  r"(?:COMMIT\S* (?:\d+: )?(\S+ \S+) UTC)?",
                                  line):
                yield record[1], datetime.datetime.fromisoformat(
                    record[2] + "Z").timestamp() if record[2] else 0


def end_of_quiet_archive(scope: str, moment: float) -> str:
    """The position of its last record; empty if a commit follows `moment`."""
    stanza = read_stanza(scope)
    first = [made["archive"]["stop"] for made in stanza["backup"]
             if made["timestamp"]["stop"] < moment][-1]
    end = ""
    for segment in segments_backwards(scope, stanza["archive"][-1]["max"],
                                      first):
        records = list(records_of(segment))
        end = end or (records[-1][0] if records else "")
        if last_commit := max((when for _, when in records), default=0):
            return "" if last_commit > moment else end
    return end


def restore() -> None:
    """PostgreSQL refuses to start if the archive ends before the target."""
    scope = env["RESTORE_SCOPE"]
    if "RESTORE_AT" not in env:
        pgbackrest("restore", f"--stanza={scope}")
        return
    moment = float(env["RESTORE_AT"])
    pgbackrest("restore", f"--stanza={scope}", "--type=time",
               "--target-action=promote",
               "--target=" + datetime.datetime.fromtimestamp(
                   moment, datetime.timezone.utc).isoformat(" "))
    # Only a later commit ends a recovery to a time, and only a source that is
    # alive can add one. Without any target, a gap would pass for the end.
    if "RESTORE_MAY_END" in env and (
            end := end_of_quiet_archive(scope, moment)):
        settings = pathlib.Path(DATA, "postgresql.auto.conf")
        write_durably(settings, re.sub(
            r"(?m)^recovery_target_time .*", f"recovery_target_lsn = '{end}'",
            settings.read_text()))


def is_recovering() -> bool:
    with connected() as server:
        return bool(server.value("select pg_is_in_recovery()"))


def try_restore() -> None:
    """Recovers the last backup in the sandbox, and reads all of its tables."""
    place = pathlib.Path(tempfile.mkdtemp(dir=env["MESOS_SANDBOX"]))
    env["PGBACKREST_PG1_PATH"] = data = f"{place}/pg"
    try:
        pgbackrest("restore", "--archive-mode=off", "--type=immediate",
                   "--target-action=promote")
        subprocess.run(
            [f"{BIN}/pg_ctl", "start", "--timeout=86400", "-D", data, "-o",
             f"-c hba_file={data}/pg_hba.conf -c ident_file=/dev/null"
             " -c listen_addresses= -c synchronous_standby_names= -c ssl=off"
             " -c shared_buffers=32MB"], check=True)
        while is_recovering():
            time.sleep(1)
        subprocess.run([f"{BIN}/pg_dumpall", "-h", "/tmp", "-U", "postgres"],
                       stdout=subprocess.DEVNULL, check=True)
    finally:
        subprocess.run([f"{BIN}/pg_ctl", "stop", "-m", "immediate", "-D", data])
        shutil.rmtree(place)
