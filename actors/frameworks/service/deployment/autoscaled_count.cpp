// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/autoscaled_count.hpp"

#include "actors/frameworks/service/state/orphans.hpp"

#include <algorithm>

namespace agora::service {

namespace {

/// 0 if `spec` is to start with its own count.
uint32_t count_to_keep(const Spec& spec, const service_table& table) {
  const auto* service = table.find(spec.app().id());
  if (service == nullptr)
    return 0;
  if (auto running = running_version(*service))
    return running->app().instances();
  // A rollback also undoes what its deployment did to the count. The autoscaler
  // keeps the original's current meanwhile.
  if (const auto& original = service->record.original();
      spec.has_version() && spec.version() == original.version()
      && table.lock_of(*service) != nullptr)
    return original.app().instances();
  return service->target() != nullptr ? service->target()->app().instances()
                                      : 0;
}

} // namespace

void keep_autoscaled_count(Spec& spec, const service_change& change,
                           const service_table& table, findings& found) {
  const auto& app = spec.app();
  const auto& rule = app.autoscale();
  auto given = app.instances();
  if (!app.has_autoscale() || given == 0 || rule.min() > rule.max())
    return;
  if (change.scaled.contains(app.id())) {
    found.require(given >= rule.min() && given <= rule.max(), "/instances",
                  "must be 0, or within the autoscale of '" + app.id()
                    + "': from " + std::to_string(rule.min()) + " to "
                    + std::to_string(rule.max()));
    return;
  }
  auto kept = count_to_keep(spec, table);
  auto count = std::clamp(kept > 0 ? kept : given, rule.min(), rule.max());
  // A definition without `instances` has 1.
  if (count != given && given > 1 && !spec.has_version())
    found.warn(app.id(), "is autoscaled, and gets " + std::to_string(count)
                           + " instances instead of " + std::to_string(given));
  set_instances(spec, count);
}

} // namespace agora::service
