# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A Django site is built and released by the tool and by curl, under load."""
import contextlib
import pathlib
import re
import statistics
import subprocess

import compose_images
import internet
from compose_case import Store, seconds_of
from compose_images import ROOT
from host import REGISTRY
from outages import RETRIED_AFTER, lose
from real_images import files, programs

FILES = {
    ".dockerignore": ".git\ncompose.yaml",
    "Dockerfile": f"""FROM {REGISTRY}/django
WORKDIR /app
COPY . .
RUN python3 -m compileall -q .
ENV DJANGO_SETTINGS_MODULE=shop.settings
CMD ["python3", "-m", "gunicorn", "-b", ":8000", "shop.urls"]
""",
    "compose.yaml": f"""
name: ship
x-app: &app
  build: .
  environment: {{PASSWORD: "${{PASSWORD:?}}"}}
services:
  db:
    image: {REGISTRY}/postgres
    environment: {{POSTGRES_PASSWORD_FILE: /run/secrets/password}}
    secrets: [password]
    volumes: ["rows:/var/lib/postgresql/data"]
    healthcheck: {{test: pg_isready -U postgres}}
  migrate:
    <<: *app
    command: python3 -m django migrate
    depends_on: {{db: {{condition: service_healthy}}}}
  web:
    <<: *app
    ports: [{{published: 3000, target: 8000, app_protocol: http}}]
    deploy: {{replicas: 2}}
    healthcheck: {{test: wget -qO- 127.0.0.1:8000/version, start_period: 60s}}
    depends_on: {{migrate: {{condition: service_completed_successfully}}}}
  report:
    <<: *app
    command: cat shop/version.py
    x-agora: {{schedule: "@yearly"}}
secrets:
  password: {{environment: PASSWORD}}
volumes: {{rows: {{}}}}
""",
    "shop/__init__.py": "",
    "shop/migrations/__init__.py": "",
    "shop/models.py": "",
    "shop/settings.py": """import os
SECRET_KEY, ALLOWED_HOSTS, ROOT_URLCONF = "test", ["*"], "shop.urls"
INSTALLED_APPS, TIME_ZONE = ["shop"], None
DATABASES = {"default": {
    "ENGINE": "django.db.backends.postgresql", "HOST": "db", "NAME": "postgres",
    "USER": "postgres", "PASSWORD": os.environ["PASSWORD"]}}
""",
    "shop/urls.py": """from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpResponse
from django.urls import path
from shop.version import VERSION


def order(request):
    with connection.cursor() as cursor:
        cursor.execute("insert into orders default values returning id")
        return HttpResponse(f"{VERSION} {cursor.fetchone()[0]}")


application = get_wsgi_application()
urlpatterns = [path("cgi-bin/order", order),
               path("version", lambda request: HttpResponse(VERSION))]
"""}
MIGRATION = """from django.db import migrations


class Migration(migrations.Migration):
    dependencies = {after}
    operations = [migrations.RunSQL({sql!r})]
"""
QUERY = """from django.db import connection
cursor = connection.cursor()
cursor.execute("select id from orders")
print(*(row[0] for row in cursor))"""


def publish_django(cluster):
    """Of this machine's Python, Django, psycopg2 and gunicorn."""
    python = pathlib.Path("/usr/bin/python3")
    library = pathlib.Path("/usr/lib", python.resolve().name)
    packages = pathlib.Path("/usr/lib/python3/dist-packages")
    paths = {file for top in (library, *(packages / name for name in (
        "django", "asgiref", "sqlparse", "pytz", "psycopg2", "gunicorn",
        "pkg_resources", "packaging"))) for file in top.rglob("*")
        if not {"test", "__pycache__"} & set(file.parts[:-1])
        and (file.suffix not in (".po", ".mo") or "en" in file.parts)}
    paths.update(pathlib.Path("/usr/share/zoneinfo", name) for name in (
        "tzdata.zi", "zone1970.tab", "zone.tab", "UTC"))
    modules = {one for one in paths if one.suffix == ".so"}
    internet.publish_image(
        cluster, "django",
        [*programs(ROOT, python, *modules), *files(ROOT, paths - modules)],
        Env=["PATH=/usr/bin:/bin"])


class Site(Store):
    def __init__(self, cluster):
        self._cluster, self._addresses, self.orders = cluster, [], set()
        self.folder = cluster.directory / "ship"
        self.token = cluster.agora("token", "create", "--project=ship").strip()
        (cluster.directory / "ship.token").write_text(self.token)
        self.up_words = "up", "--wait", "-f", self.folder / "compose.yaml"
        self.folder.mkdir()
        self.git("init")
        self.agora("project", "set", "ship", "PASSWORD=sesame")

    def agora(self, *words):
        return self._cluster.agora(*words, token="ship")

    def git(self, *words):
        return subprocess.check_output(
            ["git", "-c", "user.name=ci", "-c", "user.email=ci@example.com",
             "-C", self.folder, *words], stderr=subprocess.DEVNULL)

    def commit(self, version, changes=(), migration=None):
        changes = {**dict(changes), "shop/version.py": f"VERSION = {version}"}
        if migration:
            changes[f"shop/migrations/m{version}.py"] = MIGRATION.format(
                after=[("shop", "m1")] * (version > 1), sql=migration)
        for name, text in changes.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text + "\n")
        self.git("add", "--all")
        self.git("commit", "-m", f"Version {version}")

    def up(self):
        """Returns the machine that has built it."""
        done = self._cluster.tool(*self.up_words, token="ship")
        assert done.returncode == 0, done.stderr
        self._addresses = re.findall(r"[\d.]+:3000", done.stdout)
        address = re.search(r"building \S+ on (\S+)", done.stderr)[1]
        return next(one for one in self._cluster.hosts
                    if one.address == address)

    def curl(self, server):
        return subprocess.run(
            ["curl", "-sS", "--fail-with-body", "--oauth2-bearer", self.token,
             "--cacert", self._cluster.directory / "ca.pem", "-T", "-",
             f"https://{server.address}:5050/agora/v1/projects/ship"],
            input=self.git("archive", "HEAD"), capture_output=True, timeout=600)

    def check_version(self, version):
        self.await_release(version)
        self.agora("job", "run", "/ship/report", "--wait")
        report = self.agora("job", "logs", "/ship/report")
        assert report.split()[-1] == str(version), report

    def check_orders(self):
        stored = self.agora("run", "--like", "/ship/web", "--", "python3", "-m",
                            "django", "shell", "-c", QUERY)
        assert self.orders <= set(map(int, stored.split())), "orders are lost"


def fail_by_curl(site, server, text):
    with site.under_load(2):
        failed = site.curl(server)
        assert failed.returncode == 22 and text in failed.stdout, failed
    site.git("reset", "--hard", "HEAD^")
    site.check_version(2)


@contextlib.contextmanager
def releases_without(site, cluster, builder):
    """Each of them needs an image on a machine that has not built it."""
    survivor = next(one for one in cluster.masters if one is not builder)
    with builder.powered_off():
        site._addresses = [one for one in site._addresses
                           if not one.startswith(f"{builder.address}:")]
        cluster.insist("project", "rollback", "ship", site.newest, "--wait")
        with site.under_load(5, 6):
            site.commit(6)
            done = site.curl(survivor)
            assert done.returncode == 0, done
        site.check_version(6)
        yield


def ship(cluster):
    """A Django site: edits, failures, a rollback, and its builder's loss."""
    compose_images.publish(cluster)
    publish_django(cluster)
    site = Site(cluster)
    site.commit(1, FILES, "create table orders (id serial)")
    builder = site.up()
    site.check_version(1)
    if builder in site.hosts_of_tasks("ship_db", tenant=""):
        site.agora("volume", "move", "/ship/rows")
        site.check_version(1)
    with site.under_load(1, 2):
        site.commit(2)
        edit = seconds_of(site.up)
    site.check_version(2)
    unchanged = statistics.median(
        seconds_of(site.agora, *site.up_words) for _ in range(5))
    site.commit(3, {"shop/models.py": "def broken("})
    fail_by_curl(site, cluster.masters[1], b"SyntaxError")
    site.commit(4, migration="altr table orders")
    fail_by_curl(site, cluster.masters[2], b"syntax error at or near")
    with site.under_load(2, 5):
        site.commit(5, migration="alter table orders add total int")
        done = site.curl(cluster.masters[0])
        assert done.returncode == 0, done
        site.check_version(5)
        site.newest = int(re.search(rb"is release (\d+)", done.stdout)[1])
        site.agora("project", "rollback", "ship", "--wait")
    site.check_version(2)
    with cluster.clients.avoiding(builder.address):
        lose(cluster, builder, releases_without(site, cluster, builder), 1,
             RETRIED_AFTER)
    site.check_orders()
    cluster.notes.append(
        f"kept all {len(site.orders)} orders; an edit was live after "
        f"{edit:.1f} s, and an unchanged `up` takes {1000 * unchanged:.0f} ms")
    site.agora("down", "-p", "ship", "--volumes")
