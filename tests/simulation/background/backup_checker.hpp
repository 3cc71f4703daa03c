// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/backups/backup_actor.hpp"
#include "actors/testing/simulated_cluster.hpp"

#include <set>

namespace agora::simulation {

/// Gives masters their real backups, in real directories whose disks fill up,
/// and a repository that fails. It judges only by the files.
class backup_checker {
public:
  static constexpr std::chrono::seconds interval{20};

  backup_checker(world& sim, std::filesystem::path root)
    : sim_(sim), root_(std::move(root)) {
    // nop
  }

  /// Call it within the master's new process.
  backup::backup_actor spawn(const simulated_master& which,
                             master_settings& settings);

  /// Each file with a backup's name must restore, and a master that had one
  /// must keep one.
  void check();

  void heal() {
    is_healed_ = true;
  }

  /// Empty if the repository and each of `masters` have a backup since then.
  std::string lacking(const simulated_cluster& cluster, wall_time since) const;

  size_t verified() const {
    return verified_.size();
  }

private:
  result<wall_time> restore(const std::filesystem::path& file);
  result<std::string> receive(const backup::upload& what);

  world& sim_;
  std::filesystem::path root_;
  random_source random_ = sim_.random().fork();
  bool is_healed_ = false;
  /// By master. It begins with its first directory.
  std::map<std::string, std::optional<wall_time>> newest_;
  std::set<std::filesystem::path> verified_;
  wall_time uploaded_;
};

} // namespace agora::simulation
