// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/lost_data.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"

#include <algorithm>

namespace agora::service {

bool is_awaited_when_lost(const service_table& table, const std::string& id) {
  const auto& record = table.reservations.at(id);
  const auto* spec = table.target_of(parse_task_id(id).service);
  return spec != nullptr
         && (spec->app().has_backup()
             || (spec->app().instances() <= 1 && !record.restoring()))
         && record.state() != ReservationRecord::RELEASING
         && (!record.resources().empty() || record.restoring());
}

void hand_over_loss(service_table& table, const std::string& id) {
  auto found = table.reservations.find(id);
  auto* service = table.find(parse_task_id(id).service);
  if (found == table.reservations.end() || !found->second.awaits_data()
      || service == nullptr)
    return;
  constexpr int lineages_limit = 64;
  const auto& lost = found->second;
  table.edit(*service, [&](ServiceRecord& stored) {
    stored.add_lost_data(lost.number());
    auto& lineages = *stored.mutable_lost_lineages();
    for (const auto& earlier : lost.lost_lineages())
      if (std::ranges::count(lineages, earlier) == 0)
        *lineages.Add() = earlier;
    // Attempts to reserve that have failed must not push the others out.
    if (!lost.resources().empty() || lost.restoring())
      *lineages.Add() = lineage_of_reservation(id);
    lineages.DeleteSubrange(0, std::max(0, lineages.size() - lineages_limit));
  });
}

void take_over_loss(service_table& table, service_entry& service,
                    ReservationRecord& record) {
  if (std::ranges::count(service.record.lost_data(), record.number()) == 0)
    return;
  record.set_awaits_data(true);
  *record.mutable_lost_lineages() = service.record.lost_lineages();
  table.edit(service, [&](ServiceRecord& stored) {
    auto& numbers = *stored.mutable_lost_data();
    numbers.erase(std::ranges::find(numbers, record.number()));
    if (numbers.empty())
      stored.clear_lost_lineages();
  });
}

} // namespace agora::service
