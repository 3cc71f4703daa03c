// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/https_poll.hpp"
#include "actors/security/master_link.hpp"
#include "runtime/workers/owned_actor.hpp"

#include <stop_token>

namespace agora::https {

struct order_options {
  masters_actor masters;
  /// Gets one certificate from the CA. It blocks, and sets `pem` or `error`.
  std::function<Work::Result(const Settings&, const Order&,
                             const std::stop_token&)>
    order;
  /// Why this process cannot order; empty if it can.
  std::function<std::string()> problem;
  /// Removes what the orders of killed processes have left. It blocks.
  std::function<void()> sweep;
  std::string process = make_poller_name();
};

/// CERTIFICATE ORDERS: the root's part of automatic HTTPS. It runs each order
/// that the leader gives this process, and reports the result. It stores
/// nothing.
owned_actor spawn_orders(caf::actor_system& system, order_options options);

} // namespace agora::https
