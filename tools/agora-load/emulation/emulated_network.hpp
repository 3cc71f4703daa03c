// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/container/network_host.hpp"

#include <cstdint>
#include <memory>

namespace agora::load {

/// An agent's own decisions about the cluster network, without a kernel. It
/// sends no packet, and has no task on the network.
/// @param number Of the agent, for an address of its own.
std::shared_ptr<network_host> make_emulated_network(uint32_t number);

} // namespace agora::load
