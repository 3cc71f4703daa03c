# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/web ACTORS
  SOURCES demand_summaries.cpp
          destinations.cpp
          drill_route.cpp
          forwarder.cpp
          history_route.cpp
          scheduler_access.cpp
          secret_summaries.cpp
          sso_api.cpp
          summaries.cpp
          task_summaries.cpp
          usage_history.cpp
          web_api.cpp
  DEPENDS agora::actors_mesos_api agora::actors_notify
          agora::actors_scheduler_survey agora::runtime_oidc
          agora::runtime_history_report agora::service_proto
          agora::volume_proto)
target_compile_options(agora_actors_web PRIVATE ${AGORA_COLD_CODE})
