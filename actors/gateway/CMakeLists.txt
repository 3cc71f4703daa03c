# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/gateway ACTORS
  SOURCES admission_policy.cpp gateway_actor.cpp open_sessions.cpp
  DEPENDS agora::actors_session agora::runtime_contract
          agora::runtime_security)
target_compile_options(agora_actors_gateway PRIVATE ${AGORA_COLD_CODE})
