# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# What the load counts and decides: plain C++.
agora_library(tests/agora_load_model
  SOURCES emulation/emulated_processes.cpp emulation/latency_histogram.cpp
          emulation/load_book.cpp emulation/load_totals.cpp
  DEPENDS agora::actors_scheduler agora::load_proto agora::runtime_process
          agora::storage_store)

# The agents and frameworks that are emulated.
agora_library(tests/agora_load_emulation ACTORS
  SOURCES emulation/emulated_agents.cpp emulation/emulated_frameworks.cpp
          emulation/load_scheduler_actor.cpp emulation/shared_link_actor.cpp
          emulation/separate_link_actor.cpp emulation/emulated_network.cpp
  DEPENDS agora::actors_agent agora::runtime_network
          agora::actors_scheduler agora::runtime_node
          agora::runtime_resources agora::tests_agora_load_model)

add_subdirectory(log)

agora_program(agora-load ACTORS
  SOURCES cluster/child_program.cpp cluster/core_split.cpp cluster/line_pipe.cpp
          cluster/cluster_readings.cpp cluster/load_network.cpp
          cluster/load_cluster.cpp cluster/load_credentials.cpp
          cluster/own_masters.cpp cluster/process_usage.cpp
          cluster/progress_line.cpp cluster/scheduler_process.cpp
          emulation/emulate.cpp load_settings.cpp log/log_catch_up_run.cpp
          log/log_cluster.cpp log/log_run.cpp log/log_snapshot_run.cpp main.cpp
          runs/discovery_run.cpp runs/failover_run.cpp runs/hold_run.cpp
          runs/http_framework.cpp runs/http_run.cpp runs/launch_run.cpp
          runs/restart_run.cpp runs/services_run.cpp runs/tenants_run.cpp
          runs/jobs_run.cpp runs/scheduled_load.cpp runs/history_run.cpp
  DEPENDS agora::operator_proto agora::storage_history agora_version
          agora::network_proto
          agora::actors_frameworks_service_names agora::runtime_http_server
          agora::runtime_json agora::runtime_node agora::runtime_process
          agora::tools_agora_client agora::tests_agora_load_emulation
          agora::tests_agora_load_log
          agora::tools_agorad_supervisor agora_allocator)
# It starts a master and, for real agents, the shim below them.
add_dependencies(agora-load agora-shim agorad)
target_compile_options(agora-load PRIVATE ${AGORA_COLD_CODE})
