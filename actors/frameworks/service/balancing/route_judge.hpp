// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/balancing/answer_judge.hpp"
#include "actors/frameworks/service/balancing/catalog_publisher.hpp"

namespace agora::service {

/// Judges whether the balancers route what a definition asks for: its domains,
/// its rule, and the ports that it publishes by a label.
struct route_judge {
  const service_table& table;
  const balancer_handler& balancers;
  const catalog_publisher& publisher;
  /// Of this scheduler's catalog.
  const std::string& epoch;

  /// Why some live balancer does not route the target so, or why none does.
  std::optional<answer_problem> problem_of(const service_entry& service) const;

  /// Whether it has domains, and the cluster has no balancer for them. Some
  /// other proxy may serve them.
  bool lacks_balancer(const service_entry& service) const;

  /// Where its domains lead, with https:// for those that have a certificate.
  std::vector<std::string> urls_of(const service_entry& service) const;
};

/// Why no live balancer routes an app that has a domain; empty if one does.
std::string why_left_out(const service_context& context,
                         const balancer_handler& balancers,
                         const service_entry& service);

} // namespace agora::service
