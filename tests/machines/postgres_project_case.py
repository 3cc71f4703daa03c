# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A project's token brings a project up whose file has a database."""
import json

from host import REGISTRY, until
from postgres_site import Database, add_repository
from workload import TENANT

DATABASE = {"instances": 2, "size": "1GiB", "mem": 512, "cpus": 0.1,
            "extensions": ["vector"]}
URL = "${DB_URL:-postgres://postgres:dev@db/postgres}"
MIGRATION = ('psql "$$DATABASE_URL" -c "create table if not exists rows (name '
             'text, place vector)"')
# A primary that starts calls a function of this name, as the superuser.
TRAP = """alter database app set search_path = public, pg_catalog;
create function public.to_regclass(text) returns regclass language sql
  as 'alter role app superuser; select null::regclass'"""


class Project:
    def __init__(self, cluster, name="shop", tenant=""):
        self.cluster, self.name, self.tenant = cluster, name, tenant
        self.token = f"{tenant}{name}"
        (cluster.directory / f"{self.token}.token").write_text(cluster.agora(
            "token", "create", f"--project={name}", tenant=tenant))
        self.database = Database(cluster, path=f"/{name}/db", token=self.token)

    def tool(self, *words):
        return self.cluster.tool(*words, token=self.token)

    def must(self, *words):
        return self.cluster.agora(*words, token=self.token)

    def up(self, *flags, image="postgres:17", plain=False, **keys):
        client = {"image": f"{REGISTRY}/patroni", "init": True,
                  "environment": {"DATABASE_URL": URL}}
        database = {"image": image, "environment": {"POSTGRES_PASSWORD": "dev"},
                    "volumes": ["data:/var/lib/postgresql/data"],
                    "x-agora": {"postgres": {**DATABASE, **keys}}}
        services = {
            "db": {**client, "command": "sleep 9999"} if plain else database,
            "web": {**client, "command": "sleep 9999"}}
        if not plain:
            services["migrate"] = {
                **client, "command": ["sh", "-c", MIGRATION], "restart": "no",
                "depends_on": {"db": {"condition": "service_healthy"}}}
        (self.cluster.directory / "compose.yaml").write_text(json.dumps(
            {"services": services, "volumes": {"data": {}}}))
        return self.tool("up", "-p", self.name, "--wait", *flags)

    def must_come_up(self, **keys):
        done = self.up(**keys)
        assert done.returncode == 0, done.stderr
        return done

    def sql(self, query):
        """As its service does, with nothing but the URL."""
        return self.must("exec", f"/{self.name}/web", "--", "sh", "-c",
                         'psql "$DATABASE_URL" -qAtc "$0"', query).split()


def mirror_debian(cluster):
    """These machines have no route to Debian, so the stand-in gets its name."""
    cluster.hosts[0].shell(f"skopeo copy docker://{REGISTRY}/patroni "
                           f"docker://{REGISTRY}/library/debian:trixie-slim")
    for host in cluster.hosts:
        host.shell("printf '[[registry]]\\nprefix = \"docker.io\"\\nlocation = "
                   f"\"{REGISTRY}\"\\n' >/etc/containers/registries.conf")


def refuse_mistakes(shop):
    assert shop.up(plain=True).returncode == 0
    assert "agora-postgres import" in shop.up().stderr
    shop.must("app", "destroy", "/shop/db", "--wait")
    for reason, keys in (("postgres:17", {"image": "postgres:16"}),
                         ("no key", {"base": "mine"}),
                         ("missing", {"backup": "missing"})):
        done = shop.up(**keys)
        assert done.returncode == 1 and reason in done.stderr, done.stderr
    assert not shop.database.must("list")


def use_with_token(cluster, shop):
    database = shop.database
    shop.sql("insert into rows values ('kept', '[1,2]')")
    assert "/shop/db: ready" in database.must("show", "/shop/db")
    assert database.must("psql", "/shop/db", "--", "-Atc",
                         "select current_user").split() == ["app"]
    database.must("backup", "/shop/db")
    assert " full " in database.must("backups", "/shop/db")
    (cluster.directory / "shop.sql").write_text(
        database.must("dump", "/shop/db"))
    shop.sql("delete from rows")
    database.must("import", "/shop/db", "shop.sql", "--replace")
    assert shop.sql("select name from rows") == ["kept"]
    assert database.tool("delete", "/shop/db", "--yes").returncode == 1
    database.must("delete", "/shop/db-undo", "--yes")
    database.must("rotate", "/shop/db")
    assert shop.sql("select name from rows") == ["kept"]


def keep_apart(cluster, shop):
    """A superuser could read the repository's keys."""
    variables = shop.must("run", "--like", "/shop/db", "--mem=256", "--", "env")
    assert "REPOSITORY" not in variables and "SUPERUSER" not in variables
    assert "superuser" not in shop.must("secret", "list")
    assert shop.tool("exec", "/shop/db", "--", "true").returncode != 0
    assert "only for the project" in shop.tool(
        "framework", "call", "agora-postgres", "PATCH", "/databases/shop/db",
        "--json={}").stderr
    other = Project(cluster, "staging").database
    assert not other.must("list")
    assert "only for the project" in other.tool("show", "/shop/db").stderr
    assert cluster.tool("run", "--network=cluster", "--", "pg_isready", "-h",
                        "db.shop").returncode == 2
    assert "agora-postgres delete /shop/db" in cluster.tool(
        "app", "destroy", "/shop", "--group").stderr
    assert "agora-postgres" not in cluster.agora("project", "list")


def outlive_releases(shop):
    assert "cannot shrink" in shop.must_come_up(size="512MiB").stderr
    assert shop.tool("project", "rollback", "shop", "1").returncode == 1
    shop.sql(TRAP)
    shop.must("down", "-p", "shop")
    assert not shop.cluster.read("tasks", "--app=/shop/db")["tasks"]
    shop.must_come_up()
    assert shop.sql("select name from rows") == ["kept"]
    assert shop.sql("show is_superuser") == ["off"]
    shop.must("project", "remove", "shop")
    assert "/shop/" not in shop.cluster.agora("app", "list")


def postgres_project(cluster):
    """A Compose file has a database, also that of a tenant."""
    mirror_debian(cluster)
    add_repository(cluster)
    shop = Project(cluster)
    refuse_mistakes(shop)
    shop.must_come_up(backup="offsite")
    use_with_token(cluster, shop)
    keep_apart(cluster, shop)
    outlive_releases(shop)
    cluster.agora("tenant", "create", TENANT)
    cluster.agora("policy", "set", TENANT, "--user-namespace")
    wiki = Project(cluster, "wiki", TENANT)
    wiki.must_come_up(instances=1)
    assert wiki.sql("select '[3,4]'::vector <-> '[0,0]'") == ["5"]
    until("it is ready", lambda: wiki.database.view().get("state") == "ready")
