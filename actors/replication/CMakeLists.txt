# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/replication ACTORS
  SOURCES consensus_codec.cpp founding.cpp log_replica_actor.cpp
          member_change.cpp open_backups.cpp
          peer_sessions.cpp replica_answers.cpp replica_flow.cpp
          replica_links.cpp replica_start.cpp snapshot_receiver.cpp
          snapshot_sender.cpp
  DEPENDS agora::actors_session agora::runtime_contract agora::runtime_messaging
          agora::runtime_node agora::runtime_resources agora::storage_log)
