# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# Machines and APIs, and their unit tests, need no actor.
agora_library(actors/frameworks/kit ACTORS
  SOURCES api_frontend.cpp commit_queue.cpp scheduler_api.cpp api_event.cpp
          event_hub.cpp metric_json.cpp requirements.cpp task_tracker.cpp
          receipts.cpp state_budget.cpp commit_journal.cpp
  DEPENDS agora::actors_scheduler agora::runtime_http_server agora::runtime_json
          agora::runtime_calendar agora::runtime_contract agora::history_proto)

agora_library(actors/frameworks/kit_host ACTORS
  SOURCES host_actor.cpp scheduler_keeper.cpp companion_gate.cpp
          companion_record.cpp companion_runner.cpp scheduler_server.cpp request_memory.cpp
  DEPENDS agora::actors_frameworks_kit agora::runtime_metrics)

foreach(part kit kit_host)
  target_compile_options(agora_actors_frameworks_${part} PRIVATE ${AGORA_COLD_CODE})
endforeach()
