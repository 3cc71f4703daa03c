// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/agent/transfer/disk_survey.hpp"

#include <chrono>
#include <map>
#include <optional>

namespace agora {

/// Decides when each disk's volumes are counted and measured, and which staged
/// data is abandoned. A disk that hangs holds up no other.
class survey_machine {
public:
  using clock = std::chrono::steady_clock;
  using path = std::filesystem::path;

  /// What follows from a disk's census.
  struct work {
    /// To be counted now.
    std::vector<path> new_disks;
    /// Whether to call measure_volumes() with `abandoned`.
    bool measures = false;
    std::set<std::string> abandoned;
  };

  /// Adds the disk whose census names the others.
  void start(const path& volume_root) {
    disks_[volume_root];
  }

  /// Takes the ids of all transfers that the leader has orders for.
  void follow(std::set<std::string> open);

  /// The pause between two calls of begin_counts().
  std::chrono::seconds interval() const;

  /// The disks to count now, each of which is followed by counted().
  std::vector<path> begin_counts();
  work counted(const path& root, const result<disk_census>& census,
               clock::time_point now);
  void measured(const path& root, const result<volume::TransferReport>& uses,
                clock::time_point now);

  /// The uses, the census, and the ids of transfers with staged data.
  volume::TransferReport report() const;

private:
  struct surveyed_disk {
    bool has_data() const {
      return census
             && (!census->data.entries().empty() || !census->staged.empty());
    }

    std::optional<disk_census> census;
    bool is_counting = false;
    volume::TransferReport uses;
    std::optional<clock::time_point> measuring_since;
    clock::time_point due = clock::time_point::min();
    bool is_outdated = false;
  };

  /// Unset until the first orders, so that no staged data is deleted before.
  std::optional<std::set<std::string>> open_;
  std::map<path, surveyed_disk> disks_;
};

} // namespace agora
