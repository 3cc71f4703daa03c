# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/planning
  SOURCES agent_fit.cpp cluster_access.cpp drill/cluster_copy.cpp
          drill/drill_report.cpp drill/recovery_planner.cpp
          drill/server_losses.cpp drill/drill_judge.cpp drill/drill_survey.cpp
          rebalance/rebalance_planner.cpp rebalance/rebalance_requests.cpp
          sizes/size_planner.cpp sizes/size_survey.cpp
          volumes/move_requests.cpp volumes/restore_planner.cpp
          volumes/target_planner.cpp
  DEPENDS agora::actors_allocator agora::actors_frameworks_kit_placement
          agora::actors_frameworks_service_names agora::actors_master_decisions
          agora::actors_scheduler_survey agora::planning_proto
          agora::runtime_backup agora::runtime_history_report agora::volume_proto)
target_compile_options(agora_actors_planning PRIVATE ${AGORA_COLD_CODE})
