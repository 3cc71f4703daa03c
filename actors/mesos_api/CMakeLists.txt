# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/mesos_protocol ACTORS
  SOURCES agent/agent_views.cpp master/event_feed.cpp master/stored_tasks.cpp
          agent/executor_runs.cpp master/stored_task_writer.cpp
          node/node_metrics.cpp protocol/exchange.cpp protocol/legacy_json.cpp
          protocol/router.cpp protocol/streamed_answer.cpp protocol/v1_views.cpp
  DEPENDS agora::operator_proto agora::runtime_http_server agora::runtime_json
          agora::runtime_metrics agora::runtime_workers agora::storage_cluster)

agora_library(actors/mesos_api ACTORS
  SOURCES agent/agent_api.cpp agent/agent_files.cpp agent/container_api.cpp
          agent/cache_probe.cpp agent/agent_logs.cpp
          agent/container_streams.cpp agent/executor_api.cpp api_server.cpp
          master/event_api.cpp master/legacy_calls.cpp master/legacy_reads.cpp
          master/leader_announcer.cpp agent/forward_api.cpp
          master/master_api.cpp master/master_reader.cpp
          master/operator_changes.cpp master/operator_reads.cpp
          master/scheduler_api.cpp node/call_stream.cpp node/logging_switch.cpp
          node/node_api.cpp node/node_client.cpp node/node_request.cpp
  DEPENDS agora::actors_agent_sandbox agora::actors_mesos_protocol
          agora::actors_doctor agora::runtime_pattern agora::runtime_messaging
          agora::runtime_zookeeper agora::runtime_isolation agora::storage_log)
target_compile_options(agora_actors_mesos_api PRIVATE ${AGORA_COLD_CODE})
