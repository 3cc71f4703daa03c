# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# A site's files, and the plan to apply them: plain C++.
agora_library(actors/projects_site
  SOURCES master_objects.cpp site_edits.cpp site_planner.cpp
          dependency_graph.cpp site_reader.cpp site_writer.cpp
          running_totals.cpp key_check.cpp volume_objects.cpp
          list_pages.cpp
          scheduler_api.cpp scheduler_choice.cpp site_access.cpp site_applier.cpp
  DEPENDS agora::actors_frameworks_service_model agora::runtime_yaml
          agora::actors_planning agora::runtime_http_client
          agora::storage_cluster agora::actors_frameworks_job_model)
target_compile_options(agora_actors_projects_site PRIVATE ${AGORA_COLD_CODE})
