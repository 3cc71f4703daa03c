// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/managed_scheduler.hpp"

#include "runtime/validation/framework_roles.hpp"

#include <algorithm>

namespace agora {

namespace {

void replace_in(v1::scheduler::Call::UpdateFramework& call,
                const std::string& role) {
  replace_default_role(*call.mutable_framework_info(), role);
  std::ranges::replace(*call.mutable_suppressed_roles(), "*", role);
  if (!call.offer_constraints().role_constraints().contains("*"))
    return;
  auto& by_role = *call.mutable_offer_constraints()->mutable_role_constraints();
  by_role[role]
    = v1::scheduler::OfferConstraints::RoleConstraints{by_role.at("*")};
  by_role.erase("*");
}

} // namespace

driver_options as_managed(driver_options options) {
  if (!options.managed)
    return options;
  options.info.mutable_id()->set_value(options.managed->id.text());
  replace_default_role(options.info, options.managed->role);
  options.key.clear();
  options.give_up_after = {};
  return options;
}

void replace_default_role(v1::scheduler::Call& call, const std::string& role) {
  if (call.has_update_framework())
    replace_in(*call.mutable_update_framework(), role);
  if (call.has_set_demands())
    for (auto& demand : *call.mutable_set_demands()->mutable_demands())
      if (demand.role() == "*")
        demand.set_role(role);
  if (call.has_revive())
    std::ranges::replace(*call.mutable_revive()->mutable_roles(), "*", role);
  if (call.has_suppress())
    std::ranges::replace(*call.mutable_suppress()->mutable_roles(), "*", role);
}

} // namespace agora
