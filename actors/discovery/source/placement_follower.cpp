// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/source/placement_follower.hpp"

namespace agora::discovery {

std::optional<master_update>
placement_follower::take(const v1::scheduler::Event::Frameworks& report) {
  for (const auto& one : report.frameworks()) {
    const auto& id = one.framework_id().value();
    placements_.take_framework(one, id == root_id_);
    if (one.state() == v1::FrameworkStatus::ENDED)
      frameworks_.erase(id);
    else
      frameworks_[id] = one;
  }
  placements_.take_placements(report.placements());
  master_update update;
  update.facts = placements_.take_changes();
  if (report.ends_snapshot()) {
    has_snapshot_ = true;
    update.facts = placements_.facts();
  }
  if (!has_snapshot_)
    return std::nullopt;
  if (report.ends_snapshot() || !report.frameworks().empty()) {
    auto& tenants = update.tenants.emplace();
    for (const auto& [id, one] : frameworks_)
      if (service::is_tenant_of(root_id_, one, frameworks_))
        *tenants.add_items() = placements_.describe_tenant(one);
  }
  return update;
}

} // namespace agora::discovery
