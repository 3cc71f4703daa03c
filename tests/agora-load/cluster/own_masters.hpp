// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/messaging/address.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "tests/agora-load/cluster/child_program.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace agora::load {

/// Addresses on loopback for the processes of a run, which stay theirs while
/// they are down.
struct reserved_addresses {
  std::vector<node_address> addresses;
  std::vector<owned_socket> reservations;
};

/// Fails: as tcp_reserve.
result<reserved_addresses> reserve_addresses(uint32_t count);

/// The masters of a run's own cluster, each a process that may be killed and
/// started again on its port and data.
class own_masters {
public:
  /// Chooses their ports. Fails: as tcp_reserve.
  static result<own_masters> choose(std::filesystem::path directory,
                                    uint32_t count, uint64_t sessions);

  /// Where they listen, in their order.
  const std::vector<node_address>& addresses() const noexcept {
    return reserved_.addresses;
  }

  size_t size() const noexcept {
    return reserved_.addresses.size();
  }

  /// If this file exists, they start as secure ones.
  std::filesystem::path key_file() const {
    return directory_ / "cluster.key";
  }

  /// For each later start.
  void add_argument(std::string argument) {
    more_arguments_.push_back(std::move(argument));
  }

  /// Starts one that does not run. Fails: as spawn_child.
  status start(size_t which);

  /// Whether it has said that it listens, since it was started.
  bool listens(size_t which) const;

  /// Ends it at once with SIGKILL.
  void kill(size_t which);

  /// How one of them has ended by itself, if one has.
  std::optional<std::string> end();

  /// @pre It runs.
  pid_t pid(size_t which) const;

private:
  own_masters(std::filesystem::path directory, uint64_t sessions,
              reserved_addresses reserved);

  std::string name_of(size_t which) const;
  std::string log_of(size_t which) const;

  std::filesystem::path directory_;
  uint64_t sessions_;
  std::vector<std::string> more_arguments_;
  reserved_addresses reserved_;
  std::vector<std::optional<child_program>> programs_;
};

/// The program of that name in this program's directory.
std::string beside_this_program(const std::string& name);

} // namespace agora::load
