// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/network_host.hpp"

#include <cstdint>
#include <memory>

namespace agora::load {

/// Gives the leader the work of a member of the cluster network: it joins,
/// keeps the nodes, and confirms each update. It plans no rules, because one
/// core cannot do that for all agents, and has no task on the network.
/// @param number Of the agent, for an address of its own.
std::shared_ptr<network_host> make_emulated_network(uint32_t number);

} // namespace agora::load
