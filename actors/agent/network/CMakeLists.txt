# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/network
  SOURCES element_table.cpp name_router.cpp network_machine.cpp
          network_view.cpp rule_chains.cpp rule_planner.cpp
  DEPENDS agora::runtime_dns agora::runtime_network)
agora_library(actors/agent/network_driver
  SOURCES kernel_network.cpp machine_survey.cpp network_driver.cpp
          peer_pings.cpp task_attachment.cpp task_sockets.cpp tunnel_links.cpp
          view_store.cpp
  DEPENDS agora::actors_agent_firewall agora::actors_agent_network)
target_compile_options(agora_actors_agent_network_driver
  PRIVATE ${AGORA_COLD_CODE})
