# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_frameworks_test
  SOURCES batch/batch_journal_test.cpp batch/batch_planner_test.cpp
          batch/batch_records_test.cpp batch/exit_code_test.cpp
          batch/job_layouts_test.cpp batch/job_table_test.cpp batch/job_test.cpp
          batch/progress_line_test.cpp word_count/chunk_table_test.cpp
          word_count/file_chunks_test.cpp word_count/word_counts_test.cpp
          batch/batch_demands_test.cpp
  DEPENDS agora::actors_frameworks_batch agora::actors_frameworks_word_count)

agora_test(actors_job_model_test
  SOURCES job/attempt_builder_test.cpp job/job_codec_test.cpp
          job/job_graph_test.cpp
  DEPENDS agora::actors_frameworks_job_model agora::runtime_yaml)

agora_test(actors_service_test
  SOURCES service/api_test.cpp service/routes_test.cpp
          service/balancing_test.cpp service/site_test.cpp
          service/configuration_test.cpp service/daemon_test.cpp
          kit/placement_planner_test.cpp service/move_test.cpp
          service/catalog_test.cpp service/deletion_test.cpp
          service/definition_test.cpp service/pull_test.cpp
          service/purge_watch_test.cpp service/resident_test.cpp
          service/deployment_test.cpp service/numbered_test.cpp
          service/placement_test.cpp service/scenario_test.cpp
          service/features_test.cpp service/recovery_test.cpp
          service/networks_test.cpp
          service/serving_test.cpp service/tenants_test.cpp
          service/requirements_test.cpp service/traffic_test.cpp
          service/preemption_test.cpp service/size_guard_test.cpp
          service/docker_rules_test.cpp
          service/autoscale_test.cpp service/scaling_planner_test.cpp
          service/sleep_test.cpp service/keys_test.cpp
          service/autoscale_room_test.cpp service/health_test.cpp
          service/verdict_test.cpp
  DEPENDS agora::actors_discovery_decisions
          agora::tools_agora_site agora::tools_agora_views
          agora::actors_frameworks_service_api)
target_compile_definitions(actors_service_test PRIVATE
  AGORA_RELEASE_FIXTURES="${PROJECT_SOURCE_DIR}/tests/compatibility/releases"
  AGORA_SERVICE_SCENARIOS="${CMAKE_CURRENT_SOURCE_DIR}/service/scenarios")

agora_test(actors_release_test
  SOURCES service/release_test.cpp kit/commit_journal_test.cpp
  DEPENDS agora::actors_frameworks_service_api)

agora_test(actors_service_network_test
  SOURCES service/cluster_network_test.cpp service/primary_test.cpp
  DEPENDS agora::actors_frameworks_service_api)

agora_test(actors_job_core_test
  SOURCES job/attempts_test.cpp
          job/task_names_test.cpp job/planned_times_test.cpp job/planners_test.cpp
          job/stored_state_test.cpp job/workflows_test.cpp
          job/job_health_test.cpp job/workflow_verdicts_test.cpp
          job/backfills_test.cpp job/steps_test.cpp job/join_rounds_test.cpp
          job/demands_test.cpp job/gangs_test.cpp kit/demand_table_test.cpp
          kit/launch_queue_test.cpp kit/task_tracker_test.cpp
          kit/state_budget_test.cpp
  DEPENDS agora::actors_frameworks_job_core agora::runtime_yaml)
target_compile_definitions(actors_job_core_test PRIVATE
  AGORA_JOB_FIXTURES="${PROJECT_SOURCE_DIR}/tests/compatibility/jobs")

agora_test(actors_durable_test
  SOURCES durable/durable_machine_test.cpp
  DEPENDS agora::actors_frameworks_durable)

agora_test(actors_preparation_test
  SOURCES service/preparation_test.cpp service/backup_test.cpp
  DEPENDS agora::actors_frameworks_service_api agora::actors_frameworks_job_core
          agora::runtime_yaml)

agora_test(actors_canary_test
  SOURCES service/canary/judge_test.cpp service/canary/steps_test.cpp
          service/canary/interference_test.cpp service/canary/outages_test.cpp
          service/canary/doctor_test.cpp service/canary/evidence_test.cpp
          service/canary/check_test.cpp service/canary/rollback_test.cpp
          service/canary/access_edits_test.cpp
  DEPENDS agora::actors_frameworks_service_api)
