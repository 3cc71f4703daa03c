# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/projects_compose_translation
  SOURCES compose_translation.cpp drafts.cpp key_table.cpp mount_keys.cpp
          bind_planner.cpp local_files.cpp
          network_keys.cpp operated_keys.cpp process_keys.cpp scheduling_keys.cpp
          secret_planner.cpp secret_variables.cpp settings_planner.cpp
          translation_codec.cpp
  DEPENDS agora::actors_projects_compose_model agora::actors_projects_site
          agora::runtime_process agora::compose_proto)
target_compile_options(agora_actors_projects_compose_translation
  PRIVATE ${AGORA_COLD_CODE})
