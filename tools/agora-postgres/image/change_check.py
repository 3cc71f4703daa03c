# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Judges a change in a container of the new image, before it is made."""
import json
import os
import pathlib
import resource
import shutil
import subprocess
import sys
import tempfile

from local_server import BIN, LOCALE, VERSION, query_mib, tls_settings
from repository import check_bucket, read_repository

# Tells the operator what this image can do; see database.hpp.
EDITION = 3
# That of a database of release 0.24, which has stored none.
OLD_LOCALE = "C.UTF-8"
# PostgreSQL's code, as a verbose log has it.
OUT_OF_MEMORY = " 53200: "


def check_settings(settings: dict[str, str]) -> None:
    pathlib.Path("/tmp/postgresql.auto.conf").touch()
    subprocess.run(
        [f"{BIN}/postgres", "-C", "port", "-D", "/tmp",
         "--config-file=/dev/null",
         *(f"--{name}={value}" for name, value in settings.items())],
        stdout=subprocess.DEVNULL, check=True)


def check_installed(names: list[str]) -> None:
    """Without its files, an extension's tables cannot even be dumped."""
    if missing := [name for name in names if not os.path.exists(
            f"/usr/share/postgresql/{VERSION}/extension/{name}.control")]:
        sys.exit(f"the new image lacks {', '.join(missing)}, which the "
                 "database uses; give --extensions or --base-image")


def try_tls() -> None:
    if not shutil.which("openssl"):
        sys.exit("the new image lacks openssl; give another --base-image")
    check_settings(tls_settings("localhost"))


def try_database(locale: str, extensions: list[str],
                 settings: dict[str, str], mem: int) -> None:
    """An extension may need a setting or more memory than a query gets, and a
    base image may lack the locale."""
    def limit_memory() -> None:
        resource.setrlimit(resource.RLIMIT_DATA, (query_mib(mem) << 20, -1))
    options = [f"--{name}={value}" for name, value in settings.items()
               if "." in name or name == "shared_preload_libraries"]
    with tempfile.TemporaryDirectory() as data:
        subprocess.run(
            [f"{BIN}/initdb", "--no-sync", "--auth=trust", "--encoding=UTF8",
             f"--locale={locale}", data],
            stdout=subprocess.DEVNULL, check=True)
        for database, statements in (
                ("postgres", ["create database app",
                              "create extension pg_stat_statements"]),
                ("app", [f'create extension if not exists "{name}" cascade'
                         for name in extensions])):
            done = subprocess.run(
                [f"{BIN}/postgres", "--single", "-D", data, "--fsync=off",
                 "--exit_on_error=on", "--log_checkpoints=off",
                 "--log_error_verbosity=verbose", *options, database],
                input="\n".join(statements) + "\n", text=True,
                capture_output=True, preexec_fn=limit_memory)
            if done.returncode != 0:
                sys.exit(f"its extensions need a larger mem than {mem} MiB"
                         if OUT_OF_MEMORY in done.stderr else done.stderr)


def check(settings_text: str) -> None:
    """The variable CHANGE has the rest, since older images take no more."""
    settings = json.loads(settings_text)
    change = json.loads(os.environ.get("CHANGE", "{}"))
    check_settings(settings)
    check_installed(change.get("installed", []))
    locale = LOCALE if change.get("isNew") else change.get("locale")
    # Only a build names them.
    if "extensions" in change:
        try_tls()
        try_database(locale or OLD_LOCALE, change["extensions"], settings,
                     int(change["mem"]))
    url = read_repository().get("url", "")
    facts = {"version": int(VERSION), "edition": EDITION,
             "directory": url if url.startswith("/") else ""}
    if locale:
        facts["locale"] = locale
    if url.startswith("s3:") and change.get("triesRepository"):
        facts["region"] = check_bucket()
    print(json.dumps(facts))
