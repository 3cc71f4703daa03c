# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
add_subdirectory(checkpoint)
add_subdirectory(containerizer)
add_subdirectory(csi)
add_subdirectory(disks)
add_subdirectory(firewall)
add_subdirectory(isolation)
add_subdirectory(network)
add_subdirectory(sandbox)
add_subdirectory(shipping)
add_subdirectory(status_stream)
add_subdirectory(transfer)

# The decisions, apart from the actor.
agora_library(actors/agent_decisions ACTORS
  SOURCES core/agent_books.cpp core/executor_contract.cpp
          core/executor_table.cpp core/port_table.cpp
          core/postponed_launches.cpp core/agent_history.cpp
          core/resource_fit.cpp core/task_checks.cpp core/task_table.cpp
          executors/executor_lifecycle.cpp health/check_machine.cpp
          executors/message_queues.cpp
          launch/launch_validator.cpp launch/run_tasks.cpp
          launch/start_tasks.cpp machine/agent_machine.cpp
          machine/attachment.cpp machine/host_shutdown.cpp
          machine/recovery.cpp operator/agent_access.cpp
          operator/agent_view.cpp tasks/kill_tasks.cpp tasks/task_statuses.cpp
          health/check_addresses.cpp core/gpu_assignment.cpp
  DEPENDS agora::actors_agent_checkpoint agora::actors_agent_containerizer
          agora::runtime_security_values agora::runtime_validation)

agora_library(actors/agent ACTORS
  SOURCES actor/agent_actor.cpp actor/agent_masters.cpp
          actor/agent_performer.cpp actor/master_orders.cpp
          actor/tool_requests.cpp health/health_checker_actor.cpp
          health/network_probe.cpp host/host_check.cpp
          host/host_monitor_actor.cpp host/port_blocker.cpp spawn_agent.cpp
          actor/agent_streams.cpp actor/task_usage.cpp
          transfer/transfer_machine.cpp
  DEPENDS agora::actors_agent_decisions agora::actors_agent_status_stream
          agora::actors_agent_shipping agora::volume_proto
          agora::actors_executor agora::runtime_http_client)
