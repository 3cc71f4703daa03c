# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/scheduler ACTORS
  SOURCES call_checks.cpp driver_machine.cpp driver_masters.cpp
          driver_standby.cpp framework_driver_actor.cpp framework_id_file.cpp
          framework_program.cpp framework_state.cpp managed_scheduler.cpp
          offer_memory.cpp offer_pool.cpp offline_answers.cpp
          scheduler_calls.cpp state_client.cpp state_desk.cpp state_watch.cpp
          state_watches.cpp task_watch.cpp driver_demands.cpp driver_timers.cpp
          recent_calls.cpp driver_calls.cpp task_path.cpp
  DEPENDS agora::actors_session agora::proto agora::runtime_base
          agora::runtime_messaging agora::runtime_node
          agora::runtime_process agora::runtime_resources
          agora::runtime_contract agora::runtime_validation
          agora::runtime_workers_report)

# What a framework's program links, and all that it needs to: its scheduler's
# side, and its executors' if it has its own.
add_library(agora_framework INTERFACE)
add_library(agora::framework ALIAS agora_framework)
target_link_libraries(agora_framework INTERFACE
  agora::actors_executor agora::actors_frameworks_durable agora::actors_scheduler)
