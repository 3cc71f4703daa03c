# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(tools_agora_test
  SOURCES answer_text_test.cpp digest_agreement_test.cpp human_test.cpp
          log_views_test.cpp short_id_test.cpp
          table_test.cpp views_test.cpp
  DEPENDS agora::tools_agora_views)
agora_test(tools_agora_build_files_test
  SOURCES build_files_test.cpp
          ${PROJECT_SOURCE_DIR}/tools/agora/commands/compose/ignore_rules.cpp
  DEPENDS agora::actors_projects_compose_model)
