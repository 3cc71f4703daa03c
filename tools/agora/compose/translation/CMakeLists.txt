# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(tools/agora_compose_translation
  SOURCES compose_translation.cpp drafts.cpp key_table.cpp mount_keys.cpp
          bind_planner.cpp local_files.cpp
          network_keys.cpp process_keys.cpp scheduling_keys.cpp
          secret_planner.cpp secret_variables.cpp settings_planner.cpp
  DEPENDS agora::tools_agora_compose_model agora::tools_agora_site
          agora::runtime_process)
target_compile_options(agora_tools_agora_compose_translation
  PRIVATE ${AGORA_COLD_CODE})
