# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# The plan to apply definitions, and its requests: plain C++.
agora_library(actors/projects_site
  SOURCES dependency_graph.cpp key_check.cpp list_pages.cpp master_objects.cpp
          running_totals.cpp scheduler_api.cpp scheduler_choice.cpp
          site_access.cpp site_applier.cpp site_edits.cpp site_planner.cpp
          volume_objects.cpp
  DEPENDS agora::actors_frameworks_service_model agora::runtime_yaml
          agora::actors_planning agora::runtime_http_client
          agora::storage_cluster agora::actors_frameworks_job_model)
target_compile_options(agora_actors_projects_site PRIVATE ${AGORA_COLD_CODE})
