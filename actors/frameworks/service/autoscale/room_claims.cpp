// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/autoscale/room_claims.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace agora::service {

bool room_claims::has_claims() {
  // An app that fits nowhere must not stop all growth.
  constexpr timestamp claim_lifetime = 60'000;
  while (!claimed_at_.empty()
         && std::abs(context_.now - claimed_at_.begin()->second)
              >= claim_lifetime)
    claimed_at_.erase(claimed_at_.begin());
  return !claimed_at_.empty();
}

size_t room_claims::review(const service_entry& service, size_t launches) {
  // Where there is room, they are placed sooner, and need not give way.
  constexpr timestamp placement_time = 3'000;
  const auto& app = service.record.target().app();
  const auto& last = service.record.last_scaling();
  // An upgrade's launches cannot be told from them. It gives them up instead.
  auto added = app.has_autoscale() && last.to() == app.instances()
                   && service.old_spec() == nullptr
                 ? std::min<size_t>(last.unplaced(), launches)
                 : 0;
  if (added > 0)
    growing_.insert(service.id);
  else
    growing_.erase(service.id);
  if (auto needed = launches - added; needed == 0) {
    needed_.erase(service.id);
    claimed_at_.erase(service.id);
  } else if (std::exchange(needed_[service.id], needed) < needed) {
    if (!has_claims())
      context_.changed.insert(growing_.begin(), growing_.end());
    claimed_at_[service.id] = context_.now;
  }
  return context_.now - last.unplaced_since() >= placement_time && has_claims()
           ? added
           : 0;
}

} // namespace agora::service
