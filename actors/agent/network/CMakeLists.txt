# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_library(AGORA_LIBMNL mnl REQUIRED)

agora_library(actors/agent/network
  SOURCES element_table.cpp name_router.cpp network_machine.cpp
          network_view.cpp ping_planner.cpp rule_chains.cpp rule_planner.cpp
  DEPENDS agora::runtime_dns agora::runtime_network)
agora_library(actors/agent/network_driver
  SOURCES address_leases.cpp builtin_ptp.cpp kernel_network.cpp
          machine_survey.cpp neighbour_table.cpp netlink_socket.cpp
          network_actor.cpp network_driver.cpp network_effects.cpp
          network_upkeep.cpp peer_pings.cpp task_attachment.cpp task_flows.cpp
          task_links.cpp
          task_sockets.cpp tracked_flows.cpp tunnel_links.cpp view_store.cpp
  DEPENDS agora::actors_agent_firewall agora::actors_agent_network
          ${AGORA_LIBMNL})
target_compile_options(agora_actors_agent_network_driver
  PRIVATE ${AGORA_COLD_CODE})
