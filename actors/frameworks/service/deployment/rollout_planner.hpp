// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/service_table.hpp"

#include <vector>

namespace agora::service {

/// What brings a service's instances nearer to its spec.
struct rollout_plan {
  size_t launch = 0;
  std::vector<std::string> kill;
  /// All instances are of the spec and available, and no other is left.
  bool converged = false;
  /// For progress reports: instances of the spec, those of them that are
  /// available, and instances that have yet to go.
  size_t current = 0;
  size_t available = 0;
  size_t outdated = 0;
  size_t wanted = 0;
};

/// How many of `instances` the app's `minimumHealthCapacity` stands for.
size_t minimum_available(const App& app, size_t instances);

/// Compares instances with a spec. It looks at the present only, so it plans
/// the same after a failover.
///
/// Of `upgradeStrategy`, both limits refer to the spec's number of instances.
/// No kill takes the available instances below the minimum, and no launch takes
/// all instances above the maximum. Where the two limits are equal, one more
/// instance is allowed, or nothing could move; with persistent volumes, one
/// less. Instances on a draining agent are replaced like those of an upgrade.
///
/// @param spec Null stops every instance.
/// @param replace Whether instances of another configuration are replaced, or
///        count like the others.
rollout_plan plan_rollout(const Spec* spec, const instance_map& instances,
                          bool replace, timestamp now);

/// The same for any kind of service. Numbered and daemon apps have rules of
/// their own.
rollout_plan plan_service(const Spec* spec, const service_entry& service,
                          bool replace, timestamp now);

} // namespace agora::service
