# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Where a member has its files, and how it reaches its own PostgreSQL."""
import contextlib
import glob
import os
import pathlib
import subprocess
import tempfile
from typing import Any

import psycopg2

BIN = max(glob.glob("/usr/lib/postgresql/*/bin"))
VERSION = pathlib.Path(BIN).parent.name
VOLUME = "/data"
DATA = f"{VOLUME}/pg"
WAL = pathlib.Path(DATA, "pg_wal")
LOCALE = "en_US.utf8"
env = os.environ


def query_mib(member_mib: int) -> int:
    """A quarter is for the shared buffers, and 128 MiB for other processes."""
    return member_mib * 3 // 4 - 128


def private_file(name: str, text: str) -> str:
    with tempfile.NamedTemporaryFile("w", delete=False) as file:
        file.write(text)
    os.replace(file.name, f"/tmp/{name}")
    return f"/tmp/{name}"


def write_durably(path: pathlib.Path, text: str) -> None:
    path.write_text(text)
    for changed in path, path.parent:
        descriptor = os.open(changed, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)


def tls_settings(host: str) -> dict[str, str]:
    """No CA signs it. SCRAM's channel binding can authenticate the server."""
    key, certificate = private_file("server.key", ""), "/tmp/server.crt"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
         "ec_paramgen_curve:P-256", "-nodes", "-days", "36500", "-subj",
         "/CN=agora-postgres", "-addext", f"subjectAltName=DNS:{host}",
         "-keyout", key, "-out", certificate], check=True, capture_output=True)
    return {"ssl": "on", "ssl_cert_file": certificate, "ssl_key_file": key}


class Session:
    """A superuser's connection, whose commits wait for no replica."""

    def __init__(self, database: str = "postgres") -> None:
        # Viewers read the logs, so no password may get there.
        self._link = psycopg2.connect(
            host="/tmp", user="postgres", dbname=database,
            application_name="agora-member", options=(
                "-c synchronous_commit=local -c statement_timeout=0"
                " -c default_transaction_read_only=off -c log_statement=none"
                " -c log_min_duration_statement=-1"
                " -c log_min_error_statement=panic"
                # Some extensions add their schema to this, for all users.
                " -c search_path=public"
                # pg_hba.conf admits no role whose password has another form.
                " -c password_encryption=scram-sha-256"))
        self._link.autocommit = True
        # A database's owner could overload a function or an operator in public.
        self.rows("set search_path = pg_catalog")

    def close(self) -> None:
        self._link.close()

    def rows(self, query: str, *values: str) -> list[Any]:
        with self._link.cursor() as cursor:
            cursor.execute(query, values or None)
            return list(cursor) if cursor.description else []

    def value(self, query: str, *values: str) -> Any:
        """The first column of the first row; None if there is no row."""
        rows = self.rows(query, *values)
        return rows[0][0] if rows else None


def connected(database: str = "postgres") -> "contextlib.closing[Session]":
    return contextlib.closing(Session(database))
