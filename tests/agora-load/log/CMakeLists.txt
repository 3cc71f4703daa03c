# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0

# What clients and members of a measured log count and decide: plain C++.
agora_library(tests/agora_load_log_model
  SOURCES client_book.cpp log_totals.cpp register_desk.cpp
  DEPENDS agora::storage_log agora::tests_agora_load_model)

# Clients and members as actors.
agora_library(tests/agora_load_log ACTORS
  SOURCES log_client_actor.cpp log_clients.cpp log_member.cpp
          register_owner_actor.cpp
  DEPENDS agora::actors_gateway agora::actors_replication agora::runtime_node
          agora::storage_store agora::tests_agora_load_log_model
          agora::tools_agorad_supervisor)
