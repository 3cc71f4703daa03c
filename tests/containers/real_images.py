# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Builds images of PostgreSQL, nginx and Redis from Debian's packages.

They follow the conventions of the popular images. The packages are unpacked,
not installed, and the layouts are kept in build/real-images.
"""

import hashlib
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile

import images
from images import entry, link, write_layout

CACHE = images.SERVERS.with_name("real-images")
PGDATA = "/var/lib/postgresql/data"

POSTGRES_ENTRYPOINT = b"""#!/bin/sh -e
if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA"
  chown -R postgres "$PGDATA"
  exec gosu postgres "$0" "$@"
fi
chmod 700 "$PGDATA"
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --auth=trust --no-locale --encoding=UTF8
  echo "host all all all trust" >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
  echo "jit = off" >>"$PGDATA/postgresql.conf"
fi
exec "$@"
"""

NGINX_CONFIG = b"""user nginx;
error_log /var/log/nginx/error.log notice;
events {}
http {
  access_log /var/log/nginx/access.log;
  server {
    listen 80;
    root /srv;
    dav_methods PUT;
  }
}
"""


def directory(name, owner=0, mode=0o755):
    return entry(name, type=tarfile.DIRTYPE, uid=owner, gid=owner, mode=mode)


def accounts(name, number, home):
    user = f"{name}:x:{number}:{number}::{home}:/bin/sh\n"
    return [
        entry("etc/passwd", f"root:x:0:0::/root:/bin/sh\n{user}".encode()),
        entry("etc/group", f"root:x:0:\n{name}:x:{number}:\n".encode()),
    ]


def unpack(root, *packages):
    """Adds the libraries that they need and this host lacks."""
    plan = subprocess.check_output(
        ["apt-get", "install", "-s", "--no-install-recommends", *packages],
        text=True,
    )
    libraries = re.findall(r"^Inst (lib(?!llvm|z3|\S*perl)\S+)", plan, re.M)
    subprocess.run(
        ["apt-get", "download", "-qq", "-oAPT::Sandbox::User=root"]
        + [*packages, *libraries],
        cwd=root,
        check=True,
    )
    for package in root.glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, root], check=True)


def files(root, paths):
    return [
        entry(str(path).removeprefix(str(root))[1:], path.read_bytes())
        for path in sorted(paths)
        if path.is_file()
    ]


def programs(root, *names):
    """With the shared libraries that they load."""
    paths = {root / name for name in names}
    # An image's loader would not find the libraries of a compiler in /opt.
    folders = [
        *root.glob("**/lib/*-linux-gnu*"),
        *pathlib.Path("/lib").glob("*-linux-gnu*"),
    ]
    search = ":".join(map(str, folders))
    loaded = subprocess.check_output(
        ["/usr/bin/ldd", *paths], env={"LD_LIBRARY_PATH": search}, text=True
    )
    assert "not found" not in loaded, loaded
    libraries = map(pathlib.Path, re.findall(r"(/\S+) \(0x", loaded))
    return files(root, paths.union(libraries))


def postgres(root):
    """Its entrypoint prepares the volume as root, and then drops root."""
    needs = subprocess.check_output(["apt-cache", "depends", "postgresql"])
    major = re.search(r"postgresql-(\d+)", needs.decode())[1]
    unpack(root, f"postgresql-{major}", f"postgresql-client-{major}", "gosu")
    home = f"usr/lib/postgresql/{major}"
    tools = "postgres", "initdb", "psql", "pg_isready", "pg_dump", "pg_dumpall"
    layer = [
        *programs(
            root,
            *(f"{home}/bin/{tool}" for tool in tools),
            f"{home}/lib/plpgsql.so",
            f"{home}/lib/dict_snowball.so",
        ),
        *files(root, root.glob("usr/*bin/gosu")),
        *files(root, root.glob("usr/share/postgresql/**/*")),
        *accounts("postgres", 999, "/var/lib/postgresql"),
        directory("usr/share/zoneinfo"),
        directory("var/run/postgresql", 999, 0o3777),
        directory("var/lib/postgresql", 999),
        directory(PGDATA[1:], 999, 0o1777),
        entry("usr/bin/docker-entrypoint.sh", POSTGRES_ENTRYPOINT),
    ]
    return layer, {
        "Entrypoint": ["docker-entrypoint.sh"],
        "Cmd": ["postgres"],
        "Env": [
            f"PATH=/usr/sbin:/usr/bin:/bin:/{home}/bin",
            f"PGDATA={PGDATA}",
        ],
        "Volumes": {PGDATA: {}},
        "StopSignal": "SIGINT",
    }


def nginx(root):
    """Its workers drop root, and its logs are links to the standard streams."""
    unpack(root, "nginx")
    layer = [
        *programs(root, "usr/sbin/nginx"),
        *accounts("nginx", 101, "/nonexistent"),
        directory("run"),
        directory("var/lib/nginx"),
        directory("srv", 101),
        entry("srv/index.html", b"welcome\n"),
        entry("etc/nginx/nginx.conf", NGINX_CONFIG),
        link("var/log/nginx/access.log", "/dev/stdout"),
        link("var/log/nginx/error.log", "/dev/stderr"),
    ]
    return layer, {
        "Cmd": ["nginx", "-g", "daemon off;"],
        "StopSignal": "SIGQUIT",
    }


def redis(root):
    """Its user is a number without an account, which writes as group 0."""
    unpack(root, "redis-server", "redis-tools")
    layer = [
        *programs(root, "usr/bin/redis-server", "usr/bin/redis-cli"),
        directory("data", mode=0o775),
        directory("run/redis", mode=0o775),
        link("var/log/redis.log", "/dev/stdout"),
        entry(
            "etc/redis.conf",
            b"protected-mode no\n"
            b"unixsocket /run/redis/socket\n"
            b"logfile /var/log/redis.log\n",
        ),
    ]
    return layer, {
        "Cmd": ["redis-server", "/etc/redis.conf"],
        "User": "1001",
        "WorkingDir": "/data",
        "Volumes": {"/data": {}},
    }


def build(recipe):
    """Returns oci:PATH:latest. The first call needs apt's mirror."""
    sources = b"".join(
        pathlib.Path(file).read_bytes() for file in (__file__, images.__file__)
    )
    version = hashlib.sha256(sources).hexdigest()[:12]
    layout = CACHE / recipe.__name__ / version
    if not layout.exists():
        shutil.rmtree(layout.parent, ignore_errors=True)
        layout.parent.mkdir(parents=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
            root = pathlib.Path(scratch)
            layer, config = recipe(root)
            write_layout(root / "layout", layer, **config)
            (root / "layout").rename(layout)
    return f"oci:{layout}:latest"
