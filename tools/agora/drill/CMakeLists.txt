# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(tools/agora_drill
  SOURCES agent_fit.cpp cluster_copy.cpp drill_report.cpp
          rebalance_planner.cpp recovery_planner.cpp server_losses.cpp
  DEPENDS agora::actors_allocator agora::actors_frameworks_kit_placement
          agora::actors_master_decisions agora::doctor_proto
          agora::actors_frameworks_service_names)
target_compile_options(agora_tools_agora_drill PRIVATE ${AGORA_COLD_CODE})
