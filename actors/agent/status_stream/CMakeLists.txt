# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/status_stream ACTORS
  SOURCES status_stream.cpp
  DEPENDS agora::actors_agent_checkpoint agora::runtime_validation
          spdlog::spdlog)
