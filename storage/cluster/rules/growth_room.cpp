// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/rules/growth_room.hpp"

#include "runtime/resources/reservations.hpp"
#include "runtime/resources/resource_operations.hpp"
#include "storage/cluster/transfers/transfer_rules.hpp"

#include <algorithm>

namespace agora {

namespace {

std::string whole_mib(scalar_amount amount) {
  return std::to_string(amount.milli() / 1000) + " MiB";
}

/// Whether `free` has the amounts of `moved`, on disks of the same kinds.
bool could_take(const resources& free, const resources& moved) {
  auto plain = without_sources(free);
  auto needed = without_sources(moved);
  if (needed.cpus() > plain.cpus() || needed.mem() > plain.mem()
      || needed.disk() > plain.disk())
    return false;
  auto amount_on = [](const resources& pool, const disk_source& disk) {
    auto is_there = [&](const resource_tag& tag) {
      return tag.source() != nullptr && tag.source()->root == disk.root;
    };
    return pool.filtered(is_there).disk();
  };
  return std::ranges::all_of(sources_of(moved), [&](const disk_source& from) {
    return std::ranges::any_of(sources_of(free), [&](const disk_source& to) {
      return to.type == from.type && to.profile == from.profile
             && amount_on(free, to) >= amount_on(moved, from);
    });
  });
}

/// The other agent with the most free disk that could take `moved`; or null.
const agent_record* roomiest_other(const cluster_state& state,
                                   const agent_record& agent,
                                   const resources& moved) {
  const agent_record* best = nullptr;
  scalar_amount most;
  state.for_each_agent([&](const agent_record& other) {
    if (&other == &agent || !other.attached() || other.maintenance)
      return true;
    auto free = other.total.minus_saturated(other.used).unreserved();
    if (free.disk() > most && could_take(free, moved)) {
      best = &other;
      most = free.disk();
    }
    return true;
  });
  return best;
}

} // namespace

status check_growth_room(const cluster_state& state, const agent_record& agent,
                         const session::ChangeResources& change) {
  if (change.operations_size() != 2
      || change.operations(0).type() != v1::Offer::Operation::RESERVE
      || change.operations(1).type() != v1::Offer::Operation::GROW_VOLUME)
    return {};
  auto reserve = conversion_of(change.operations(0));
  auto grow = conversion_of(change.operations(1));
  if (!reserve || !grow)
    return {};
  auto lacking = reserve->consumed.minus_saturated(
    agent.total.minus_saturated(agent.used));
  auto tag = volumes_of(grow->consumed).front();
  auto moved
    = reservations_with(agent.total, sized_volume(tag, tag.volume()->size));
  if (lacking.disk() == scalar_amount{} || moved.add(reserve->converted))
    return {};
  auto command = "`agora volume move " + tag.volume()->id;
  const auto* target = roomiest_other(state, agent, moved);
  return fail(
    errc::invalid_resources,
    "agent " + agent.id.text() + " (" + agent.hostname + ") lacks "
      + whole_mib(lacking.disk()) + " of free disk; "
      + (target != nullptr
           ? command + " --to " + target->id.text() + "` moves the volume to "
               + target->hostname + ", which has room"
           : "no other has room either, so add one with "
               + whole_mib(moved.disk()) + ", and run " + command + "`"));
}

} // namespace agora
