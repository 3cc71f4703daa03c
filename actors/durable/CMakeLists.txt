# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# A shard's decisions, and the handlers' side: plain C++.
agora_library(actors/durable_shard
  SOURCES rules.cpp schema.cpp shard/commit_queue.cpp shard/letter_table.cpp
          shard/membership.cpp shard/receipt_table.cpp shard/shard_machine.cpp
          shard/shard_requests.cpp shard/shard_state.cpp shard/shard_turns.cpp
          shard/turn_queue.cpp worker/turn_runner.cpp caller/call_router.cpp
          member/backup_stream.cpp
  DEPENDS agora::runtime_json agora::shards_proto agora::storage_log)

agora_library(actors/durable_node ACTORS
  SOURCES caller/caller_actor.cpp member/member_node.cpp shard/keeper_actor.cpp
          shard/keeper_answers.cpp
  DEPENDS agora::actors_durable_shard agora::actors_gateway
          agora::actors_replication)

agora_library(actors/durable_program ACTORS
  SOURCES caller/client.cpp caller/service_url.cpp member/actors_main.cpp
          member/http_front.cpp member/member_commands.cpp
          member/member_server.cpp member/member_settings.cpp
          worker/worker_process.cpp
  DEPENDS agora::actors_durable_node agora::runtime_http_server)
target_compile_options(agora_actors_durable_program PRIVATE ${AGORA_COLD_CODE})

# What a program of durable actors links, and one that calls them.
add_library(agora_actors INTERFACE)
add_library(agora::actors ALIAS agora_actors)
target_link_libraries(agora_actors INTERFACE agora::actors_durable_program)
