# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/scheduler_survey
  SOURCES backup_checks.cpp node_runtime.cpp scheduler_survey.cpp
  DEPENDS agora::actors_doctor agora::actors_frameworks_definition_ids
          agora::actors_frameworks_job_schedule agora::runtime_json
          agora::runtime_http_client agora::runtime_workers)
target_compile_options(agora_actors_scheduler_survey PRIVATE ${AGORA_COLD_CODE})
