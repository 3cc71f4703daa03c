// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/scheduler/scheduler.pb.h"

#include <set>
#include <string>
#include <vector>

namespace agora::kit {

/// Keeps the framework subscribed in the roles that it uses, and asks for
/// offers only in those in which something waits.
class role_subscription {
public:
  using role_set = std::set<std::string>;

  /// @param base The role that the framework has subscribed in, and keeps.
  explicit role_subscription(const std::string& base)
    : base_(base), subscribed_{base} {
    // nop
  }

  /// Offers that were declined before may be wanted now.
  void revive(const std::string& role) {
    to_revive_.insert(role);
  }

  /// An offer shows that the role is not suppressed, whatever was asked for: an
  /// UPDATE_FRAMEWORK takes effect after the calls that follow it.
  void offered(const std::string& role) {
    suppressed_.erase(role);
  }

  /// The master may have forgotten or ignored what was asked for.
  void resubscribed();

  /// The UPDATE_FRAMEWORK, SUPPRESS and REVIVE calls that lead to this state.
  /// The update has only the roles of its FrameworkInfo set.
  std::vector<v1::scheduler::Call> take_calls(role_set all,
                                              const role_set& wanted);

private:
  std::string base_;
  role_set subscribed_;
  role_set suppressed_;
  role_set to_revive_;
};

} // namespace agora::kit
