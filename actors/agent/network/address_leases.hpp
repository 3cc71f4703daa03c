// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/network/address_plan.hpp"

#include <filesystem>
#include <functional>
#include <mutex>
#include <set>

namespace agora::network {

/// Gives the addresses of an agent's subnet to its tasks, in turn, so that each
/// is reused late. Thread-safe; its calls block.
///
/// A task must not inherit the flows of the last one with its address, and
/// clearing flows takes a walk of the kernel's table. So a free address is
/// *stale* until a walk, which serves all stale addresses, and only then is it
/// leased again. A restart makes all free addresses stale.
///
/// The files are those of CNI's host-local, which earlier releases ran:
///
///   DIRECTORY/ADDRESS              a lease, with its owner
///   DIRECTORY/last_reserved_ip.0   the last address that was leased
class address_leases {
public:
  /// Clears the flows of the addresses for which its argument is true.
  using flow_cleaner = std::function<status(const std::function<bool(ipv4)>&)>;

  explicit address_leases(flow_cleaner cleaner) : cleaner_(std::move(cleaner)) {
    // nop
  }

  /// @param wanted Unset: any address.
  /// @returns errc::launch_failed if none is free; errc::io_failed, also if the
  /// address may still have flows.
  result<ipv4> take(const std::filesystem::path& directory, const subnet& own,
                    const std::string& owner, std::optional<ipv4> wanted = {});

  /// Ends the owner's lease, if it has one. May be repeated.
  /// @param known Its address. Without it, all leases are read.
  void give_back(const std::filesystem::path& directory,
                 const std::string& owner, std::optional<ipv4> known = {});

  /// Clears the flows of the stale addresses now, instead of at their reuse.
  /// After a failure they stay stale.
  void clear_flows();

private:
  status clear_stale();

  const flow_cleaner cleaner_;
  /// Also held during a walk, which must never hit a new owner's flows.
  std::mutex mutex_;
  /// The subnet of the last lease. In any other, all free addresses are stale.
  subnet own_;
  std::set<ipv4> stale_;
};

} // namespace agora::network
