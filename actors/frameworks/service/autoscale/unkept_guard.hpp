// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/autoscale/unkept_table.hpp"
#include "actors/frameworks/service/autoscale/usage_table.hpp"
#include "actors/frameworks/service/deployment/deployment_handler.hpp"

namespace agora::service {

/// Keeps a release from discarding what an app has written to a VOLUME of its
/// image. It asks the agents every few seconds, and refuses such a release. It
/// asks again when a release begins, and rolls that back if the data is newer.
class unkept_guard {
public:
  unkept_guard(service_context& context, deployment_handler& deployments)
    : context_(context), deployments_(deployments) {
    // nop
  }

  /// Begins to watch a service with an image, and notices its releases.
  void review(const service_entry& service);

  void ask_if_due();

  std::optional<timestamp> next_deadline() const {
    return watched_.empty() ? std::nullopt : std::optional{due_at_};
  }

  void take(const v1::Usage& answer);

  /// Adds an error for each service whose data the change would discard.
  /// @pre prepare_change() has completed it.
  void check_change(const service_change& change, findings& found) const;

  /// Whether a release must wait before it stops these instances. A new
  /// scheduler knows nothing of their data until their agents answer.
  bool awaits_readings(const service_entry& service,
                       const std::vector<std::string>& stopped) const;

  const unkept_table& readings() const {
    return readings_;
  }

private:
  struct watch {
    /// The service's configuration at its last review.
    timestamp config = 0;
    /// When the watch began, if instances were running by then.
    std::optional<timestamp> found_at;
  };

  /// Why `release` must not replace the service's instances; empty if it may.
  std::string objection_to(const service_entry& service,
                           const Spec& release) const;

  service_context& context_;
  deployment_handler& deployments_;
  unkept_table readings_;
  usage_table rounds_;
  std::map<std::string, watch> watched_;
  timestamp due_at_ = 0;
};

} // namespace agora::service
