# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_test(actors_projects_compose_model_test
  SOURCES compose_model_test.cpp
  DEPENDS agora::actors_projects_compose_model)
agora_test(actors_projects_translation_test
  SOURCES compose_translation_test.cpp project_settings_test.cpp
  DEPENDS agora::actors_projects_compose_translation)
agora_test(actors_projects_site_test
  SOURCES list_pages_test.cpp named_volumes_test.cpp
  DEPENDS agora::tools_agora_site agora::actors_master_decisions
          agora::actors_allocator)
agora_test(actors_projects_requests_test
  SOURCES request_book_test.cpp translation_codec_test.cpp
  DEPENDS agora::actors_projects_requests
          agora::actors_projects_compose_translation)
