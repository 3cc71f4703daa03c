# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
# What every secure server runs: certificates, token checks and the audit.
agora_library(actors/security ACTORS
  SOURCES certificate_keeper.cpp http_certificate_flags.cpp key_follower.cpp
          master_link.cpp node_security.cpp secure_server.cpp security_actor.cpp
          server_flags.cpp
  DEPENDS agora::actors_client agora::runtime_node agora::runtime_security)
target_compile_options(agora_actors_security PRIVATE ${AGORA_COLD_CODE})

agora_library(actors/security_https ACTORS
  SOURCES https_poll.cpp order_actor.cpp
  DEPENDS agora::actors_security agora::https_proto)
target_compile_options(agora_actors_security_https PRIVATE ${AGORA_COLD_CODE})
