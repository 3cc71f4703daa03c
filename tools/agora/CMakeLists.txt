# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# What the tool makes of answers: plain C++.
agora_library(tools/agora_views
  SOURCES client/digest_agreement.cpp output/answer_text.cpp
          output/access_views.cpp output/container_views.cpp
          output/work/change_views.cpp output/divergence_view.cpp
          output/work/endpoint_views.cpp output/framework_views.cpp output/human.cpp
          output/log_views.cpp output/work/service_views.cpp output/sharing_views.cpp
          output/work/history_views.cpp output/security_view.cpp
          output/table.cpp output/views.cpp
          output/work/job_views.cpp
          output/work/release_views.cpp
          output/demand_views.cpp output/work/health_views.cpp
          output/work/network_views.cpp output/terminal.cpp
  DEPENDS agora::proto agora::runtime_base agora::runtime_json
          agora::runtime_messaging agora::runtime_resources
          agora::runtime_calendar agora::runtime_validation agora::runtime_yaml
          agora::runtime_time_zone agora::runtime_network agora::runtime_contract)

# A site's files.
agora_library(tools/agora_site
  SOURCES site/site_reader.cpp site/site_writer.cpp
  DEPENDS agora::actors_projects_site)

# From the answers of other schedulers to a site's files.
agora_library(tools/agora_import
  SOURCES import/import_report.cpp import/marathon_import.cpp
          import/mesos_import.cpp import/service_import.cpp
          import/source_reader.cpp import/crontab_import.cpp
          import/input_budget.cpp import/job_import.cpp import/network_import.cpp
  DEPENDS agora::actors_frameworks_job_translation
          agora::actors_discovery_decisions agora::runtime_http_client
          agora::tools_agora_site)

# The table of `agora advise`.
agora_library(tools/agora_advice
  SOURCES commands/advise/advice_view.cpp
  DEPENDS agora::actors_planning agora::tools_agora_views)

# The files of `agora new`.
agora_library(tools/agora_scaffold
  SOURCES scaffold/app_folder.cpp scaffold/go_template.cpp
          scaffold/node_template.cpp scaffold/procfile.cpp
          scaffold/python_template.cpp scaffold/recipe.cpp
          scaffold/ruby_template.cpp scaffold/scaffold.cpp
          scaffold/static_template.cpp scaffold/versions.cpp
  DEPENDS agora::runtime_base agora::runtime_json)
target_compile_options(agora_tools_agora_scaffold PRIVATE ${AGORA_COLD_CODE})

add_subdirectory(schema)

agora_library(tools/agora_client ACTORS
  SOURCES client/cluster_client.cpp
  DEPENDS agora::actors_master_decisions agora::actors_sandbox_reader
          agora::runtime_node agora::actors_projects_site
          agora::tools_agora_views)

agora_library(tools/agora_commands
  SOURCES client/container_client.cpp client/log_masters.cpp
          client/login_file.cpp client/lookup.cpp client/task_lookup.cpp client/observer.cpp
          client/login_refresh.cpp commands/context_commands.cpp commands/tool_guide.cpp
          client/services_client.cpp commands/access/access_commands.cpp
          commands/access/policy_commands.cpp client/sso_client.cpp
          commands/access/sso_commands.cpp commands/access/token_commands.cpp
          commands/app/app_change_commands.cpp commands/app/app_commands.cpp
          commands/app/app_inspect_commands.cpp commands/app/app_edit_command.cpp
          commands/app/app_wait_command.cpp commands/secret_commands.cpp
          commands/app/app_history_commands.cpp commands/import_command.cpp
          commands/backup_command.cpp commands/change_commands.cpp
          commands/upload_command.cpp
          commands/container/container_commands.cpp commands/entry_printer.cpp
          commands/container/forward_command.cpp commands/advise/advise_command.cpp
          commands/app/rebalance_command.cpp commands/replay_command.cpp
          commands/sharing/framework_commands.cpp commands/inspect_commands.cpp
          commands/log_commands.cpp commands/sharing/maintenance_commands.cpp
          commands/logs/logs_command.cpp commands/logs/log_merger.cpp
          commands/logs/request_reader.cpp
          commands/logs/source_finder.cpp
          commands/master_commands.cpp commands/sharing/nesting_commands.cpp
          commands/sharing/reservation_commands.cpp commands/sharing/role_commands.cpp
          commands/run_commands.cpp commands/sharing/sharing_commands.cpp
          commands/state_commands.cpp commands/stored_log_commands.cpp
          commands/sharing/tenant_commands.cpp commands/tool_commands.cpp
          commands/access/rotation_commands.cpp
          commands/sharing/external_commands.cpp
          commands/volume/volume_requests.cpp
          commands/container/copy_command.cpp
          commands/container/container_files.cpp
          commands/site/site_cluster.cpp commands/site/site_commands.cpp
          output/console.cpp commands/app/event_commands.cpp
          commands/job/job_backfill_commands.cpp
          commands/job/job_change_commands.cpp commands/job/job_commands.cpp
          commands/job/job_inspect_commands.cpp
          commands/job/job_run_commands.cpp commands/project_command.cpp
          commands/app/app_release_commands.cpp commands/app/canary_room.cpp
          commands/demand_commands.cpp client/history_client.cpp
          commands/history_commands.cpp client/history_filters.cpp
          output/report_view.cpp commands/doctor/bundle_writer.cpp
          commands/doctor/doctor_command.cpp
          client/runtime_client.cpp commands/doctor/runtime_command.cpp
          commands/doctor/drill_command.cpp
          commands/sharing/volume_commands.cpp
          commands/volume/volume_transfers.cpp
          commands/volume/data_notices.cpp
          commands/doctor/scheduler_access.cpp
          commands/schema/schema_command.cpp commands/app/deployment_watch.cpp
          commands/app/launch_checks.cpp commands/access/certificate_commands.cpp
          commands/access/notify_commands.cpp
          commands/backup/backup_commands.cpp commands/backup/repository_commands.cpp
          commands/backup/backup_calls.cpp
          commands/backup/backup_search.cpp commands/backup/lost_volumes.cpp
          commands/backup/restore_command.cpp
          commands/network_commands.cpp client/planning_access.cpp
          client/planning_client.cpp commands/container/console_command.cpp
          commands/compose/bind_sender.cpp commands/compose/build_context.cpp
          commands/compose/cancel_command.cpp commands/compose/cluster_builder.cpp
          commands/compose/compose_commands.cpp commands/compose/config_command.cpp
          commands/compose/down_command.cpp commands/compose/ignore_rules.cpp
          commands/compose/image_builder.cpp commands/compose/project_builds.cpp
          commands/compose/project_commands.cpp commands/compose/project_sender.cpp
          commands/compose/project_source.cpp commands/compose/published_ports.cpp
          commands/compose/release_watch.cpp commands/compose/request_client.cpp
          commands/compose/settings_commands.cpp
          commands/compose/settings_release.cpp commands/compose/shim_job.cpp
          commands/compose/up_command.cpp commands/compose/upload_planner.cpp
          commands/compose/upload_confinement.cpp
          commands/compose/upload_sender.cpp commands/compose/push_sender.cpp
          commands/compose/pushed_commit.cpp
          commands/new_command.cpp
          commands/actors/actors_commands.cpp commands/actors/actors_deploy.cpp
          commands/actors/actors_views.cpp commands/actors/program_image.cpp
  DEPENDS agora::actors_frameworks_batch agora::operator_proto
          agora::actors_frameworks_service_names agora::runtime_http_client
          agora::runtime_json agora::runtime_yaml agora::runtime_history_report
          agora::runtime_security_values
          agora::runtime_node agora::storage_inspection agora::storage_log
          agora::tools_agora_replay agora::runtime_images
          agora::actors_frameworks_definition_obstacles
          agora::actors_projects_planner
          agora::tools_agora_import agora::tools_agora_schema agora::volume_proto
          agora::actors_web_routes agora::shards_proto
          agora::actors_planning agora::tools_agora_scaffold
          agora::runtime_backup agora::runtime_isolation agora::tools_agora_advice
          agora::tools_agora_client agora::tools_agora_site agora::runtime_pattern
          agora::tools_agora_views)
target_compile_definitions(agora_tools_agora_commands PUBLIC
  AGORA_VERSION="${PROJECT_VERSION}")

# `agora framework new` has the files of template/ built in.
file(GLOB_RECURSE template CONFIGURE_DEPENDS template/*)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${template})
set(entries "")
foreach(path ${template})
  file(RELATIVE_PATH name ${CMAKE_CURRENT_SOURCE_DIR}/template ${path})
  file(READ ${path} text)
  # The project is its user's, so it carries no notice of ours.
  string(REGEX REPLACE "(//|#) SPDX-[^\n]*\n" "" text "${text}")
  string(APPEND entries "{\"${name}\", R\"file(${text})file\"},\n")
endforeach()
configure_file(commands/project_files.cpp.in project_files.cpp @ONLY)
agora_library(tools/agora_template
  SOURCES ${CMAKE_CURRENT_BINARY_DIR}/project_files.cpp)
target_link_libraries(agora_tools_agora_commands PRIVATE agora::tools_agora_template)

agora_program(agora SOURCES main.cpp)
# Most of a command's start goes into binding the symbols of shared libraries.
# They are searched in this order, so those with the most symbols come first.
# jemalloc must precede the libraries whose allocators it replaces.
if(AGORA_JEMALLOC)
  find_package(OpenSSL REQUIRED)
  set(searched_first ${AGORA_JEMALLOC_LIBRARY} ${OPENSSL_CRYPTO_LIBRARY}
      ${CAF_CORE_LIBRARY} -lstdc++ $<TARGET_FILE:spdlog::spdlog> -lc)
  list(JOIN searched_first "," searched_first)
  target_link_options(agora PRIVATE
    "-Wl,--push-state,--no-as-needed,${searched_first},--pop-state")
endif()
# Static libraries need no binding at all.
string(REGEX REPLACE "\\.so$" ".a" static_protobuf "${Protobuf_LIBRARY_RELEASE}")
if(EXISTS "${static_protobuf}")
  target_link_libraries(agora PRIVATE
    "$<LINK_LIBRARY:WHOLE_ARCHIVE,${static_protobuf}>")
endif()
if(TARGET RocksDB::rocksdb)
  set_target_properties(agora PROPERTIES AGORA_STATIC_ROCKSDB ON)
endif()
target_link_libraries(agora PRIVATE
  agora::tools_agora_commands agora_lazy_curl agora_version)

foreach(cold agora agora_tools_agora_client agora_tools_agora_commands
             agora_tools_agora_import
             agora_tools_agora_advice agora_tools_agora_site agora_tools_agora_views)
  target_compile_options(${cold} PRIVATE ${AGORA_COLD_CODE})
endforeach()
agora_use_pch(agora)
