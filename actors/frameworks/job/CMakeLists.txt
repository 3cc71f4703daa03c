# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Each part is a library of its own.
add_subdirectory(adapter)
add_subdirectory(api)
add_subdirectory(model)

agora_library(actors/frameworks/job_core ACTORS
  SOURCES state/index_set.cpp state/job_table.cpp state/request_table.cpp
          state/run_id.cpp state/run_queries.cpp state/run_table.cpp
          state/workflow_queries.cpp state/workflow_table.cpp
          planning/attempt_planner.cpp planning/follower_planner.cpp
          planning/run_planner.cpp planning/schedule_planner.cpp
          runs/attempt_tracker.cpp runs/history_trimmer.cpp
          runs/job_deployment.cpp runs/planned_times.cpp
          runs/restore_handler.cpp runs/run_lifecycle.cpp runs/run_review.cpp
          runs/workflow_lifecycle.cpp runs/workflow_progress.cpp
          placement/attempt_launch.cpp placement/run_queue.cpp
          job_commands.cpp job_explanation.cpp job_health.cpp job_machine.cpp
          planning/gang_planner.cpp runs/attempt_results.cpp
          planning/prerequisite_planner.cpp runs/once_runs.cpp service_link.cpp
          planning/backup_runs.cpp runs/backup_jobs.cpp
          state/backfill_table.cpp state/succeeded_times.cpp
          planning/backfill_planner.cpp planning/input_planner.cpp
          runs/backfill_handler.cpp planning/join_rounds.cpp
  DEPENDS agora::actors_frameworks_batch agora::actors_frameworks_job_model
          agora::actors_frameworks_kit_placement)

agora_library(actors/frameworks/job ACTORS
  SOURCES job_host.cpp
  DEPENDS agora::actors_frameworks_job_api agora::actors_frameworks_kit_host
          agora::actors_frameworks_job_adapters)
target_compile_options(agora_actors_frameworks_job PRIVATE ${AGORA_COLD_CODE})
