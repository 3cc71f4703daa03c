// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/master_settings.hpp"

#include "agora/cluster/entries.pb.h"

#include <chrono>
#include <cstdint>
#include <optional>

namespace agora {

/// Whether a leader must raise this cluster version before it serves. Its
/// handlers propose every entry of the previous release without asking.
/// @param version 0 for a cluster that is not founded yet.
bool is_too_old_to_serve(uint32_t version);

/// Decides when a leader raises the cluster version: once every master
/// understands the new one, and a backup of the old one is written.
class version_raise {
public:
  /// How often to call `review` while `awaited` is not 0.
  static constexpr std::chrono::milliseconds backup_poll_interval{10};

  /// @param understood The newest version that every master understands; 0 if
  ///        one is away.
  /// @returns the entry to propose, once for each version.
  std::optional<cluster::Entry> review(uint32_t present, uint32_t understood,
                                       const master_settings& settings);

  /// The version that waits for its backup; 0 for none.
  uint32_t awaited() const {
    return awaited_;
  }

private:
  uint32_t proposed_ = 0;
  uint32_t awaited_ = 0;
};

} // namespace agora
