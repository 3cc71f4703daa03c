// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/api/failed_releases.hpp"

#include "actors/frameworks/service/api/verdict_judge.hpp"

namespace agora::service {

bool replaces_failed(const api_call& call, const service_change& change) {
  const auto& table = call.table();
  if (!call.flag("replaceFailed"))
    return false;
  verdict_judge judge{call.view, call.epoch};
  std::set<const deployment*> locks;
  std::set<std::string> failed;
  for (const auto& [id, spec] : change.services) {
    // Force would also start it beside the tasks that await their adoption.
    if (table.unverified.contains(id))
      return false;
    const auto* service = table.find(id);
    const auto* lock
      = service != nullptr ? table.blocker_of(*service) : nullptr;
    locks.insert(lock);
    if (lock != nullptr && spec && judge.has_failed(*service))
      failed.insert(id);
  }
  if (failed.empty())
    return false;
  // Only a prepared change shows whether a definition is another one.
  auto prepared = change;
  findings ignored;
  prepare_change(prepared, table, table.newest_version + 1, ignored);
  locks.erase(nullptr);
  for (const auto& id : failed)
    if (const auto& spec = prepared.services[id];
        spec && spec->config() != table.target_of(id)->config())
      locks.erase(table.blocker_of(*table.find(id)));
  return locks.empty();
}

json_array take_over_cancelled(service_change& change,
                               const service_table& table) {
  std::set<const deployment*> locks;
  for (const auto& entry : change.services)
    if (const auto* service = table.find(entry.first))
      locks.insert(table.blocker_of(*service));
  locks.erase(nullptr);
  for (const auto* lock : locks)
    for (const auto& step : lock->steps)
      for (const auto& id : step)
        if (const auto* target = table.target_of(id))
          change.services.try_emplace(id, *target);
  return to_json_array(locks, [](const deployment* lock) {
    return lock->id;
  });
}

} // namespace agora::service
