# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# What the load counts and decides: plain C++.
agora_library(tools/agora_load_model
  SOURCES emulated_processes.cpp latency_histogram.cpp load_book.cpp
          load_totals.cpp
  DEPENDS agora::actors_scheduler agora::runtime_process agora::storage_store)

# The agents and frameworks that are emulated.
agora_library(tools/agora_load_emulation ACTORS
  SOURCES emulated_agents.cpp emulated_frameworks.cpp load_scheduler_actor.cpp
          shared_link_actor.cpp
  DEPENDS agora::actors_agent agora::actors_scheduler agora::runtime_node
          agora::runtime_resources agora::tools_agora_load_model)

add_subdirectory(log)

agora_program(agora-load
  SOURCES child_program.cpp core_split.cpp discovery_run.cpp emulate.cpp
          failover_run.cpp
          hold_run.cpp http_framework.cpp http_run.cpp launch_run.cpp
          line_pipe.cpp load_cluster.cpp load_credentials.cpp load_settings.cpp
          log/log_catch_up_run.cpp log/log_cluster.cpp log/log_run.cpp
          log/log_snapshot_run.cpp main.cpp own_masters.cpp process_usage.cpp
          progress_line.cpp restart_run.cpp scheduler_process.cpp
          services_run.cpp tenants_run.cpp
  DEPENDS agora::operator_proto
          agora::actors_frameworks_service_names agora::runtime_http_server
          agora::runtime_json agora::runtime_node agora::runtime_process
          agora::tools_agora_client agora::tools_agora_load_emulation
          agora::tools_agora_load_log
          agora::tools_agorad_supervisor agora_allocator)
# It starts a master and, for real agents, the shim below them.
add_dependencies(agora-load agora-shim agorad)
target_compile_options(agora-load PRIVATE ${AGORA_COLD_CODE})
