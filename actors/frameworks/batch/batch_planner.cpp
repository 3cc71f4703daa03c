// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/batch/batch_planner.hpp"

#include "actors/scheduler/offer_pool.hpp"

#include <cmath>
#include <limits>
#include <list>

namespace agora {

namespace {

size_t bytes_of(const job& what) {
  auto bytes = what.command.size();
  for (auto& [name, value] : what.env)
    bytes += name.size() + value.size();
  return bytes;
}

bool suits(const task_request& request, const v1::Offer& offer, const demand_book& stated) {
  if ((!request.avoided_agent.empty() && request.avoided_agent == offer.agent_id().value())
      || (offer.borrowed() && !request.precedence.preemptible))
    return false;
  // Small jobs must not take the room that was collected for a large one.
  if (offer.has_demand())
    return offer.demand() == request.demand_name();
  if (!request.needs_demand())
    return true;
  auto state = stated.state_of(request.demand_name());
  return !state || state == v1::DemandStatus::REFUSED;
}

/// The highest priority that waits for a demand's offer. Jobs below it leave
/// ordinary offers alone, or they would take its room or its slot.
int32_t awaited_priority(const job_table& table, const demand_book& stated,
                         std::optional<job_table::time_point> now) {
  auto lookahead = planner_lookahead;
  for (auto index : table.waiting()) {
    auto request = request_of(table.at(index), now);
    if (lookahead-- == 0
        || request.precedence.priority
             == table.at(*table.waiting().rbegin()).what.precedence.priority)
      break;
    auto state = stated.state_of(request.demand_name());
    if (state && state != v1::DemandStatus::NEVER_FITS
        && state != v1::DemandStatus::REFUSED)
      return request.precedence.priority;
  }
  return std::numeric_limits<int32_t>::min();
}

} // namespace

job_size room_of(const v1::Offer& offer) {
  const offer_pool pool{offer};
  return {pool.left().cpus().milli(), pool.left().mem().milli(), static_cast<uint32_t>(pool.left().scalar("gpus").milli() / 1000)};
}

void describe_job_framework(const std::string& role, v1::FrameworkInfo& info, bool uses_gpus) {
  using capability = v1::FrameworkInfo::Capability;
  // A drain lets jobs finish, until its deadline.
  info.add_capabilities()->set_type(capability::DRAIN_AWARE);
  info.add_capabilities()->set_type(capability::AGENT_FEATURES);
  if (uses_gpus)
    info.add_capabilities()->set_type(capability::GPU_RESOURCES);
  if (role.empty())
    return;
  info.add_roles(role);
  info.add_capabilities()->set_type(capability::MULTI_ROLE);
  info.add_capabilities()->set_type(capability::RESERVATION_REFINEMENT);
}

std::vector<batch_plan> plan_batch(const std::vector<v1::Offer>& offers,
                                   const job_table& table, size_t parallelism,
                                   std::optional<job_table::time_point> now, const demand_book& stated) {
  auto slots = free_slots(table, parallelism);
  auto awaited = awaited_priority(table, stated, now);
  const auto& waiting = table.waiting();
  // The jobs from `unseen` on are unplanned, and so are the `passed` before it.
  auto unseen = waiting.begin();
  std::list<size_t> passed;
  std::vector<batch_plan> plans;
  for (auto& offer : offers) {
    auto& plan = plans.emplace_back();
    plan.offer = offer.id();
    auto room = room_of(offer);
    size_t skipped = 0;
    size_t bytes = 0;
    for (auto at = passed.begin();
         slots > 0 && skipped < planner_lookahead
         && room.cpus_milli > 0 && room.mem_mib_milli > 0;) {
      if (at == passed.end() && unseen == waiting.end())
        break;
      if (at == passed.end())
        at = passed.insert(at, *unseen++);
      auto& what = table.at(*at).what;
      if (!offer.has_demand() && what.precedence.priority < awaited)
        break;
      auto& size = what.size;
      if (!size.fits_into(room) || !suits(request_of(table.at(*at), now), offer, stated)) {
        ++skipped;
        ++at;
        continue;
      }
      bytes += bytes_of(what);
      plan.is_full = plan.jobs.size() == jobs_per_offer
                     || (!plan.jobs.empty() && bytes > bytes_per_offer);
      if (plan.is_full)
        break;
      room.cpus_milli -= size.cpus_milli;
      room.mem_mib_milli -= size.mem_mib_milli;
      room.gpus -= size.gpus;
      plan.jobs.push_back(*at);
      at = passed.erase(at);
      --slots;
    }
  }
  return plans;
}

} // namespace agora
