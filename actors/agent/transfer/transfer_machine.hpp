// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/core/agent_books.hpp"
#include "actors/agent/transfer/transfer_host.hpp"

#include <map>
#include <optional>

namespace agora {

/// Turns the leader's orders into jobs, and their ends into reports. It stores
/// nothing: the leader repeats its orders when the agent attaches.
class transfer_machine {
public:
  void receive(transfer_host& host, const std::string& orders);

  /// The next leader gets a report, unless there is nothing to tell.
  void disconnect() {
    reported_ = "";
    *has_news = true;
  }

  /// Starts the jobs that can begin. Returns the report if it has changed.
  std::optional<std::string> advance(transfer_host& host,
                                     const agent_books& books);

  /// Set by the host, from any thread.
  const std::shared_ptr<std::atomic<bool>> has_news
    = std::make_shared<std::atomic<bool>>();

private:
  volume::TransferOrders orders_;
  std::map<std::string, std::shared_ptr<transfer_job>> jobs_;
  std::optional<std::string> reported_ = "";
};

} // namespace agora
