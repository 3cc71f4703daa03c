# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# Traces, played through the allocator on virtual time. `agora drill --replay`
# uses it too.
agora_library(tools/agora_replay
  SOURCES history_trace.cpp job_replay.cpp packing_replay.cpp replay_run.cpp
          trace.cpp
  DEPENDS agora::actors_allocator agora::history_proto agora::runtime_json)

agora_program(agora-replay
  SOURCES main.cpp
  DEPENDS agora::runtime_node agora::tools_agora_replay agora_version)
agora_use_pch(agora-replay)
