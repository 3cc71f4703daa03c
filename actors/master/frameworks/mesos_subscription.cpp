// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/frameworks/mesos_subscription.hpp"

#include "runtime/validation/framework_roles.hpp"
#include "runtime/validation/mesos_rules.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"

#include <algorithm>

namespace agora {

void adapt_mesos_info(const cluster_state& state, v1::FrameworkInfo& info) {
  constexpr double century_seconds = 3.2e9;
  if (!is_mesos_compatible(info))
    return;
  if (info.has_failover_timeout())
    info.set_failover_timeout(
      std::clamp(info.failover_timeout(), 0.0, century_seconds));
  const auto* known = state.find_framework(id_of<framework_id>(info.id()));
  if (known != nullptr && !known->lineage)
    info.set_user(known->info.user());
}

std::string refusal_text(const cluster_state& state,
                         const v1::FrameworkInfo& info, const status& reason) {
  const auto* known = state.find_framework(id_of<framework_id>(info.id()));
  // A scheduler drops its stored id when it reads this, so not while a new
  // cluster, which is about to take that id, has yet to be founded.
  auto is_removed = known != nullptr ? known->has_ended() || known->is_ending()
                                     : code_of(reason) == errc::not_found
                                         && state.version() != 0;
  return is_mesos_compatible(info) && is_removed ? framework_removed_text
                                                 : text_of(reason);
}

} // namespace agora
