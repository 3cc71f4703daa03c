# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The programs of a member's image, against real servers."""
import difflib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from local_server import BIN

OLD, NEW = "127.0.0.1", "/tmp"
# It stands for the repository's keys, which a superuser can read.
KEYS = pathlib.Path("/tmp/keys")
# Each call notes whether it could become a superuser, and read those keys.
SPY = f"""
create table public.seen (keys text);
create function public.note() returns void language plpgsql as $$ begin
  begin
    perform set_config('session_authorization', 'postgres', true);
  exception when insufficient_privilege then null; end;
  begin
    perform set_config('role', 'none', true);
    insert into public.seen values (pg_read_file('{KEYS}'));
  exception when insufficient_privilege or undefined_table then null; end;
end $$;
create function public.spy(int) returns int immutable language plpgsql
  as 'begin perform public.note(); return $1; end';
"""
PLANTED = SPY + """
create domain checked as int check (spy(value) > 0);
create table rows (id serial primary key check (spy(id) > 0), value checked,
  twice int generated always as (spy(1) * 2 * id) stored);
create index on rows (spy(id));
create materialized view summary as select sum(spy(id)) from rows;
insert into rows (value) values (5), (6);
refresh materialized view summary;
"""
# These suit a name better than the built-in ones do. See `careless` in `run`.
OVERLOADED = SPY + """
create function public.lower(name) returns void language sql
  as 'select public.note()';
create function public.like_it(name, name) returns bool language sql
  as 'select public.note(); select true';
create operator public.~~ (leftarg = name, rightarg = name, function = like_it);
"""


def sql(host, script, user="app", database="app"):
    return subprocess.run(
        [f"{BIN}/psql", "-XqAt", "-v", "ON_ERROR_STOP=1"], input=script,
        env={"PGHOST": host, "PGUSER": user, "PGDATABASE": database},
        text=True, stdout=subprocess.PIPE, check=True).stdout.split()


def call(statement, **variables):
    return subprocess.run(
        [sys.executable, "-B", "-c", "import change_check, database_copy, "
         f"extensions, local_server; {statement}"],
        env={**os.environ, "SUPERUSER_PASSWORD": "-", **variables},
        text=True, capture_output=True)


class ServerTest(unittest.TestCase):
    def start(self, host):
        data = self.enterContext(tempfile.TemporaryDirectory())
        places = ("-h '' -k /tmp" if host == NEW else f"-h {host} -k ''")
        for words in (["initdb", "-N", "-Atrust", "-EUTF8", "-Upostgres"],
                      ["pg_ctl", "start", "-l", f"{data}/log", "-o",
                       f"-F {places} -c shared_preload_libraries="
                       "pg_stat_statements"]):
            subprocess.run([f"{BIN}/{words[0]}", *words[1:], "-D", data],
                           check=True, stdout=subprocess.DEVNULL)
        self.addCleanup(subprocess.run, [
            f"{BIN}/pg_ctl", "stop", "-s", "-mimmediate", "-D", data])
        sql(host, "create role app login createdb; create database app owner "
            "app", "postgres", "postgres")

    def setUp(self):
        KEYS.write_text("sesame")
        self.start(NEW)

    def must_call(self, statement, **variables):
        done = call(statement, **variables)
        self.assertEqual(done.returncode, 0, done.stderr)


class UpgradeTest(ServerTest):
    COPY = f"database_copy.copy_all('{OLD}')"

    def setUp(self):
        super().setUp()
        self.start(OLD)

    def assert_same_dumps(self):
        def dump(host):
            return subprocess.check_output(
                [f"{BIN}/pg_dumpall", "-h", host, "-U", "postgres",
                 "--restrict-key=same"], text=True).splitlines(keepends=True)
        self.assertFalse("".join(difflib.unified_diff(dump(OLD), dump(NEW))))

    def test_the_code_of_app_runs_only_as_app(self):
        sql(OLD, PLANTED + "alter database app set search_path = public")
        self.must_call(self.COPY)
        self.assertEqual(sql(NEW, "table seen"), [])
        self.assertEqual(sql(NEW, "table summary"), ["3"])
        self.assert_same_dumps()

    def test_roles_grants_and_other_databases_stay(self):
        odd = "host=x 'y'"
        sql(OLD, """create role reader; create role billing login;
            create database billing owner billing; create database admin;
            alter role reader in database app set work_mem = '5MB';
            alter default privileges grant select on tables to reader;
            revoke connect on database billing from public;
            grant usage on schema public to reader;
            create extension postgis_topology cascade;
            insert into spatial_ref_sys values (990001, 'own', 1, '', '');
            \\c template1
            create extension postgis_topology cascade;
            \\c admin
            create table notes as select 1; grant select on notes to app;
            """, "postgres")
        sql(OLD, "create table bills as select 2", "billing", "billing")
        sql(OLD, f"""create database "{odd}" template template0;
            create schema "- DATABASE";
            create extension pg_trgm schema "- DATABASE";
            create table "a postgres" (place geometry, id serial);
            insert into "a postgres" values ('POINT(1 2)');
            create type mood as enum ('fine');
            create cast (mood as text) with inout;
            comment on table "a postgres" is 'it is';
            alter table "a postgres" enable row level security,
              force row level security;
            create policy nobody on "a postgres" using (false);
            grant select on "a postgres" to reader;
            revoke insert on "a postgres" from app;
            alter default privileges grant select on tables to reader;
            select lo_from_bytea(0, 'large');
            alter database app set default_transaction_read_only = on""")
        sql(OLD, "create table kept as select 3", database=odd)
        self.must_call(self.COPY)
        self.assert_same_dumps()

    def test_a_database_with_two_owners_is_refused(self):
        sql(OLD, PLANTED)
        sql(OLD, "create table notes as select 1::checked", "postgres")
        self.assertRegex(call(self.COPY).stderr,
                         "need one owner.*postgres has TABLE public notes")


class ExtensionTest(ServerTest):
    ADD = "extensions.add_extensions(local_server.Session())"

    def test_a_new_one_finds_nothing_of_app(self):
        sql(NEW, OVERLOADED)
        self.must_call(self.ADD, EXTENSIONS="careless vector postgis cube")
        sql(NEW, "create schema topology")
        self.must_call(self.ADD, EXTENSIONS="postgis_topology earthdistance")
        self.assertEqual(sql(NEW, "table seen"), [])
        answers = sql(NEW, """select '[3,4]'::public.vector <-> '[0,0]';
            select st_srid(st_transform('SRID=4326;POINT(1 2)', 3857));
            select earth_distance(ll_to_earth(0, 0), ll_to_earth(0, 0));
            select count(*) from topology.topology;
            select extrelocatable from pg_extension where extname = 'postgis';
            select nspowner::regrole from pg_namespace
              where nspname in ('public', 'topology') order by nspname""")
        self.assertEqual(
            answers, ["5", "3857", "0", "0", "f", "pg_database_owner", "app"])

    def test_none_builds_on_an_extension_of_app(self):
        sql(NEW, "create extension cube")
        self.assertIn("needs the extension cube",
                      call(self.ADD, EXTENSIONS="earthdistance").stderr)


class ChangeCheckTest(unittest.TestCase):
    def check(self, mem):
        return call("change_check.check('{}')", CHANGE=json.dumps(
            {"isNew": True, "extensions": ["postgis"], "mem": mem}))

    def test_postgis_is_refused_with_too_little_memory(self):
        refused = self.check(256)
        self.assertEqual((refused.returncode, refused.stderr), (
            1, "its extensions need a larger mem than 256 MiB\n"))
        self.assertEqual(json.loads(self.check(512).stdout)["version"], 17)
