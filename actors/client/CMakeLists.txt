# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/client ACTORS
  SOURCES leader_search.cpp tool_session_actor.cpp
  DEPENDS agora::actors_session agora::proto agora::runtime_base
          agora::runtime_messaging)
target_compile_options(agora_actors_client PRIVATE ${AGORA_COLD_CODE})
