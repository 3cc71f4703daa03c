# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/web_routes
  SOURCES api/answer_codec.cpp api/api_document.cpp api/api_routes.cpp
          api/route_binding.cpp projects/git_codec.cpp
  DEPENDS agora::actors_master_decisions agora::runtime_http_client
          agora::runtime_json agora::planning_proto agora::compose_proto)
target_compile_options(agora_actors_web_routes PRIVATE ${AGORA_COLD_CODE})

agora_library(actors/web ACTORS
  SOURCES api/backup_route.cpp
          api/cluster_api.cpp
          api/node_relay.cpp
          api/runtime_survey.cpp
          demand_summaries.cpp
          destinations.cpp
          drill_worker.cpp
          forwarder.cpp
          history_route.cpp
          images/image_keeper.cpp
          images/image_upkeep.cpp
          images/image_routes.cpp
          leader_routes.cpp
          planning_access.cpp
          planning_routes.cpp
          projects/project_routes.cpp
          projects/push_cache.cpp
          projects/push_route.cpp
          projects/request_access.cpp
          projects/sender_pool.cpp
          projects/upload_request.cpp
          projects/upload_route.cpp
          restore_route.cpp
          scheduler_access.cpp
          secret_summaries.cpp
          sso_api.cpp
          summaries.cpp
          task_summaries.cpp
          usage_history.cpp
          web_api.cpp
  DEPENDS agora::actors_mesos_api agora::actors_notify agora::actors_planning
          agora::actors_scheduler_survey agora::runtime_images agora::runtime_oidc
          agora::runtime_history_report agora::service_proto
          agora::volume_proto agora::actors_web_routes agora::actors_projects
          agora::actors_projects_planner)
target_compile_options(agora_actors_web PRIVATE ${AGORA_COLD_CODE})
