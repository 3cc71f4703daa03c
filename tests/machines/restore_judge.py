# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Backs PostgreSQL up under pgbench, and restores each backup as users do.

The clients run on the worker, and use Compose's port at a server.
"""
import dataclasses
import subprocess

from compose_images import postgres_home
from host import until
from marked_shop import PASSWORD
from pgbench import SUMS
from production import Production
from verdict import SLOW

APP = "/store/db"


@dataclasses.dataclass
class Backup:
    """`least` and `most` count the transactions before and after it."""
    id: str
    least: int
    most: int


def start_client(cluster: Production, program: str,
                 *words: str) -> subprocess.Popen[str]:
    with cluster.hosts[-1].entered():
        return subprocess.Popen(
            [postgres_home() / "bin" / program, *words, "postgres"], text=True,
            env={"PGHOST": cluster.masters[0].address, "PGUSER": "postgres",
                 "PGPASSWORD": PASSWORD, "PGCONNECT_TIMEOUT": "10"},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def run_client(cluster: Production, program: str, *words: str) -> str:
    client = start_client(cluster, program, *words)
    try:
        output = client.communicate(timeout=300)[0].strip()
    finally:
        client.kill()
    assert client.returncode == 0, f"{program}: {output[:200]}"
    return output


def query(cluster: Production, text: str) -> str:
    return run_client(cluster, "psql", "-XqAtc", text)


def count_transactions(cluster: Production) -> int:
    return int(query(cluster, "select count(*) from pgbench_history"))


def start_pgbench(cluster: Production) -> subprocess.Popen[str]:
    """A checkpoint during a copy breaks it, unless the copy is of one moment.

    Reading a real database outlasts a checkpoint. This one is read within a
    second, so one in ten of the commands is a checkpoint.
    """
    run_client(cluster, "pgbench", "-iqs2")
    script = cluster.directory / "checkpoint.sql"
    script.write_text("checkpoint")
    return start_client(cluster, "pgbench", "-nc2", "-T36000",
                        "--builtin=tpcb-like@9", f"--file={script}@1")


def back_up(cluster: Production, previous: int) -> Backup:
    least = until("pgbench commits", lambda: (
        count := count_transactions(cluster)) > previous and count)
    cluster.agora("volume", "backup", APP)
    most = count_transactions(cluster)
    newest = cluster.read("volume", "backups", APP)["backups"][-1]
    return Backup(newest["id"], least, most)


def check_restore(cluster: Production, backup: Backup) -> None:
    cluster.agora("volume", "restore", APP, "--backup", backup.id)
    until("it takes clients", lambda: start_client(
        cluster, "pg_isready", "-qd").wait() == 0)
    *sums, count = map(int, query(cluster, SUMS).split("|"))
    assert len(set(sums)) == 1, f"the sums differ: {sums}"
    # The upper limit tells the backup from the data that it was to replace.
    assert backup.least <= count <= backup.most, (
        f"{count} transactions, instead of {backup.least} to {backup.most}")
    run_client(cluster, "pg_amcheck", "--heapallindexed", "--install-missing")


def judge_restores(cluster: Production) -> tuple[str, list[str]]:
    backups, faults = [], []
    # All machines share the cores, which pgbench fills.
    with cluster.allowing(SLOW):
        bench = start_pgbench(cluster)
        try:
            for number in range(cluster.options.backups):
                try:
                    backups.append(
                        back_up(cluster, backups[-1].most if backups else 0))
                except AssertionError as error:
                    faults.append(f"backup {number + 1} has failed: {error}")
            if bench.poll() is not None:
                faults.append(f"pgbench has ended: {bench.stdout.read()}")
        finally:
            bench.kill()
        committed = count_transactions(cluster)
        for backup in backups:
            try:
                check_restore(cluster, backup)
            except AssertionError as error:
                faults.append(f"backup {backup.id[:8]}: {error}")
    return (f"restored {len(backups)} backups, made during {committed} "
            "transactions"), faults
