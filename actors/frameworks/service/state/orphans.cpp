// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/orphans.hpp"

#include <algorithm>

namespace agora::service {

void add_recovery_data(v1::Offer::Operation& launch, const service_table& table,
                       const Spec& spec, const InstanceRecord& record) {
  // The master must not refuse a launch for its recovery data.
  constexpr size_t recovery_bytes_limit = size_t{512} << 10;
  RecoveryData data;
  *data.mutable_spec() = spec;
  *data.mutable_instance() = record;
  data.set_claimed_at(table.find(spec.app().id())->record.claimed_at());
  if (record.has_reservation())
    *data.mutable_reservation() = table.reservations.at(record.reservation());
  auto& tasks
    = launch.has_launch()
        ? *launch.mutable_launch()->mutable_task_infos()
        : *launch.mutable_launch_group()->mutable_task_group()->mutable_tasks();
  // Any container of a pod may be the only one that still runs, and most likely
  // one with a port. The master vouches for those with empty data too.
  auto bytes = data.SerializeAsString();
  size_t total = 0;
  for (auto has_ports : {true, false}) {
    for (auto& task : tasks) {
      if (task.discovery().has_ports() != has_ports)
        continue;
      total += bytes.size();
      task.set_recovery_data(total <= recovery_bytes_limit ? bytes : "");
    }
  }
}

App complete_inferred(const Spec& inferred, const App& wanted) {
  auto app = inferred.app();
  app.set_daemon(wanted.daemon());
  // The tasks of a pod show only the sizes of the volumes that they mount.
  const auto& known = inferred.app().container().volumes();
  const auto& all = wanted.container().volumes();
  auto fits = [](const AppVolume& one, const AppVolume& other) {
    const auto& real = one.persistent();
    auto size = other.persistent().size();
    return !one.has_persistent()
           || (real.type() == other.persistent().type()
               && (real.type() == "mount" ? real.size() >= size
                                          : real.size() == size));
  };
  // No task shows how its disk was chosen.
  for (int i = 0; i < std::min(known.size(), all.size()); ++i)
    if (known[i].has_persistent() && fits(known[i], all[i]))
      *app.mutable_container()->mutable_volumes(i)->mutable_persistent()
        = all[i].persistent();
  if (inferred.has_pod() && !known.empty() && known.size() <= all.size()
      && std::equal(known.begin(), known.end(), all.begin(), fits))
    *app.mutable_container()->mutable_volumes() = all;
  return app;
}

size_t count_orphans(const service_entry& service) {
  return std::ranges::count_if(service.instances, [](const auto& entry) {
    return entry.second.record.orphan();
  });
}

std::optional<timestamp> unjudged_config(const service_entry& service) {
  if (count_orphans(service) == 0)
    return std::nullopt;
  timestamp newest = 0;
  for (const auto& entry : service.instances)
    newest = std::max(newest, entry.second.record.version());
  const auto* spec = service.find_version(newest);
  if (spec == nullptr || !spec->unproven())
    return std::nullopt;
  size_t tried = 0;
  size_t stable = 0;
  for (const auto& [id, one] : service.instances) {
    if (one.record.config() == spec->config())
      ++tried;
    else if (one.confirmed && one.has_worked() && one.is_available())
      ++stable;
  }
  // Tasks keep the mark of their launch. If few old ones are left, the version
  // was promoted, or is needed anyway.
  if (2 * stable < tried)
    return std::nullopt;
  return spec->config();
}

const Spec* orphan_spec(const service_entry& service) {
  // In an upgrade that was stuck, the routes are those of the old version.
  std::pair<bool, timestamp> best;
  if (count_orphans(service) == 0)
    return nullptr;
  auto unjudged = unjudged_config(service);
  for (const auto& [id, one] : service.instances)
    if (one.record.config() != unjudged)
      best = std::max(best, std::pair{one.has_worked(), one.record.version()});
  return service.find_version(best.second);
}

uint32_t instances_to_keep(const service_entry& service, const Spec& spec,
                           bool only_own) {
  uint32_t count = 0;
  for (const auto& [id, one] : service.instances) {
    // An orphan has probably replaced an instance whose agent is not back.
    if (one.record.stopping() || (one.is_unreachable() && !one.record.orphan())
        || (only_own && one.record.config() != spec.config()))
      continue;
    count = spec.app().numbered() ? std::max(count, one.record.number() + 1)
                                  : count + 1;
  }
  return spec.app().daemon() ? 1 : count;
}

std::optional<Spec> running_version(const service_entry& service) {
  const auto* found = orphan_spec(service);
  if (found == nullptr)
    return std::nullopt;
  auto spec = *found;
  spec.mutable_app()->set_instances(
    instances_to_keep(service, spec, unjudged_config(service).has_value()));
  if (spec.has_pod())
    spec.mutable_pod()->mutable_scaling()->set_instances(
      spec.app().instances());
  return spec;
}

} // namespace agora::service
