// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/autoscale/unkept_table.hpp"
#include "actors/frameworks/service/autoscale/usage_table.hpp"
#include "actors/frameworks/service/deployment/deployment_handler.hpp"

namespace agora::service {

/// Refuses a release whose instances would start without what the app has
/// written to a VOLUME of its image. It asks the agents every few seconds. Data
/// that it has not heard of is not lost, since they retain it.
class unkept_guard {
public:
  explicit unkept_guard(service_context& context) : context_(context) {
    // nop
  }

  /// Begins to watch a service with an image.
  void review(const service_entry& service);

  void ask_if_due();

  std::optional<timestamp> next_deadline() const {
    return watched_.empty() ? std::nullopt : std::optional{due_at_};
  }

  void take(const v1::Usage& answer);

  /// Adds an error for each service whose data the change would leave behind.
  /// @pre prepare_change() has completed it.
  void check_change(const service_change& change, findings& found) const;

  const unkept_table& readings() const {
    return readings_;
  }

private:
  /// Why `release` must not replace the service's instances; empty if it may.
  std::string objection_to(const service_entry& service,
                           const Spec& release) const;

  service_context& context_;
  unkept_table readings_;
  usage_table rounds_;
  std::set<std::string> watched_;
  timestamp due_at_ = 0;
};

} // namespace agora::service
