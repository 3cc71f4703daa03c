# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
#
# Measured by tools/bench. The tests run each benchmark for a moment only, to
# see that it still works; a benchmark whose name says `full` is left out there.
agora_benchmark(allocator_benchmark
  SOURCES allocator_benchmark.cpp
  DEPENDS agora::actors_allocator agora_allocator)
agora_benchmark(drill_benchmark
  SOURCES drill_benchmark.cpp
  DEPENDS agora::actors_planning agora_allocator)
agora_benchmark(log_benchmark
  SOURCES log_benchmark.cpp
  DEPENDS agora::storage_log agora::storage_store)
agora_benchmark(network_benchmark
  SOURCES network_benchmark.cpp
  DEPENDS agora::actors_agent_network_driver)
agora_benchmark(resources_benchmark
  SOURCES resources_benchmark.cpp
  DEPENDS agora::runtime_resources)
agora_benchmark(session_benchmark ACTORS
  SOURCES session_benchmark.cpp
  DEPENDS agora::actors_session)
agora_benchmark(teardown_benchmark
  SOURCES teardown_benchmark.cpp
  DEPENDS agora::actors_master_decisions agora_allocator)
add_subdirectory(etcd)
