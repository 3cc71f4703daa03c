// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/state/network_membership.hpp"
#include "runtime/contract/owned_objects.hpp"

namespace agora::service {

/// Such an instance stops without a drain. That would pause a primary's writes.
/// And a member of durable actors would wait for the whole timeout, since its
/// peers never hang up.
inline bool hands_over_at_stop(const service_entry& service,
                               const instance& which) {
  const auto* launched = service.find_config(which.record.config());
  return which.claims_primary()
         || (launched != nullptr
             && launched->app().labels().contains(owner_label)
             && launched->app().labels().at(owner_label)
                  == actor_members::operator_name);
}

} // namespace agora::service
