# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Creates a database's extensions, most of which need a superuser.

An extension's script finds functions, operators and types by their names, also
in its own schema. So it must never run in a schema that app can write to.
"""
import secrets

import psycopg2

from local_server import Session, connected, env

# The extension and all that it requires, each with the schema that it has or
# gets. The last column is null for one that is not created yet.
NEEDED = """with recursive offered as (
    select name, requires, schema from pg_available_extension_versions
    join pg_available_extensions using (name) where version = default_version),
  needed(name) as (select %s::name union
    select unnest(requires) from needed join offered using (name))
  select name, coalesce(nspname, schema, 'public'), rolsuper
  from needed join offered using (name) left join pg_extension on extname = name
  left join pg_namespace n on n.oid = extnamespace
  left join pg_roles r on r.oid = extowner"""


def wanted() -> list[str]:
    return env.get("EXTENSIONS", "").split()


def quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def create(server: Session, name: str) -> None:
    """Some scripts leave their schemas in the session's search_path."""
    server.rows(f"create extension if not exists {quoted(name)} schema public"
                " cascade; set search_path = pg_catalog")


def create_in_untouched(database: str, names: list[str]) -> None:
    """Only for a database in which app cannot have made anything."""
    with connected(database) as server:
        for name in names:
            create(server, name)
        share_tables(server)


def move(server: Session, name: str, schema: str) -> None:
    relocatable = server.value(
        "select extrelocatable::text from pg_extension where extname=%s", name)
    mark = "update pg_extension set extrelocatable = %s where extname = %s"
    # PostGIS refuses to move, because its functions name their schema. Here
    # that name is the same in the end.
    server.rows(mark, "true", name)
    server.rows(f"alter extension {quoted(name)} set schema {quoted(schema)}")
    server.rows(mark, relocatable, name)


def create_beside_app(server: Session, name: str) -> None:
    """Runs the script in empty schemas, and moves what it has made afterwards.

    They have the names of the real ones meanwhile. It is one transaction, so
    app never sees them.
    """
    server.rows("begin")
    needed = [row for row in server.rows(NEEDED, name)
              if row[1] != "pg_catalog"]
    aside = {}
    for schema in {"public", *(schema for _, schema, _ in needed)}:
        if server.value("select 1 from pg_namespace where nspname=%s", schema):
            aside[schema] = secrets.token_hex(16)
            server.rows(f"alter schema {quoted(schema)}"
                        f" rename to {quoted(aside[schema])}")
        server.rows(f"create schema {quoted(schema)}")
    for required, schema, is_of_superuser in needed:
        # Its owner can add functions to it.
        if is_of_superuser is False:
            raise psycopg2.DatabaseError(
                f"{name} needs the extension {required}, which a user has "
                "created; drop that, or create both as the superuser")
        if is_of_superuser:
            move(server, required, schema)
    create(server, name)
    for made, schema, _ in needed:
        if schema in aside:
            move(server, made, aside[schema])
    for schema, real in aside.items():
        server.rows(f"drop schema {quoted(schema)};"
                    f" alter schema {quoted(real)} rename to {quoted(schema)}")
    server.rows("commit")


def share_tables(server: Session) -> None:
    """Each dump of a database with PostGIS loads into its own tables."""
    for schema, table in server.rows(
            "select relnamespace::regnamespace, c.oid::regclass from"
            " pg_extension join pg_class c on c.oid = any(extconfig)"
            " where extname like 'postgis%'"):
        server.rows(f"grant usage on schema {schema} to app;"
                    f" grant select, insert, update on {table} to app")


def add_extensions(server: Session) -> None:
    """Scratch databases get them from the template."""
    create_in_untouched("postgres", ["pg_stat_statements"])
    if wanted() and server.value("select 1 from pg_database"
                                 " where datname = 'app'"):
        with connected("app") as database:
            for name in wanted():
                if not database.value(
                        "select 1 from pg_extension where extname = %s", name):
                    create_beside_app(database, name)
            share_tables(database)
    for name in wanted():
        try:
            create_in_untouched("template1", [name])
        except psycopg2.Error:
            continue  # Some, such as pg_cron, allow only one database.
