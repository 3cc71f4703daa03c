# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A shop outlives an upgrade, a release, a machine and its whole site.

The operator follows the manual, from a laptop that reaches only port 443. The
judge knows the customers' acknowledgements, the machines' processes, and the
names of the repository's files.
"""
import contextlib
import json
import logging
import pathlib
import re
import shlex
import shutil
import time

import compose_images
import internet
from compose_case import ALTER, CREATE, PROJECT, UP
from customers import Customers, count_lost
from host import REGISTRY, until
from https_case import use_https
from lifecycle_cases import (add_server, install_previous_release,
                             upgrade_machines)
from outages import RETRIED_AFTER, UNROUTED_WITHIN, leading_machine, lose
from postgres_site import (Database, add_repository, mount_repository,
                           publish_base)
from production import printed_tokens
from remote_laptop import NAME, URL, RemoteLaptop
from story_case import CERTIFICATE_SECONDS, DOMAIN, dead
from verdict import FAILED, SHORT

# Volumes without a replica are on the worker, so that any server may be lost.
WORKER_FLAG = "--agent-setting=attributes=disk:ssd"
ON_WORKER = {"placement": {"constraints": ["node.labels.disk == ssd"]}}
REPOSITORY_FLAG = "--agent-setting=allowed-host-paths=/srv/offsite"
BACKUP = {"schedule": "0 * * * *", "to": "offsite",
          "command": "pg_dumpall -U postgres"}
SOURCES = {
    "Dockerfile": f"""FROM {REGISTRY}/app
        COPY pay /srv/cgi-bin/
        COPY ledger /bin/""",
    "ledger": """#!/bin/sh -e
        export PGCONNECT_TIMEOUT=5 PGPASSWORD=$LEDGER_PASSWORD
        exec psql -qAt -v ON_ERROR_STOP=1 -h "$LEDGER" -U app "$@" """,
    "pay": """#!/bin/sh -e
        row=$(ledger -c 'insert into payments default values returning id' \\
                     -c 'select pg_walfile_name(pg_current_wal_lsn())')
        printf 'Content-Type: text/plain\\r\\n\\r\\n%s' "$RELEASE $row" """}
# Of the scripts that the customers call.
QUERIES = {"order": ("sql", "select id from orders"),
           "pay": ("ledger", "-c", "select id from payments")}
APP_COMMAND = re.compile(
    r"httpd -f|postgres -h|redis-server|/bin/sh -e /\S*bin/work"
    r"|\S*python3 -S /srv/server.py")


class Shop:
    """The project of compose_case.py, and its operator's commands."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.laptop = RemoteLaptop(cluster, cluster.clients.trust, [DOMAIN])
        self.customers = Customers(cluster)
        self.worker = cluster.hosts[-1]
        self.web = {"x-agora": {"domains": [DOMAIN]}}
        self._is_logged_in = False
        (self.laptop.home / "compose.yaml").write_text(PROJECT)

    def agora(self, *words):
        """Until the cluster has a name, it runs on a server, as through SSH."""
        if self._is_logged_in:
            output = self.laptop.must("agora", *words, timeout=600)
        else:
            output = self.cluster.masters[0].shell(
                f"cd {self.laptop.home}; {shlex.join(['agora', *words])}")
        logging.info("agora %s: %.900r", " ".join(words), output)
        return output

    def postgres(self, *words):
        logging.info("%s", self.laptop.must("agora-postgres", *words,
                                            timeout=600))

    def log_in(self, invitation):
        for server in self.cluster.masters:
            self.laptop.resolve_first(server)
            until(f"{server.address} serves the name", lambda: self.laptop.run(
                "curl", "-sf", f"{URL}/health")[0] == 0)
        self._is_logged_in = True
        self.laptop.must("agora", "login", invitation)

    def up(self, release, migration=ALTER):
        (self.laptop.home / ".env").write_text(
            f"REGISTRY={REGISTRY}\nPASSWORD=sesame\nRELEASE={release}\n"
            f"MIGRATION={migration}\n")
        (self.laptop.home / "compose.override.yaml").write_text(json.dumps({
            "services": {
                "web": self.web, "queue": {"deploy": ON_WORKER},
                "db": {"deploy": ON_WORKER, "x-agora": {"backup": BACKUP}}},
            "volumes": dict.fromkeys(("rows", "queue"), {
                "x-agora": {"host": self.worker.address}})}))
        self.agora(*UP, *["--build"] * ("build" in self.web))

    def release(self, number):
        self.cluster.clients.mark_fault(f"release {number}")
        self.up(number)
        until(f"release {number} answers", lambda: str(number)
              == self.customers.await_row("order").release)

    def use_ledger(self, name, release):
        self.web["x-agora"]["env"] = {
            "LEDGER": name,
            "LEDGER_PASSWORD": {"secret": f"store/{name}/password"}}
        self.up(release)

    def revoke_lost_tokens(self):
        """A server's tokens have its address in their names."""
        alive = {server.address for server in self.cluster.masters}
        records = json.loads(self.agora("-o", "json", "token", "list"))
        for holder in (one["token"]["principal"] for one in records["records"]):
            _, is_a_servers, address = holder["name"].partition("@")
            if is_a_servers and address not in alive:
                self.agora("token", "revoke", "--force", holder["id"])

    def in_web(self, *words):
        return self.agora("exec", "/store/web", "--", *words)

    def back_up_orders(self):
        """Returns the orders that this backup must have."""
        rows = list(self.customers.rows["order"])
        self.agora("volume", "backup", "/store/db")
        return rows

    def lost(self, name, rows=None):
        rows = list(self.customers.rows[name] if rows is None else rows)
        assert rows, f"/cgi-bin/{name} has acknowledged nothing"
        return count_lost(rows, self.in_web(*QUERIES[name]).split())

    def check_rows(self, moment, *names):
        for name in names:
            assert not (count := self.lost(name)), (
                f"{count} acknowledged rows of /cgi-bin/{name} are lost "
                f"after {moment}")


def start_with_init(cluster):
    install_previous_release(cluster)
    internet.start_ca(cluster, CERTIFICATE_SECONDS)
    cluster.start(*internet.ACME_FLAGS, worker_flags=[WORKER_FLAG])


def open_shop(cluster):
    use_https(cluster)
    compose_images.publish(cluster)
    publish_base(cluster)
    add_repository(cluster)
    cluster.settle()
    shop = Shop(cluster)
    shop.up(1, CREATE)
    shop.customers.use(cluster.masters, "order")
    return shop


def app_processes(cluster):
    """The command of each app's main process, by its id."""
    commands, parents = {}, {}
    for pid in (pid for host in cluster.hosts for pid in host.processes()):
        with contextlib.suppress(OSError):
            process = pathlib.Path(f"/proc/{pid}")
            command = (process / "cmdline").read_text().replace("\0", " ")
            parents[pid] = int(re.search(
                r"PPid:\s*(\d+)", (process / "status").read_text())[1])
            if APP_COMMAND.match(command):
                commands[pid] = command
    return {pid: command for pid, command in commands.items()
            if parents[pid] not in commands}


def upgrade(cluster, shop):
    """docs/upgrading.md and docs/operating/remote-access.md."""
    leading_machine(cluster)
    before = app_processes(cluster)
    # Nine instances of the usual services, and the project's five.
    assert len(before) == 14, before
    cluster.clients.mark_fault("the upgrade")
    upgrade_machines(cluster)
    shop.agora("name", "set", NAME)
    shop.log_in(
        shop.agora("token", "create", "--invite", "--level=admin").strip())
    shop.up(1, CREATE)
    after = app_processes(cluster)
    assert after == before, f"restarted: {before.items() ^ after.items()}"
    shop.check_rows("the upgrade", "order")
    cluster.notes.append(f"the upgrade kept all {len(before)} processes")


def protect_site(cluster, shop):
    """docs/operating/lost-site.md. The laptop keeps what no backup has."""
    shutil.copy(cluster.masters[0].data / "master/security/cluster.key",
                shop.laptop.home)
    shutil.copy(cluster.directory / "password", shop.laptop.home)
    shop.agora("backup", "--to", "offsite")


def ship_release(shop):
    """docs/running/builds.md. No registry gets this image."""
    folder = shop.laptop.home / "web"
    folder.mkdir()
    for name, text in SOURCES.items():
        (folder / name).write_text(text + "\n")
        (folder / name).chmod(0o755)
    shop.web["build"] = "web"
    shop.release(2)


def add_ledger(cluster, shop):
    """docs/running/postgres.md. Its members go to the three servers."""
    cluster.clients.mark_fault("the new database")
    shop.agora("deactivate", shop.worker.address)
    shop.postgres("create", "/store/ledger", "--backup=offsite", "--size=1GiB",
                  "--mem=512", "--cpus=0.1", f"--base-image={REGISTRY}/patroni")
    shop.agora("reactivate", shop.worker.address)
    shop.agora("backup", "--to", "offsite")
    shop.use_ledger("ledger", 3)
    shop.in_web("ledger", "-c", "create table payments (id serial)")
    shop.customers.use(cluster.masters, "pay")


def rent_machine(cluster):
    host = cluster.add_host()
    mount_repository(cluster, host)
    internet.trust_registry(cluster, host)
    return host


def lose_server(cluster, shop):
    """It has the primary and the leader. See docs/operating/machines.md."""
    clients, customers = cluster.clients, shop.customers
    ledger = Database(cluster, path="/store/ledger")
    until("there are payments to lose", lambda: len(customers.rows["pay"]) > 50)
    victim = ledger.machine_of("primary")
    cluster.lead_from(victim)
    number = cluster.member_number(victim)
    cluster.masters.remove(victim)
    customers.use(cluster.masters, "order")
    clients.remove_balancer(victim.address)
    internet.point_domains_at(cluster.masters[0])
    clients.allow(FAILED, seconds=UNROUTED_WITHIN, service="order")
    failover = clients.allow(FAILED, service="pay")
    lose(cluster, victim, dead(cluster, victim), UNROUTED_WITHIN, RETRIED_AFTER)
    failover.end = customers.await_row("pay").began
    shop.agora("gone", "--force", victim.address)
    shop.agora("masters", "remove", str(number))
    shop.revoke_lost_tokens()
    cluster.tokens["server"] = shop.agora(
        "token", "create", "--join", "server").strip()
    add_server(cluster, rent_machine(cluster), REPOSITORY_FLAG)
    shop.laptop.resolve_first(cluster.masters[-1])
    customers.use(cluster.masters, "order")
    ledger.await_ready()
    shop.check_rows("the loss of a server", *QUERIES)
    cluster.notes.append("the loss of the primary's server paused payments for "
                         f"{customers.longest_pause('pay'):.1f} s")


def newest_archived_wal(cluster):
    return max(file.name[:24] for file in cluster.directory.glob(
        "offsite/agora-postgres/archive/*/*/*/*.zst"))


def lose_site(cluster, shop):
    """It comes amid the customers' writes, and spares only the repository."""
    row = shop.customers.await_row("pay")
    until("it is archived", lambda: newest_archived_wal(cluster) >= row.wal)
    cluster.clients.mark_fault("the loss of the site")
    for server in cluster.masters:
        cluster.clients.remove_balancer(server.address)
    shop.customers.await_row("pay")
    outage = cluster.clients.allow(FAILED, SHORT)
    while cluster.hosts:
        host = cluster.hosts.pop()
        cluster.clients.lost.add(host.address)
        host.power_off()
        assert not host.crashes(), host.crashes()
    shop.customers.servers = []
    return outage


def restore_site(cluster, shop):
    """docs/operating/lost-site.md, on machines with new addresses."""
    first, *others = cluster.masters = [rent_machine(cluster) for _ in range(3)]
    output = first.shell(cluster.setup_command(
        first, "init", "--restore=/srv/offsite", REPOSITORY_FLAG,
        f"--key-file={shop.laptop.home}/cluster.key",
        f"--password-file={shop.laptop.home}/password"))
    logging.info("%s", output)
    cluster.tokens = printed_tokens(output)
    cluster.copy_credentials()
    for host in others:
        cluster.join(host, "server", REPOSITORY_FLAG)
    shop.worker = rent_machine(cluster)
    cluster.join(shop.worker, "worker", REPOSITORY_FLAG, WORKER_FLAG)
    internet.point_domains_at(first)
    shop.log_in(cluster.tokens["login"])
    shop.revoke_lost_tokens()
    shop.agora("volume", "forget", "/store/queue")
    shop.agora("volume", "restore", "--all")
    shop.postgres("restore", "/store/ledger", "--lost")
    shop.agora("backup", "--to", "offsite")
    shop.use_ledger("ledger", 3)


def judge_restore(cluster, shop, saved_orders, wal):
    """Rows that are newer than the repository may be lost, and no others."""
    rows = shop.customers.rows
    saved = {"order": saved_orders,
             "pay": [row for row in rows["pay"] if row.wal <= wal]}
    for name in saved:
        cluster.notes.append(
            f"/cgi-bin/{name}: the site's loss cost {shop.lost(name)} of "
            f"{len(rows[name])} rows; {len(saved[name])} had to survive")
    rows.update(saved)
    shop.check_rows("the restore of the site", *QUERIES)


def restore_wrong_backup(cluster, shop, moment):
    """A judge that misses this mistake would miss any other loss too."""
    shop.agora("volume", "restore", "/store/db", "--at", moment)
    assert (count := shop.lost("order")), "the judge has noticed nothing"
    cluster.notes.append(f"as expected, the old backup lacks {count} orders")
    shop.agora("volume", "restore", "/store/db", "--undo")
    shop.check_rows("the undo", "order")


def whole_story(cluster):
    """An upgrade, a release, PostgreSQL; a server and then the site is lost."""
    shop = open_shop(cluster)
    customers = shop.customers
    with customers.writing("order"):
        shop.back_up_orders()
        before_upgrade = time.strftime("%F %T")
        upgrade(cluster, shop)
        protect_site(cluster, shop)
        ship_release(shop)
        add_ledger(cluster, shop)
        with customers.writing("pay"):
            lose_server(cluster, shop)
            saved_orders = shop.back_up_orders()
            outage = lose_site(cluster, shop)
    wal = newest_archived_wal(cluster)
    restore_site(cluster, shop)
    judge_restore(cluster, shop, saved_orders, wal)
    customers.use(cluster.masters, "order")
    for server in cluster.masters:
        cluster.clients.add_balancer(server.address)
    cluster.settle()
    outage.end = time.monotonic()
    with customers.writing("order"), customers.writing("pay"):
        shop.release(4)
    shop.check_rows("a release on the new site", *QUERIES)
    restore_wrong_backup(cluster, shop, before_upgrade)
