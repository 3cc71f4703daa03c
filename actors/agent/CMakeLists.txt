# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_subdirectory(checkpoint)
add_subdirectory(containerizer)
add_subdirectory(isolation)
add_subdirectory(sandbox)
add_subdirectory(status_stream)

# The decisions, apart from the actor.
agora_library(actors/agent_decisions ACTORS
  SOURCES core/agent_books.cpp core/recovery.cpp core/resource_fit.cpp
          executors/executor_contract.cpp executors/executor_lifecycle.cpp
          executors/executor_table.cpp health/check_machine.cpp
          health/task_checks.cpp operator/agent_access.cpp
          operator/agent_view.cpp registration/attachment.cpp
          tasks/kill_tasks.cpp tasks/launch_validator.cpp
          tasks/postponed_launches.cpp tasks/run_tasks.cpp tasks/start_tasks.cpp
          tasks/task_statuses.cpp tasks/task_table.cpp
  DEPENDS agora::actors_agent_checkpoint agora::actors_agent_containerizer
          agora::runtime_validation)

agora_library(actors/agent ACTORS
  SOURCES agent_actor.cpp agent_performer.cpp health/health_checker_actor.cpp
          health/network_probe.cpp host/host_check.cpp
          host/host_monitor_actor.cpp operator/tool_requests.cpp
          operator/volume_requests.cpp registration/agent_masters.cpp
          spawn_agent.cpp tasks/task_files.cpp
  DEPENDS agora::actors_agent_decisions agora::actors_agent_status_stream
          agora::actors_executor agora::runtime_http_client)
