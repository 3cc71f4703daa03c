# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
find_library(AGORA_LIBMNL mnl REQUIRED)

agora_library(actors/agent/network
  SOURCES element_table.cpp name_router.cpp network_machine.cpp
          network_view.cpp ping_planner.cpp rule_chains.cpp rule_planner.cpp
  DEPENDS agora::runtime_dns agora::runtime_network)
agora_library(actors/agent/network_driver
  SOURCES address_leases.cpp network_actor.cpp network_driver.cpp
          network_effects.cpp network_upkeep.cpp task_attachment.cpp
          view_store.cpp
          kernel/builtin_ptp.cpp kernel/kernel_network.cpp
          kernel/machine_survey.cpp kernel/neighbour_table.cpp
          kernel/netlink_socket.cpp kernel/peer_pings.cpp kernel/task_flows.cpp
          kernel/task_links.cpp kernel/task_sockets.cpp kernel/tracked_flows.cpp
          kernel/tunnel_links.cpp
  DEPENDS agora::actors_agent_firewall agora::actors_agent_network
          ${AGORA_LIBMNL})
target_compile_options(agora_actors_agent_network_driver
  PRIVATE ${AGORA_COLD_CODE})
