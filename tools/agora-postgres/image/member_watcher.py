# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Runs beside Patroni, and tells the operator what Patroni does not know.

Patroni calls a server healthy while it answers, even if it cannot write. Any
task of the tenant can ask, so the answers have no statement's text.
"""
import http.client
import http.server
import json
import os
import pathlib
import re
import threading
import time
from typing import Any, NoReturn

import psycopg2

from extensions import add_extensions
from local_server import VOLUME, Session, connected, env, write_durably
from wal_archive import waiting_since

PORT = 8009
# A server that has failed on a full disk frees one segment of WAL.
LEAST_FREE_BYTES = 32 << 20
# Each commit makes an idle database archive a segment.
COMMIT_SECONDS = 300
MEASURE_SECONDS = 5
FIGURES = """select json_build_object(
  'connections', count(*),
  'connectionsLimit', current_setting('max_connections')::int,
  'slowStatements', count(*) filter (
    where state = 'active' and query_start < now() - interval '1 s'),
  'longestTransaction', coalesce(
    greatest(extract(epoch from now() - min(xact_start)), 0), 0),
  'bytes', (select sum(pg_database_size(oid)) from pg_database),
  'replicas', (select json_agg(replica) from (
    select application_name as name,
      max(pg_current_wal_lsn() - replay_lsn) as bytes,
      coalesce(extract(epoch from max(replay_lag)), 0) as seconds
    from pg_stat_replication where application_name ~ '^member[0-8]$'
    group by 1) replica),
  'statements', (select json_agg(statement) from (
    select queryid::text as name, sum(calls) as calls,
      sum(total_exec_time) / 1000 as seconds
    from public.pg_stat_statements(false)
    where queryid is not null and dbid <> (
      select oid from pg_database where datname = 'postgres')
    group by 1 order by 3 desc limit 10) statement))
  from pg_stat_activity where backend_type = 'client backend'"""
ROLES = {"postgres": "SUPERUSER_PASSWORD", "replicator": "REPLICATION_PASSWORD"}


def disk_fault() -> str:
    try:
        room = os.statvfs(VOLUME)
        if room.f_bavail * room.f_frsize < LEAST_FREE_BYTES:
            return "it is full"
        probe = pathlib.Path(VOLUME, "write-test")
        write_durably(probe, "test")
        probe.unlink(missing_ok=True)
    except FileNotFoundError:
        pass  # Another request has removed the file.
    except OSError as error:
        return error.strerror or "it fails"
    return ""


def patroni_status(host: str, path: str) -> int:
    """0 without an answer."""
    link = http.client.HTTPConnection(host, 8008, timeout=1.5)
    try:
        link.request("GET", path)
        answer = link.getresponse()
        answer.read()
        return answer.status
    except (OSError, http.client.HTTPException):
        return 0
    finally:
        link.close()


def reaches(number: str) -> bool:
    return patroni_status(f"{number}.{env['NAME']}", "/liveness") != 0


def keep_passwords(server: Session, known: dict[str, str]) -> None:
    """The output of pg_dumpall would otherwise lock the replicas out."""
    query = "select rolpassword from pg_authid where rolname = %s"
    for role, variable in ROLES.items():
        if server.rows(query, role) not in ([], [(known.get(role, ""),)]):
            server.rows(f"alter role {role} password %s", env[variable])
            known[role] = server.value(query, role)


class Watcher:
    def __init__(self) -> None:
        self._figures: dict[str, Any] = {}
        self._failure = ""
        self._valid_until = 0.0

    def facts(self) -> dict[str, Any]:
        commits = time.monotonic() < self._valid_until
        now = time.time()
        return {"commits": commits, "failure": self._failure,
                "diskFault": disk_fault(),
                "archiveDelay": now - min(waiting_since(), default=now),
                "figures": self._figures if commits else {}}

    def _watch_primary(self, server: Session) -> NoReturn:
        passwords: dict[str, str] = {}
        keep_passwords(server, passwords)
        add_extensions(server)
        self._failure = ""
        commit_at = 0.0
        while True:
            keep_passwords(server, passwords)
            if time.monotonic() >= commit_at:
                server.rows("set local synchronous_commit = on;"
                            "select pg_logical_emit_message(true, 'agora', '')")
                commit_at = time.monotonic() + COMMIT_SECONDS
            self._figures = server.value(FIGURES)
            self._valid_until = time.monotonic() + 6 * MEASURE_SECONDS
            time.sleep(MEASURE_SECONDS)

    def watch(self) -> NoReturn:
        while True:
            try:
                with connected() as server:
                    # Until Patroni has the lock, it may be changing the roles.
                    while (server.value("select pg_is_in_recovery()")
                           or patroni_status("127.0.0.1", "/primary") != 200):
                        self._failure = ""
                        time.sleep(1)
                    self._watch_primary(server)
            except (psycopg2.Error, OSError) as error:
                self._valid_until = 0
                self._failure = str(error).strip().partition("\n")[0][:200]
                time.sleep(1)


def serve() -> NoReturn:
    watcher = Watcher()

    class Handler(http.server.BaseHTTPRequestHandler):
        timeout = 5

        def do_GET(self) -> None:
            peer = re.fullmatch(r"/reaches/(\d)", self.path)
            body = json.dumps({"reaches": reaches(peer[1])} if peer
                              else watcher.facts()).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            pass

    server = http.server.ThreadingHTTPServer(("", PORT), Handler)
    threading.Thread(target=server.serve_forever, args=[3600],
                     daemon=True).start()
    watcher.watch()
