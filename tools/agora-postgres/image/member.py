#!/usr/bin/python3
# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Configures Patroni from a member's variables, and runs it.

The operator, Patroni and PostgreSQL call it with one of the verbs at the end of
this file.
"""
import glob
import json
import os
import pathlib
import shutil
import subprocess
import sys
from typing import Any, Callable, NoReturn

import change_check
import data_loader
import database_copy
import extensions
import member_watcher
import wal_archive
from local_server import (BIN, DATA, LOCALE, VERSION, VOLUME, connected, env,
                          private_file, query_mib, tls_settings, write_durably)
from repository import configure_pgbackrest

# Replicas get this file with their clone. A restore has its source's.
PREPARED = pathlib.Path(DATA, "agora-scope")
BEGUN = pathlib.Path(f"{VOLUME}/begun-{env.get('SCOPE')}")
NOBODY = 65534
MEMORY_MIB = int(float(env.get("MARATHON_APP_RESOURCE_MEM", "1024")))


def discard_unfinished_data() -> None:
    """Patroni would promote an interrupted restore wherever it has stopped."""
    # A clone gets the first of these files first, and the other last.
    if (os.path.exists(f"{DATA}/backup_label")
            and not os.path.exists(f"{DATA}/global/pg_control")):
        shutil.rmtree(DATA)
    if PREPARED.exists() and PREPARED.read_text() == env["SCOPE"]:
        BEGUN.unlink(missing_ok=True)
    elif not glob.glob(f"{DATA}/*"):
        write_durably(BEGUN, "")
    elif BEGUN.exists():
        shutil.rmtree(DATA)
    else:
        sys.exit("the volume has the data of another database")


def limited_programs() -> str:
    """A directory of PostgreSQL's programs, whose server has a memory limit.

    The container's own limit would end the whole member for one large query.
    This one makes an allocation fail, and with it only that query.
    """
    folder = pathlib.Path("/tmp/bin")
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    for program in pathlib.Path(BIN).iterdir():
        if program.name != "postgres":
            (folder / program.name).symlink_to(program)
    kib = query_mib(MEMORY_MIB) << 10
    (folder / "postgres").write_text(
        f'#!/bin/sh\nulimit -S -d {kib}\nexec {BIN}/postgres "$@"\n')
    (folder / "postgres").chmod(0o755)
    return str(folder)


def server_settings(host: str) -> dict[str, str]:
    settings = {
        **tls_settings(host),
        # A vacuum that exceeds the memory limit would never finish.
        "autovacuum_work_mem": f"{MEMORY_MIB // 16}MB",
        "maintenance_work_mem": f"{min(MEMORY_MIB // 8, 64)}MB",
        # Their texts can have passwords.
        "pg_stat_statements.track_utility": "off",
        **json.loads(env["SETTINGS"]), "unix_socket_directories": "/tmp",
        # Replicas need it, and release 0.24 may have stored "off".
        "ssl": "on"}
    libraries = settings.get("shared_preload_libraries", "").split(",")
    settings["shared_preload_libraries"] = ",".join(dict.fromkeys(filter(
        None, [*map(str.strip, libraries), "pg_stat_statements"])))
    if "archive_command" in settings:
        # pgBackRest makes no backup unless this has its name.
        settings["archive_command"] = "agora-member pgbackrest-push %p"
    return settings


def patroni_config() -> dict[str, Any]:
    number = env["AGORA_INSTANCE"]
    host = f"{number}.{env['NAME']}"
    bootstrap: dict[str, Any] = {
        "initdb": ["data-checksums", {"encoding": "UTF8"},
                   {"locale": env.get("LOCALE", LOCALE)}],
        "post_bootstrap": "agora-member prepare"}
    if "RESTORE_SCOPE" in env:
        bootstrap.update(method="archive", archive={
            "command": "agora-member restore", "no_params": True,
            "keep_existing_recovery_conf": True})
    return {
        "scope": env["SCOPE"], "name": f"member{number}",
        "watchdog": {"mode": "off"}, "bootstrap": bootstrap,
        # The cluster network leads this name to the operator alone.
        "consul": {"url": "https://agora-postgres:8500", "verify": False,
                   "token": f"{env['SCOPE']}:{env['STORE_PASSWORD']}"},
        "restapi": {"listen": "0.0.0.0:8008", "connect_address": f"{host}:8008",
                    "authentication": {"username": "member",
                                       "password": env["STORE_PASSWORD"]}},
        "postgresql": {
            "listen": "0.0.0.0:5432", "connect_address": f"{host}:5432",
            "data_dir": DATA, "bin_dir": limited_programs(),
            "pgpass": "/tmp/pgpass",
            "use_unix_socket": True, "use_unix_socket_repl": True,
            "basebackup": {"checkpoint": "fast"},
            "pg_hba": ["local all all trust", "local replication all trust",
                       "host all all all scram-sha-256",
                       "hostssl replication replicator all scram-sha-256"],
            "parameters": server_settings(host),
            "authentication": {
                "superuser": {"username": "postgres",
                              "password": env["SUPERUSER_PASSWORD"]},
                "replication": {"username": "replicator",
                                "password": env["REPLICATION_PASSWORD"]}}}}


def run() -> NoReturn:
    """Patroni decides everything from here on."""
    discard_unfinished_data()
    stored = pathlib.Path(DATA, "PG_VERSION")
    if stored.exists() and stored.read_text().strip() != VERSION:
        sys.exit(f"the data is not of this image's PostgreSQL {VERSION}")
    config = private_file("patroni.yml", json.dumps(patroni_config()))
    if os.fork() == 0:
        member_watcher.serve()
    env["PYTHONWARNINGS"] = "ignore"
    os.execvp("patroni", ["patroni", config])


def prepare(_connection: str) -> None:
    """A restored database has these already, with its source's passwords."""
    with connected() as server:
        is_new = not server.value("select 1 from pg_roles where rolname='app'")
        if is_new:
            # Test runners and migration tools make scratch databases.
            server.rows("create role app login createdb")
        if not server.value("select 1 from pg_database where datname = 'app'"):
            server.rows("create database app owner app")
        # Without a password, app cannot put anything in their way.
        if is_new:
            extensions.create_in_untouched("app", extensions.wanted())
        server.rows("alter role app password %s", env["APP_PASSWORD"])
    write_durably(PREPARED, env["SCOPE"])
    BEGUN.unlink()
    if "REPOSITORY" in env:
        # If this fails, the first backup repeats it, and reports why.
        subprocess.run(["pgbackrest", "stanza-create"])


VERBS: dict[str, Callable[..., None]] = {
    "run": run, "prepare": prepare, "check": change_check.check,
    "pgbackrest-push": wal_archive.push, "restore": wal_archive.restore,
    "report": wal_archive.report, "backup": wal_archive.backup,
    "flush": wal_archive.flush, "try": wal_archive.try_restore,
    "load": data_loader.load, "copy": database_copy.copy}

if __name__ == "__main__":
    # `agora run` gives a container the image's user, and initdb refuses root.
    if os.geteuid() == 0:
        os.setgid(NOBODY)
        os.setuid(NOBODY)
    env.setdefault("SCOPE", "none")
    env["PATH"] += f":{BIN}"
    if "REPOSITORY" in env:
        configure_pgbackrest()
    try:
        VERBS[sys.argv[1]](*sys.argv[2:])
    except subprocess.CalledProcessError as error:
        # The program has said why.
        sys.exit(error.returncode)
