# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/frameworks/job_api ACTORS
  SOURCES change_routes.cpp job_api.cpp job_metrics.cpp job_routes.cpp
          job_views.cpp native_routes.cpp run_routes.cpp grid_route.cpp
          project_jobs.cpp
  DEPENDS agora::actors_frameworks_definition_api
          agora::actors_frameworks_job_core agora::runtime_metrics)
target_compile_options(agora_actors_frameworks_job_api PRIVATE ${AGORA_COLD_CODE})
