# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_replication_test
  SOURCES forged_peer_test.cpp log_replica_test.cpp member_change_test.cpp
          own_copy_test.cpp
  DEPENDS agora::actors_gateway agora::actors_replication
          agora::actors_testing_world)
