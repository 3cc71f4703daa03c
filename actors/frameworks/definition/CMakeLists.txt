# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Discovery needs only this.
agora_library(actors/frameworks/definition_ids
  SOURCES service_id.cpp
  DEPENDS agora::runtime_base agora::runtime_calendar)

agora_library(actors/frameworks/definition ACTORS
  SOURCES app_parameters.cpp constraint_codec.cpp container_codec.cpp
          definition_codec.cpp definition_defaults.cpp definition_keys.cpp
          definition_values.cpp network_codec.cpp task_network.cpp
          task_scope.cpp task_validator.cpp launch/task_variables.cpp volume_sorter.cpp
          launch/app_executor.cpp launch/task_info.cpp launch/task_needs.cpp short/short_keys.cpp
          external_volumes.cpp shared_volumes.cpp
          docker_rules.cpp task_files.cpp project_keys.cpp
          key_guards.cpp published_keys.cpp derived_tasks.cpp
          short/short_keys_writer.cpp short/volumes_key.cpp cluster_keys.cpp
  DEPENDS agora::actors_frameworks_definition_ids agora::service_proto
          agora::actors_frameworks_kit_placement agora::runtime_json
          agora::runtime_network agora::runtime_node agora::runtime_validation)

agora_library(actors/frameworks/definition_api ACTORS
  SOURCES api/definition_api.cpp launch/launch_sample.cpp
  DEPENDS agora::actors_frameworks_definition agora::actors_frameworks_kit
          agora::runtime_yaml)

agora_library(actors/frameworks/definition_obstacles
  SOURCES launch/launch_obstacles.cpp
  DEPENDS agora::runtime_contract agora::runtime_json agora::runtime_resources
          agora::runtime_validation)

foreach(part definition definition_api definition_ids definition_obstacles)
  target_compile_options(agora_actors_frameworks_${part} PRIVATE ${AGORA_COLD_CODE})
endforeach()
