# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(actors/agent/firewall
  SOURCES exceptions.cpp exposure.cpp foreign_rules.cpp guest_limits.cpp
          guest_ports.cpp host_firewall.cpp kernel_rules.cpp listener_guard.cpp
          machine_table.cpp rule_actor.cpp rule_effects.cpp rule_keeper.cpp
          rule_listings.cpp socket_listing.cpp
  DEPENDS agora::doctor_proto agora::runtime_dns agora::runtime_machine_network
          agora::runtime_resources agora::runtime_workers)
target_compile_options(agora_actors_agent_firewall PRIVATE ${AGORA_COLD_CODE})
