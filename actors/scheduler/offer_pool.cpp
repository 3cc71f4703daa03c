// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/scheduler/offer_pool.hpp"

#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resources_codec.hpp"

namespace agora {

offer_pool::offer_pool(const v1::Offer& offer) {
  if (auto all = resources_from_wire(offer.resources()))
    left_ = all->filtered(is_common_property);
}

bool offer_pool::assign(v1::TaskInfo& task) {
  auto wanted = resources_from_wire(task.resources());
  auto picked = wanted ? pick_from(left_, wanted->flattened()) : std::nullopt;
  if (!picked)
    return false;
  left_ -= *picked;
  if (*picked != *wanted)
    *task.mutable_resources() = resources_to_wire(*picked);
  return true;
}

} // namespace agora
