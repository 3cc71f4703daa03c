# SPDX-FileCopyrightText: The Agora authors
# SPDX-License-Identifier: Apache-2.0
agora_library(runtime/network
  SOURCES address_plan.cpp machine_addresses.cpp network_changes.cpp
          network_names.cpp network_policy.cpp
  DEPENDS agora::network_proto agora::runtime_base agora::runtime_contract
          agora::runtime_security)

agora_library(runtime/machine_network
  SOURCES machine_network.cpp
  DEPENDS agora::runtime_network agora::runtime_isolation)
