# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# Clusters in one thread, on virtual time: for tests of frameworks, and of Agora
# itself. See docs/frameworks/testing-a-framework.md.
agora_library(actors/testing ACTORS
  SOURCES log_follower.cpp simulated_cluster.cpp test_cluster.cpp
          test_cluster_drains.cpp test_cluster_report.cpp
  DEPENDS agora::actors_client agora::actors_agent agora::actors_master agora::actors_scheduler
          agora::actors_testing_world)

# Durable frameworks in such a cluster, and seeded faults.
agora_library(actors/testing_faults ACTORS
  SOURCES fault_run.cpp fault_schedule.cpp simulated_outside.cpp
          test_framework.cpp
  DEPENDS agora::actors_frameworks_durable agora::actors_frameworks_job
          agora::actors_frameworks_service agora::actors_testing)
target_compile_options(agora_actors_testing_faults PRIVATE ${AGORA_COLD_CODE})

# A service of durable actors in such a world.
agora_library(actors/testing_actors ACTORS
  SOURCES test_actors.cpp test_actors_faults.cpp
  DEPENDS agora::actors_durable_node agora::actors_testing_world)
target_compile_options(agora_actors_testing_actors PRIVATE ${AGORA_COLD_CODE})

# What the parts of such a cluster run on: time, processes, network and disks.
agora_library(actors/testing_world ACTORS
  SOURCES network.cpp network_faults.cpp simulated_disk.cpp simulated_host.cpp
          world.cpp
  DEPENDS agora::actors_session agora::runtime_process agora::runtime_workers
          agora::storage_store)

# What a test of a framework links, beside agora::framework.
add_library(agora_testing INTERFACE)
add_library(agora::testing ALIAS agora_testing)
target_link_libraries(agora_testing INTERFACE
  agora::actors_testing agora::actors_testing_actors agora::actors_testing_faults
  agora::framework)
