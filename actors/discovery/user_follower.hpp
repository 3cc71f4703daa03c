// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/output.hpp"
#include "actors/security/https_poll.hpp"
#include "runtime/contract/balancer_keys.hpp"

#include <filesystem>

namespace agora::discovery {

/// Gets the lists of users that apps' paths name from the leading master. It
/// keeps them in a file, so that a restart without a master closes no path. It
/// runs on its output's thread.
class user_follower {
public:
  user_follower(std::filesystem::path file,
                std::shared_ptr<const https::link_slot> masters);

  /// @returns whether lists() has changed.
  bool poll(const pool_changes& changes);

  steady_time next_poll() const {
    return wanted_.empty() ? steady_time::max() : leader_.next_step();
  }

  /// Those that some pool names, and that are valid.
  const std::map<users_secret, user_list>& lists() const {
    return lists_;
  }

  /// Adds a finding for each pool that lacks a list.
  void report(pool_findings& findings) const;

private:
  void want(const pool_changes& changes);
  void take(https::UserLists answer);
  void read_wanted_lists();

  https::leader_poll leader_;
  std::filesystem::path file_;
  /// By the pool's name.
  std::map<std::string, std::set<users_secret>> wanted_;
  /// The leader's last answer, as in the file.
  https::UserLists known_;
  std::map<users_secret, user_list> lists_;
  std::map<users_secret, std::string> problems_;
};

} // namespace agora::discovery
