// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/volume/transfers.pb.h"

#include <atomic>
#include <functional>
#include <memory>

namespace agora {

/// An agent's work on the data in one phase of a transfer: on the source in
/// RETIRING, and on the target in FILLING, FINISHING, SWITCHED and UNDOING. It
/// is repeated after a restart.
struct transfer_job {
  volume::TransferOrder order;
  std::atomic<bool> is_cancelled = false;

  // The host sets the rest.
  std::atomic<uint32_t> pass = 0;
  std::atomic<uint64_t> copied_bytes = 0;
  std::atomic<uint64_t> total_bytes = 0;
  /// Valid once `has_ended` is set.
  status outcome;
  std::atomic<bool> has_ended = false;
};

/// Whether the target may read the volumes from this agent.
inline bool is_served(const volume::TransferOrder& order) {
  return order.is_source() && !order.transfer().restores()
         && order.transfer().phase() <= cluster::Transfer::FINISHING;
}

/// Works on the data of volumes; a simulation replaces it. No call blocks.
class transfer_host {
public:
  virtual ~transfer_host() = default;

  /// @param wake Called from any thread when there may be more to report. It is
  /// empty when the agent ends.
  virtual void start(std::function<void()> wake) = 0;

  /// Serves the volumes that these orders move away, and no others.
  virtual void follow(const volume::TransferOrders& orders) = 0;

  /// What the target of a move needs to read its volumes from this agent.
  virtual std::string ticket(const std::string& transfer) = 0;

  /// Begins the job once the earlier jobs of its transfer have ended.
  virtual void run(std::shared_ptr<transfer_job> job) = 0;

  virtual void add_uses(volume::TransferReport& report) = 0;

  /// The traffic of the moves to this agent since its start.
  const std::shared_ptr<std::atomic<uint64_t>> moved_bytes
    = std::make_shared<std::atomic<uint64_t>>();
};

} // namespace agora
