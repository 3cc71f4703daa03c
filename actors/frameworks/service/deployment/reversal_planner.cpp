// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/reversal_planner.hpp"

#include <algorithm>

namespace agora::service {

namespace {

bool holds_work(const service_table& table, const std::string& id) {
  auto child = table.children.find(id);
  return !table.reservations_of(id).empty()
         || (child != table.children.end()
             && child->second.record.has_framework_id());
}

} // namespace

std::optional<Spec> withdrawn_spec(const service_table& table,
                                   const std::string& id) {
  if (!holds_work(table, id))
    return std::nullopt;
  auto spec = *table.target_of(id);
  set_instances(spec, 0);
  spec.clear_scaled_by_hand();
  return spec;
}

void add_reversal(service_change& change, const service_table& table,
                  const deployment& which,
                  const std::set<std::string>& spared) {
  change.force = change.removes_frameworks = true;
  std::vector<std::string> kept;
  for (const auto& step : which.steps) {
    for (const auto& member : step) {
      if (spared.contains(member))
        continue;
      const auto& service = *table.find(member);
      const auto& record = service.record;
      auto& spec = change.services[member];
      // A framework that has finished is deleted, or it would run again.
      if (auto child = table.children.find(member);
          child != table.children.end()
          && child->second.record.has_ended_version()
          && child->second.record.ended_version() == record.target().version())
        continue;
      if (service.has_canary()) {
        spec = stable_spec(table, service);
      } else if (record.has_original()) {
        spec = record.original();
      } else if (record.has_target()) {
        spec = withdrawn_spec(table, member);
        if (spec)
          kept.push_back(member);
      }
    }
  }
  for (const auto& group : which.record.created_groups())
    if (std::ranges::none_of(kept, [&](const std::string& member) {
          return member.starts_with(group + "/");
        }))
      change.groups[group].reset();
  for (const auto& entry : which.record.original_groups())
    change.groups[entry.first].emplace(entry.second.dependencies().begin(),
                                       entry.second.dependencies().end());
}

} // namespace agora::service
