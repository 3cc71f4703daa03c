# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""A database of agora-postgres, a writer on each machine, and their judge."""
import collections
import json
import pathlib
import re
import shlex
import shutil
import tarfile

import internet
from compose_images import ROOT
from host import HERE, REGISTRY, until
from images import entry, link
from real_images import directory, files, programs

UNPACKED = HERE.parents[1] / "build/patroni"
MEMBER_ROOT = HERE.parents[1] / "build/roots/postgres-member"
# Each machine unpacks the image, so it lacks the JIT compiler and the manuals.
UNUSED = re.compile(
    r"(dev|proc|var/(cache|lib|log)|usr/share/(doc|man|locale|i18n|perl))/"
    r"|.*/(libLLVM|libz3|llvmjit|bitcode|libperl|perl/|gconv/)")
Row = collections.namedtuple("Row", "name timeline began ended")


def publish_base(cluster):
    """That of make_member_root. It trusts the site, as if a public CA had."""
    layer = []
    for path in sorted(MEMBER_ROOT.rglob("*")):
        name = str(path.relative_to(MEMBER_ROOT))
        if UNUSED.match(name):
            continue
        mode = path.lstat().st_mode & 0o1777
        if name == "etc/ssl/certs/ca-certificates.crt":
            path = internet.site_certificate(cluster)
        layer.append(link(name, str(path.readlink())) if path.is_symlink()
                     else entry(name, type=tarfile.DIRTYPE, mode=mode)
                     if path.is_dir()
                     else entry(name, path.read_bytes(), mode=mode))
    internet.publish_image(cluster, "patroni", layer, has_base=False,
                           Env=["PATH=/usr/bin:/bin"])


def publish_old_base(cluster):
    """Of Debian 12's packages, from which release 0.24 has built its image."""
    python = pathlib.Path("/usr/bin/python3")
    packages = pathlib.Path("/usr/lib/python3/dist-packages")
    home = max(pathlib.Path("/usr/lib/postgresql").iterdir())
    tops = [f"/usr/lib/{python.resolve().name}", "/usr/share/postgresql",
            "/usr/lib/locale/C.utf8", *(packages / name for name in (
                "dateutil", "pkg_resources", "prettytable", "psutil",
                "psycopg2", "requests", "urllib3", "yaml", "wcwidth", "certifi",
                "chardet", "charset_normalizer", "idna"))]
    paths = {file for top in tops for file in pathlib.Path(top).rglob("*")
             if not {"test", "tests", "man"} & set(file.parts)}
    modules = {one for one in paths if one.suffix == ".so"}
    layer = [
        *programs(ROOT, python, *modules, *(home / "bin").iterdir(),
                  home / "lib/plpgsql.so", home / "lib/dict_snowball.so",
                  home / "lib/libpqwalreceiver.so", "/usr/bin/openssl",
                  home / "lib/pg_stat_statements.so", home / "lib/pg_trgm.so"),
        *programs(UNPACKED, "usr/bin/pgbackrest"),
        *files(ROOT, paths - modules | {
            packages / "six.py", pathlib.Path("/usr/lib/ssl/openssl.cnf"),
            pathlib.Path("/etc/ssl/certs/ca-certificates.crt")}),
        *files(UNPACKED, [UNPACKED / "usr/bin/patroni",
                          *UNPACKED.glob("usr/lib/python3/**/*")]),
        entry("etc/passwd", b"root:x:0:0::/root:/bin/sh\n"
              b"nobody:x:65534:65534::/nonexistent:/bin/false\n"),
        directory("usr/share/zoneinfo"), directory("tmp", mode=0o1777)]
    internet.publish_image(
        cluster, "patroni-15",
        [*{one[0].name: one for one in layer}.values()],
        Env=["PATH=/usr/bin:/bin"])


def mount_repository(cluster, host):
    host.boot_script = (f"mount --bind --mkdir {cluster.directory}/offsite "
                        "/srv/offsite")
    host.shell(host.boot_script)


def add_repository(cluster):
    """All machines mount one directory, as they would from an NFS server."""
    share = cluster.directory / "offsite"
    share.mkdir()
    share.chmod(0o777)
    for host in cluster.hosts:
        mount_repository(cluster, host)
        host.stop("agent")
        host.start("agent", **{"allowed-host-paths": "/srv/offsite"})
    cluster.agora("policy", "set", "services", "--users=nobody",
                  "--host-paths=/srv/offsite")
    (cluster.directory / "password").write_text("sesame")
    cluster.agora("repository", "add", "offsite", "/srv/offsite",
                  "--password-file=password")


class Database:
    def __init__(self, cluster, tenant="", path="/shop/db", token="admin"):
        self.cluster, self.tenant, self.path = cluster, tenant, path
        self.token = token

    def tool(self, *words, **options):
        return self.cluster.tool(*words, tenant=self.tenant, token=self.token,
                                 program="agora-postgres", **options)

    def must(self, *words, **options):
        done = self.tool(*words, **options)
        assert done.returncode == 0, f"{words}: {done.stdout} {done.stderr}"
        return done.stdout

    def create(self, *flags):
        self.must("create", self.path, f"--base-image={REGISTRY}/patroni",
                  "--size=1GiB", "--mem=512", "--cpus=0.1", "--allow=/", *flags)

    def start_writers(self):
        self.sql("create table rows (name text primary key)")
        for host in self.cluster.hosts:
            shutil.copy(HERE / "row_writer.py", host.disk)
        file = self.cluster.directory / "writer.json"
        file.write_text(json.dumps({
            "id": "/shop/writer", "daemon": True, "network": "cluster",
            "cmd": "exec /usr/bin/python3 /srv/row_writer.py", "cpus": 0.01,
            "env": {"PGPASSWORD": {"secret": "shop/db/password"}}}))
        self.cluster.agora("app", "deploy", file, "--wait", tenant=self.tenant)

    def client(self, command, name="db"):
        return self.cluster.insist(
            "run", "--network=cluster",
            f"--secret=PGPASSWORD=shop/{name}/password", "--", "sh", "-c",
            f"export PGHOST={name}.shop PGUSER=app; {command}",
            tenant=self.tenant)

    def sql(self, query, name="db"):
        return self.client(f"psql -qAtc {shlex.quote(query)}", name).split()

    def as_superuser(self, *queries):
        return self.must("psql", self.path, "--", "-U", "postgres", "-qAt",
                         *(f"--command={query}" for query in queries)).split()

    def view(self):
        done = self.tool("show", self.path, "--json")
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def await_ready(self):
        return until("the database is ready", lambda: (
            view := self.view()).get("state") == "ready" and view, 300)

    def machine_of(self, role):
        address = next(one["host"] for one in self.await_ready()["members"]
                       if one["role"] == role)
        return next(one for one in self.cluster.hosts if one.address == address)

    def acknowledged(self):
        """From the writers' own files, in the order of their answers."""
        lines = (line.split() for host in self.cluster.hosts for file
                 in host.data.glob("agent/sandboxes/*/*/shop_writer*/*/stdout")
                 if not file.parent.is_symlink()
                 for line in file.read_text().splitlines(keepends=True)
                 if line.startswith("row ") and line.endswith("\n"))
        return sorted((Row(name, int(timeline), float(began), float(ended))
                       for _, name, timeline, began, ended in lines),
                      key=lambda row: row.ended)

    def lost_rows(self):
        acknowledged = {row.name for row in self.acknowledged()}
        return acknowledged - set(self.sql("table rows"))

    def violations(self):
        rows = self.acknowledged()
        assert rows, "no row was acknowledged"
        lost = {row.name for row in rows} - set(self.sql("table rows"))
        first = {row.timeline: row.ended for row in reversed(rows)}
        stale = [row for row in rows if any(
            timeline > row.timeline and ended < row.began
            for timeline, ended in first.items())]
        return ([f"{len(lost)} acknowledged rows are lost"] * bool(lost)
                + [f"an old primary acknowledged {len(stale)}"] * bool(stale))
