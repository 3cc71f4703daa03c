# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""The years of years_test.py with PostgreSQL. A seed plays each event twice."""
import random

from move_postgres_test import POSTGRES
from years_database import Engine
from years_events import EVENTS
from years_test import YearsCase

ACCESS = "-h127.0.0.1 -p$PORT0 -Uapp postgres"
CLIENT = f"{POSTGRES}/psql -XqAt -vON_ERROR_STOP=1 {ACCESS}"
# The rename keeps an interrupted initdb from passing for a database.
SERVER = f"""PATH={POSTGRES}:$PATH
[ -d $DATA/pg ] || {{
  rm -rf $DATA/new
  initdb -N -U app -A trust -k --wal-segsize=1 $DATA/new &&
    mv $DATA/new $DATA/pg
}}
exec postgres -D $DATA/pg -h 127.0.0.1 -p $PORT0 -k '' -c shared_buffers=8MB"""


class PostgresTest(YearsCase, seeds=range(4)):
    engine = Engine(server=SERVER, client=CLIENT, load=CLIENT, mebibytes=50,
                    dump=f"{POSTGRES}/pg_dump {ACCESS}")

    def draw_events(self, seed):
        return random.Random(seed).sample(EVENTS * 2, len(EVENTS) * 2)
