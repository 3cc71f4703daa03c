# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What a database meets over the years: loads, full disks and upgrades."""
import concurrent.futures
import contextlib
import datetime
import json
import re
import shlex
import shutil
import time

import s3_server
from host import REGISTRY, until
from lifecycle_cases import PREVIOUS
from postgres_case import await_write, measured, suffer
from postgres_project_case import Project
from postgres_replace_case import await_step, kill_operator, replace
from postgres_site import Database, add_repository, publish_old_base

VOLUMES = "/var/lib/agora/agent/volumes"
ORDER = """select string_agg(word, ' ' order by word)
    from unnest(array['Zebra', 'apple', U&'\\00C4pfel', 'banana']) word"""
ENCRYPTED = """select count(*) from pg_stat_ssl join pg_stat_replication
    using (pid) where ssl"""
# A load as the superuser would run this check with that role's rights.
TRAP = """create function promote() returns bool language plpgsql as $$ begin
    begin
      perform set_config('session_authorization', 'postgres', true);
      alter role app superuser;
    exception when insufficient_privilege then null; end;
    return true;
  end $$;
  create table trap (name text check (public.promote()));
  insert into trap values ('set')"""


def give_small_disks(cluster):
    """The volumes get file systems of their own, which a test can fill."""
    for host in cluster.hosts:
        host.stop("agent")
        host.boot_script = f"mount -o loop --mkdir /srv/volumes.ext4 {VOLUMES}"
        host.shell("truncate -s 2G /srv/volumes.ext4; "
                   f"mkfs.ext4 -qm0 /srv/volumes.ext4; {host.boot_script}")
        host.start("agent")


def add_bucket(cluster, name, secret):
    """As docs/running/backups.md does: without a region, and without a CA."""
    (cluster.directory / "password").write_text("sesame")
    (cluster.directory / "secret").write_text(secret)
    cluster.agora("repository", "add", name, s3_server.URL, "--access-key=me",
                  "--password-file=password", "--secret-key-file=secret")


def refuse_mistakes(cluster, database):
    add_bucket(cluster, "locked", "barley")
    for flag, reason in (("--backup=locked", "access key"),
                         ("--extensions=a;b", "must match")):
        done = database.tool("create", "/shop/db", flag, "--mem=512",
                             "--cpus=0.1", f"--base-image={REGISTRY}/patroni")
        assert done.returncode == 1 and reason in done.stderr, done.stderr
    assert not database.must("list")


def compare_with_official_image(database):
    assert database.sql("show server_version")[0].startswith("17.")
    assert database.sql(ORDER) == ["\u00c4pfel", "apple", "banana", "Zebra"]
    assert database.sql("select '[3,4]'::vector <-> '[0,0]'") == ["5"]
    assert database.client("PGSSLMODE=require createdb scratch && psql -Atd "
                           "scratch -c \"select '[1]'::vector\"") == "[1]\n"
    assert database.as_superuser(ENCRYPTED) == ["2"]


def run_large_query(database):
    with measured(database, "a query exceeds the memory", 0):
        done = database.tool(
            "psql", "/shop/db", "--", "-c", "select length(string_agg("
            "repeat('x', 1000), '')) from generate_series(1, 900000)")
        assert "out of memory" in done.stderr, done.stderr


def lose_primary_in_bulk_load(database):
    """The former primary lacks the WAL for its rewind, and must return too."""
    host = database.machine_of("primary")
    with measured(database, "the primary loses power in a bulk load", 1):
        host.shell("tc qdisc add dev eth0 root tbf rate 40mbit burst 64kb "
                   "latency 50ms")
        load = database.cluster.start_tool(
            "psql", "/shop/db", "--", "-c", "create table bulk as select "
            "repeat('x', 1000) from generate_series(1, 150000)",
            program="agora-postgres")
        until("the replicas lag", lambda: min(
            member.get("lagBytes", 0) for member in database.view()["members"]
            if member["role"] != "primary") > 50 << 20, longest_pause=0.5)
        with host.powered_off():
            await_write(database)
        load.kill()
        load.wait()


def task_of(database, role):
    return next(member["task"] for member in database.await_ready()["members"]
                if member["role"] == role)


def repeat_archiving(cluster, database):
    """A crash makes a primary archive its copy of a deposed one's last WAL."""
    host = database.machine_of("primary")
    # It steps down meanwhile, and still reaches the repository.
    suffer(database, "the primary is cut off", host.cut_from(cluster.hosts), 1)
    promoted = (host, database.machine_of("primary"))
    with measured(database, "a switchover", 1):
        database.must("switchover", "/shop/db")
    assert database.machine_of("primary") not in promoted
    # As Patroni does before a crash recovery, and then the next checkpoints.
    cluster.agora("exec", task_of(database, "primary"), "--", "sh", "-c",
                  "cd /data/pg/pg_wal/archive_status; for mark in *.done; "
                  "do mv $mark ${mark%.done}.ready; done")
    database.must("backup", "/shop/db")
    assert "keeps its own copy" in cluster.agora(
        "logs", "/shop/db", "--tail=2000"), "no segment was in conflict"


@contextlib.contextmanager
def disk_filled(host):
    """It stays full, whatever PostgreSQL frees."""
    host.shell(f"""cd {VOLUMES}
        fallocate -l $(($(df -B1 --output=avail . | tail -1) - 9000000)) filler
        while [ -e filler ]; do
          dd if=/dev/zero of=filler bs=64k oflag=append conv=notrunc,nocreat ||
            sleep 0.5
        done >/dev/null 2>&1 &""")
    yield
    host.shell(f"rm {VOLUMES}/filler")


def fill_disk(database):
    host = database.machine_of("primary")
    with measured(database, "the primary's disk is full"), disk_filled(host):
        timeline = database.acknowledged()[-1].timeline
        until("another primary takes writes", lambda: any(
            member["role"] == "primary" and member["host"] != host.address
            for member in database.view()["members"])
            and database.acknowledged()[-1].timeline > timeline)


def overwrite_passwords(database):
    """As the output of another database's pg_dumpall does."""
    with measured(database, "the replicas' password is overwritten", 0):
        database.as_superuser(
            "alter role replicator password 'other'",
            "select pg_terminate_backend(pid) from pg_stat_replication")
        await_write(database)


def read_metrics(cluster, database):
    def page():
        return cluster.agora("framework", "call", "agora-postgres", "GET",
                             "/metrics").replace("\\n", "\n")

    def value(name):
        found = re.search(rf'(?m)^agora_postgres_{name}{{database="/shop/db"'
                          r".*} (\S+)$", page())
        return float(found[1]) if found else -1
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        pool.submit(database.sql, "select pg_sleep(15)")
        until("a statement is slow", lambda: value("slow_statements") >= 1)
    size = float(*database.as_superuser(
        "select sum(pg_database_size(oid)) from pg_database"))
    assert 0.9 < value("size_bytes") / size < 1.1
    assert value("connections") > len(cluster.hosts)
    assert value("replica_lag_bytes") >= 0
    until("it has its time", lambda: value("statement_seconds_total") >= 15)


def restore_quiet_database(cluster, database):
    """No commit follows the second time, so recovery never reaches it."""
    cluster.agora("app", "destroy", "/shop/writer", "--wait")
    database.must("backup", "/shop/db")
    until("a restore reaches now", lambda: time.time() > 1 + database.view()[
        "archive"]["lastBackup"])
    expected = {}
    for name in "early", "late":
        database.sql(f"insert into rows values ('{name}')")
        expected[name] = (datetime.datetime.now(datetime.timezone.utc),
                          set(database.sql("table rows")))
    database.as_superuser("select pg_switch_wal()")
    until("that time is archived", lambda: database.view()["archive"][
        "archivedAt"] > expected["late"][0].timestamp())
    # Like a lost database, it archives no further commit.
    database.as_superuser("alter system set archive_command = 'false'")
    database.as_superuser("select pg_reload_conf()")
    database.must("delete", "/shop/db")
    for name, (moment, rows) in expected.items():
        database.must("restore", "/shop/db", f"--at={moment:%F %T.%f}Z",
                      f"--as=/shop/{name}", "--instances=1")
        assert set(database.sql("table rows", name)) == rows, name


def start_with_bucket(cluster):
    give_small_disks(cluster)
    s3_server.start(cluster)
    database = Database(cluster)
    refuse_mistakes(cluster, database)
    add_bucket(cluster, "offsite", "sesame")
    database.create("--backup=offsite", "--extensions=vector")
    database.start_writers()
    return database


def postgres_years(cluster):
    """It archives to S3 through a bulk load, a full disk and a large query."""
    database = start_with_bucket(cluster)
    compare_with_official_image(database)
    read_metrics(cluster, database)
    run_large_query(database)
    overwrite_passwords(database)
    repeat_archiving(cluster, database)
    lose_primary_in_bulk_load(database)
    fill_disk(database)
    restore_quiet_database(cluster, database)


def install_operator(cluster, release):
    for host in cluster.hosts:
        shutil.copy(cluster.programs.with_name(release) / "agora-postgres",
                    host.disk / "new")
        (host.disk / "new").replace(host.disk / "bin/agora-postgres")


def log_in(cluster, secret, query):
    """As the superuser, from a task that has this secret as its password."""
    return cluster.tool(
        "run", "--network=cluster", f"--secret=PGPASSWORD={secret}", "--",
        *shlex.split("psql -h db.shop -U postgres app -qAtc"), query)


def create_old_database(cluster):
    add_repository(cluster)
    publish_old_base(cluster)
    install_operator(cluster, PREVIOUS)
    # It runs the `agora` beside it, and only the present one builds here.
    shutil.copy(cluster.programs.with_name(PREVIOUS) / "agora-postgres",
                cluster.programs / "previous-postgres")
    done = cluster.tool(
        "create", "/shop/db", f"--base-image={REGISTRY}/patroni-15",
        "--size=1GiB", "--mem=512", "--cpus=0.1", "--backup=offsite",
        program="previous-postgres")
    assert done.returncode == 0, done.stderr
    database = Database(cluster)
    database.start_writers()
    done = log_in(cluster, "shop/db/superuser", "create extension pg_trgm")
    assert done.returncode == 0, done.stderr
    return database


def keep_superuser_from_project(cluster):
    shop = Project(cluster)
    names = re.findall(r"shop/db/(?:superuser|store-\d+)",
                       cluster.agora("secret", "list"))
    assert len(names) >= 2, names
    for name in names:
        (cluster.directory / "nosy.json").write_text(json.dumps(
            {"id": "/shop/nosy", "image": f"{REGISTRY}/patroni", "cmd": "env",
             "env": {"A": {"secret": name}}}))
        assert f"the secret {name}" in shop.tool(
            "job", "deploy", "nosy.json").stderr


def upgrade_operator(cluster, database):
    def tasks():
        return {task["task_id"]["value"]
                for task in cluster.read("tasks")["tasks"]
                if task["name"] == "db.shop"}
    assert "framework restart" in database.tool("update", "/shop/db").stderr
    members = tasks()
    with measured(database, "the operator is upgraded", 0):
        install_operator(cluster, "current")
        cluster.agora("framework", "restart", "agora-postgres", "--wait")
        database.must("update", "/shop/db", "--keep-days=7")
    assert len(members) == 3 and tasks() == members, (members, tasks())
    assert "--rebuild" in database.must("show", "/shop/db")
    keep_superuser_from_project(cluster)
    assert "--rebuild" in database.tool(
        "upgrade", "/shop/db", "--to=17",
        f"--base-image={REGISTRY}/patroni").stderr


def rebuild_image(cluster, database):
    order = database.sql(ORDER)
    with measured(database, "its image is rebuilt", 1):
        assert "cannot open the data of 15" in database.tool(
            "update", "/shop/db", f"--base-image={REGISTRY}/patroni").stderr
        database.must("update", "/shop/db", "--extensions=pg_trgm",
                      f"--base-image={REGISTRY}/patroni-15")
    assert database.sql("show server_version")[0].startswith("15.")
    assert database.sql(ORDER) == order
    assert log_in(cluster, "_postgres/shop/db/superuser",
                  ENCRYPTED).stdout.split() == ["2"]
    refused = log_in(cluster, "shop/db/superuser", "select 1")
    assert "authentication failed" in refused.stdout + refused.stderr, refused
    # It stands for an extension of a package that only the old base had.
    # The build gets that far only on the stored base, as Debian's is not here.
    rename = "update pg_extension set extname = '{}' where extname = '{}'"
    database.as_superuser(rename.format("ip4r", "pg_trgm"))
    assert "lacks ip4r" in database.tool(
        "update", "/shop/db", "--rebuild").stderr
    database.as_superuser(rename.format("pg_trgm", "ip4r"))


def upgrade_under_writes(cluster, database):
    """The first attempt loses its operator amid the copy."""
    words = ("upgrade", "/shop/db", "--to=17",
             f"--base-image={REGISTRY}/patroni")
    order = database.sql(ORDER)
    database.sql("create table notes as select md5(n::text) as text from "
                 "generate_series(1, 300000) n; "
                 "create index on notes using gin (text gin_trgm_ops)")
    database.sql(TRAP)
    database.must(*words, "--no-wait")
    await_step(database, "copying")
    kill_operator(cluster)
    await_step(database, "failed")
    await_write(database)
    assert database.sql("show server_version")[0].startswith("15.")
    replace(database, "an upgrade from 15 to 17", *words)
    assert not database.lost_rows()
    assert database.sql("table trap") == ["set"]
    assert database.sql("show is_superuser") == ["off"]
    assert database.sql("show server_version")[0].startswith("17.")
    assert database.sql(ORDER) == order
    assert database.sql(
        "select count(*) from notes where text % md5('7')") != ["0"]
    replace(database, "its undo", "restore", "/shop/db", "--undo")
    assert database.sql("show server_version")[0].startswith("15.")


def postgres_upgrade(cluster):
    """A database of the previous release gets TLS, and is upgraded to 17."""
    database = create_old_database(cluster)
    upgrade_operator(cluster, database)
    rebuild_image(cluster, database)
    upgrade_under_writes(cluster, database)
