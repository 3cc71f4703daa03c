// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/cluster/cluster_state.hpp"

#include "agora/volume/transfers.pb.h"

#include <chrono>

namespace agora {

/// What only the leader knows of a transfer.
struct transfer_facts {
  volume::TransferProgress source;
  volume::TransferProgress target;
  /// The task that fills a restore; may be null.
  const task_record* filler = nullptr;
  bool has_backup_tasks = false;
  std::chrono::nanoseconds in_phase{};
  std::chrono::nanoseconds without_progress{};
  /// The task that feeds a restore's dump to the app; may be null.
  const task_record* loader = nullptr;
  /// The verdict of restore_proof.
  std::optional<status> proof = {};
};

/// The next step of an open transfer; nothing while it must wait.
std::optional<cluster::TransferAdvanced>
plan_step(const cluster_state& state, const transfer_record& transfer,
          const transfer_facts& facts);

/// For people, such as "moving to HOST: copying, 40 %".
std::string describe_transfer(const cluster_state& state,
                              const transfer_record& transfer,
                              const volume::TransferProgress& progress);

} // namespace agora
