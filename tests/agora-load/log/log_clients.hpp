// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "tests/agora-load/log/client_book.hpp"
#include "tests/agora-load/log/log_totals.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

namespace agora::load {

/// The clients of a measured log, each with a connection of its own to each
/// member. What there is of actors is hidden.
class log_clients {
public:
  log_clients(const std::vector<node_address>& members, uint32_t connections,
              const client_settings& settings);

  /// Ends them; what is under way is given up.
  ~log_clients();

  /// Keeps so many requests under way from now on, over all connections.
  void keep_outstanding(uint32_t outstanding);

  /// Asks once in each interval instead, over one connection.
  void ask_every(std::chrono::milliseconds interval);

  log_totals& totals();

private:
  struct actors;

  std::unique_ptr<actors> actors_;
};

} // namespace agora::load
