// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// Makes the autoscaler's instances that have found no room give way to other
/// launches. They would take the room of each instance that ends.
class room_claims {
public:
  static constexpr timestamp review_interval = 1'000;

  explicit room_claims(service_context& context) : context_(context) {
    // nop
  }

  /// Notes how many instances a service wants to launch.
  /// @returns how many of them must wait until the next review.
  size_t review(const service_entry& service, size_t launches);

  /// Whether the result of review() may change as time passes.
  bool is_contested(const std::string& id) {
    return growing_.contains(id) && has_claims();
  }

private:
  bool has_claims();

  service_context& context_;
  /// The services that wait for instances that the autoscaler has added.
  std::set<std::string> growing_;
  /// By service: its other launches, and when they last became more.
  std::map<std::string, size_t> needed_;
  std::map<std::string, timestamp> claimed_at_;
};

} // namespace agora::service
