// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/purge_watch.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp purge_review_interval = 600'000;

} // namespace

bool purge_watch::has_data(const DeletedRecord& record,
                           const retained_ids& retained) const {
  // The ids of a reservation's volumes begin with its own.
  auto is_retained = [&](const std::string& reservation) {
    auto next = retained.lower_bound(reservation);
    return next != retained.end() && next->starts_with(reservation);
  };
  return std::ranges::any_of(record.reservations(), [&](const auto& entry) {
    const auto& [id, reserved] = entry;
    // An agent that is away has yet to set the data aside.
    return context_.table.reservations.contains(id) || is_retained(id)
           || (reserved.has_former_id() && is_retained(reserved.former_id()))
           || retained.contains(reserved.place().agent_id().value());
  });
}

void purge_watch::run_if_due() {
  if (!next_deadline() || context_.now < due_)
    return;
  due_ = context_.now + purge_review_interval;
  auto& deleted = context_.table.deleted;
  auto overdue = deleted.overdue_with_data(context_.now);
  auto retained = overdue.empty() ? std::nullopt : source_();
  auto missed_before = std::exchange(missed_, {});
  for (const auto& name : overdue)
    if (retained && !has_data(deleted.records().at(name), *retained))
      missed_.insert(name);
  // One answer is no proof: an agent that has just started may not have listed
  // all of its disks.
  for (const auto& name : missed_)
    if (missed_before.contains(name))
      deleted.note_purged(name, context_.now);
}

std::optional<timestamp> purge_watch::next_deadline() const {
  return source_ && context_.table.deleted.holds_data() ? std::optional{due_}
                                                        : std::nullopt;
}

} // namespace agora::service
