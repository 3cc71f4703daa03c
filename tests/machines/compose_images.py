# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""Images of this machine's PostgreSQL and Redis, and of an app that uses both.

Like the stock ones, the databases' images have no USER. Their entrypoints
change the volume's owner, and then drop root.
"""
import pathlib
import sys

import internet
from host import HERE
from production import Production

sys.path.append(str(HERE.parent / "containers"))
from images import entry  # noqa: E402
from real_images import PGDATA, accounts, directory, files, programs  # noqa

# real_images strips its root from the paths, so "/" would not do.
ROOT = pathlib.Path("/nonexistent")
DROP_ROOT = b"""#!/bin/sh -e
if [ "$(id -u)" = 0 ]; then
  chown -R 999 "${PGDATA:-.}"
  exec /usr/bin/setpriv --reuid 999 --regid 999 --clear-groups "$0" "$@"
fi
"""
INITDB = b"""chmod 700 "$PGDATA"
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --no-locale --auth-local=trust --pwfile="$POSTGRES_PASSWORD_FILE"
  echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
fi
"""
RUN = b'exec "$@"\n'
APP = {
    "bin/sql": """export PGPASSWORD=$(cat /run/secrets/password)
        PGCONNECT_TIMEOUT=5 exec psql -qAt -h db -U postgres -c "$1" """,
    "srv/cgi-bin/order": """
        id=$(sql 'insert into orders default values returning id')
        redis-cli -e -h queue lpush orders "$id" >/dev/null
        printf 'Content-Type: text/plain\\r\\n\\r\\n%s' "$RELEASE $id" """,
    # An order leaves the queue only once it is shipped.
    "bin/work": """while :; do
        id=$(timeout 5 redis-cli -e -h queue brpoplpush orders orders 1) &&
        [ "$id" ] && sql "update orders set shipped = true where id = $id" &&
        timeout 5 redis-cli -h queue lrem orders 0 "$id" || sleep 0.2; done"""}


def postgres_home() -> pathlib.Path:
    return max(pathlib.Path("/usr/lib/postgresql").iterdir())


def publish_postgres(cluster: Production) -> None:
    home = postgres_home()
    internet.publish_image(cluster, "postgres", [
        *programs(ROOT, "/usr/bin/setpriv", *(home / name for name in (
            "bin/postgres", "bin/initdb", "bin/pg_isready", "lib/plpgsql.so",
            "lib/dict_snowball.so", "bin/psql", "bin/pg_dump",
            "bin/pg_dumpall", "lib/amcheck.so"))),
        *files(ROOT, pathlib.Path("/usr/share/postgresql").rglob("*")),
        *accounts("postgres", 999, "/var/lib/postgresql"),
        directory("usr/share/zoneinfo"),
        directory("var/run/postgresql", 999, 0o3777),
        directory(PGDATA[1:], 999, 0o1777),
        entry("bin/enter", DROP_ROOT + INITDB + RUN)],
        Entrypoint=["enter"], Cmd=["postgres", "-h", "*", "-c", "jit=off"],
        Env=[f"PATH=/usr/bin:/bin:{home}/bin", f"PGDATA={PGDATA}"],
        Volumes={PGDATA: {}}, StopSignal="SIGINT")


def publish(cluster):
    home = postgres_home()
    internet.start_registry(cluster)
    publish_postgres(cluster)
    internet.publish_image(cluster, "redis", [
        *programs(ROOT, "/usr/bin/setpriv", "/usr/bin/redis-server",
                  "/usr/bin/redis-cli"),
        *accounts("redis", 999, "/data"), directory("data", 999),
        entry("bin/enter", DROP_ROOT + RUN)],
        Entrypoint=["enter"], WorkingDir="/data", Volumes={"/data": {}})
    internet.publish_image(cluster, "app", [
        *programs(ROOT, home / "bin/psql", "/usr/bin/redis-cli"),
        *(entry(name, f"#!/bin/sh -e\n{text}\n".encode())
          for name, text in APP.items())],
        Env=[f"PATH=/usr/bin:/bin:{home}/bin"],
        Cmd=["httpd", "-f", "-p", "80", "-h", "/srv"])
