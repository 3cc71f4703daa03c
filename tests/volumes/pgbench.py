# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
"""What the tests of backups need to know about pgbench and its server."""
# Frequent checkpoints, which break a copy that is not of one moment.
SMALL_SERVER = ("-c shared_buffers=8MB -c max_wal_size=32MB "
                "-c min_wal_size=32MB")
# Each transaction of pgbench adds the same amount to all four.
SUMS = """select (select sum(abalance) from pgbench_accounts),
  (select sum(tbalance) from pgbench_tellers),
  (select sum(bbalance) from pgbench_branches),
  (select sum(delta) from pgbench_history),
  (select count(*) from pgbench_history)"""
