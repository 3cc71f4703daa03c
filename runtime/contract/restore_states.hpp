// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/cluster/transfers.pb.h"

// What masters, agents and the admin tool read from the transfer of a restore.

namespace agora {

/// Whether tasks have the restored data, while the old is kept as a way back.
inline bool awaits_proof(const cluster::Transfer& transfer) {
  return transfer.phase() == cluster::Transfer::PLACED
         && transfer.proof() != cluster::Transfer::NONE;
}

/// Whether the proof has failed, and the users of the new data are stopped.
inline bool is_returning(const cluster::Transfer& transfer) {
  return awaits_proof(transfer) && transfer.has_failure();
}

/// Whether a task with VolumeWork writes its new data.
inline bool needs_filler(const cluster::Transfer& transfer) {
  return transfer.restores() && !transfer.has_revives() && !transfer.empties();
}

/// An agent reports at most so many retained volumes and other uses of its
/// disks.
inline constexpr int disk_report_limit = 2'000;

/// Under this owner, an agent retains the data that a transfer has replaced.
inline std::string replaced_owner(const std::string& transfer) {
  return "transfer-" + transfer;
}

/// Likewise for the data of a restore whose proof has failed.
inline std::string rejected_owner(const std::string& transfer) {
  return replaced_owner(transfer) + "-failed";
}

} // namespace agora
