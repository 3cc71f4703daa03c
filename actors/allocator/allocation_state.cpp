// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/allocation_state.hpp"

#include "runtime/resources/reservations.hpp"
#include "runtime/resources/role_name.hpp"

#include <algorithm>
#include <tuple>

namespace agora {

namespace {

/// Up to this many candidates are compared with each other; of more, the walk
/// through the sorted clients finds the first sooner.
constexpr size_t candidates_compared = 16;

/// After this many clients that cannot be offered an agent, all filters of the
/// agent are read in one go.
constexpr size_t clients_walked = 16;

} // namespace

allocator_agent* allocation_state::find(const agent_id& id) {
  auto number = agent_numbers.find(id);
  return number == agent_numbers.end() ? nullptr : &agents.at(number->second);
}

allocator_framework* allocation_state::find(const framework_id& id) {
  auto found = frameworks.find(id);
  return found == frameworks.end() ? nullptr : &found->second;
}

void allocation_state::hold(client_number client, const resources& amount,
                            bool is_turn) {
  sorter.allocate(client, quantities{amount}, is_turn);
  if (quota.enabled())
    quota.count_held(clients.at(client).quota, amount, 1, sorter);
}

void allocation_state::unhold(client_number client, const resources& amount) {
  sorter.release(client, quantities{amount});
  if (quota.enabled())
    quota.count_held(clients.at(client).quota, amount, -1, sorter);
}

planned_offer allocation_state::offer(allocator_agent& agent,
                                      client_number number, resources amount) {
  auto& client = clients.at(number);
  agent.account.offer(number, amount);
  client.agents.insert(agent.number);
  hold(number, amount, true);
  refresh(agent);
  return {client.framework,  client.role,      agent.id,
          std::move(amount), agent.attachment, barrier};
}

void allocation_state::refresh(allocator_agent& agent) {
  touch(agent);
  if (is_offerable(agent))
    offerable.emplace(agent.number, &agent);
  else
    offerable.erase(agent.number);
  if (!quota.enabled())
    return;
  auto free = agent.account.active()
                ? quantities{agent.account.free().unreserved()}
                : quantities{};
  quota.count_free(agent.counted_free, free);
  agent.counted_free = std::move(free);
}

std::vector<decline_filters::pair>
allocation_state::expire_filters(decline_filters::time_point now) {
  auto ended = filters.expire(now);
  if (quota.enabled())
    for (const auto& where : ended)
      ++agents.at(where.agent).disk_turn;
  return ended;
}

bool allocation_state::is_offerable(const allocator_agent& agent) const {
  const auto& account = agent.account;
  return with_minimums.empty() ? account.offerable()
                               : account.active() && !account.free().empty();
}

resources allocation_state::usable_part(const allocator_agent& agent,
                                        const allocator_client& client) {
  return agent.account.free().filtered([&](const resource_tag& tag) {
    // A framework must not conclude that its volume is gone, so it still sees
    // what it owns of a failed disk. The agent refuses to launch on that.
    if (const auto* disk = tag.source();
        disk != nullptr
        && (!client.wants->takes_disk_sources
            || (agent.account.disk_problems().contains(disk->root)
                && is_common_property(tag))))
      return false;
    return !tag.is_reserved()
           || (is_within_role(client.role, tag.role())
               && (client.wants->takes_shared_volumes || !tag.is_shared())
               && (client.wants->takes_refined_reservations
                   || tag.reservations().size() == 1));
  });
}

resources allocation_state::unclaimed_part(const allocator_agent& agent,
                                           const allocator_client& client,
                                           const resources& usable) {
  auto rest = usable.minus_saturated(agent.held);
  // An unmet guarantee comes before an earmark.
  for (const auto* role = client.quota;
       role != nullptr && !client.states_demands; role = role->parent)
    if (role->state.entitled)
      return rest;
  return rest.minus_saturated(agent.earmarked);
}

std::optional<allocation_state::choice>
allocation_state::offer_for(const allocator_agent& agent,
                            client_number number) const {
  if (!sorter.is_competing(number))
    return std::nullopt;
  const auto& client = clients.at(number);
  if (!client.wants
         ->mismatch(agent.hostname, agent.traits.get(), agent.has_gpus)
         .empty()
      || filters.find({agent.number, number}, agent.account.free()) != nullptr)
    return std::nullopt;
  choice made{number, usable_part(agent, client)};
  auto is_claimed = agent.is_claimed();
  if (is_claimed)
    made.amount = unclaimed_part(agent, client, made.amount);
  if (quota.enabled()) {
    auto granted = quota.cut(client.quota, made.amount, agent.disk_turn);
    made.amount = std::move(granted.amount);
    made.cut = granted.limited_by != nullptr || granted.cut_for_headroom;
    made.guaranteed = granted.guaranteed;
  }
  auto is_part = made.cut || is_claimed || agent.account.free().has_tags();
  if (!client.wants->is_enough(made.amount)
      || (is_part
          && filters.find({agent.number, number}, made.amount) != nullptr))
    return std::nullopt;
  made.new_round = agent.passed.contains(number);
  return made;
}

template <class Predicate>
std::optional<allocation_state::choice>
allocation_state::first_in_order(const allocator_agent& agent,
                                 Predicate is_able) {
  std::optional<choice> found;
  for (auto passed : {false, true}) {
    for (auto guaranteed : {true, false}) {
      if ((passed && agent.passed.empty())
          || (guaranteed && quota.headroom().empty()))
        continue;
      auto ends_walk = [&](client_number client) {
        const std::optional<bool> able = is_able(client);
        if (able.value_or(false) && agent.passed.contains(client) == passed)
          found = offer_for(agent, client);
        if (found && guaranteed && !found->guaranteed)
          found.reset();
        return found || !able;
      };
      if (sorter.first(ends_walk, guaranteed || quota.has_no_surplus()))
        return found;
    }
  }
  return found;
}

std::optional<allocation_state::choice>
allocation_state::next_for_unreserved(const allocator_agent& agent,
                                      const resources& unreserved) {
  if (with_minimums.empty() && !is_worth_offering(unreserved))
    return std::nullopt;
  // Most often one of the first few in order can be offered the agent.
  size_t walked = 0;
  auto next = first_in_order(agent, [&](client_number) {
    return ++walked <= clients_walked ? std::optional{true} : std::nullopt;
  });
  if (walked <= clients_walked)
    return next;
  auto able = filters.unfiltered(agent.number, unreserved, sorter.competing());
  if (able.size() <= candidates_compared)
    return next_for(agent, able);
  return first_in_order(agent, [&](client_number client) {
    return std::binary_search(able.begin(), able.end(), client);
  });
}

std::optional<allocation_state::choice>
allocation_state::next_for(const allocator_agent& agent) {
  const auto& free = agent.account.free();
  if (!free.has_reservations())
    return next_for_unreserved(agent, free);
  std::set<std::string_view> roles;
  free.for_each_part(
    [&](std::string_view, const resource_value&, const resource_tag& tag) {
      roles.insert(tag.role());
    });
  std::vector<client_number> candidates;
  for (auto role : roles)
    sorter.add_competing_within(role, candidates);
  if (auto next = next_for_unreserved(agent, free.unreserved()))
    candidates.push_back(next->client);
  return next_for(agent, candidates);
}

std::optional<allocation_state::choice>
allocation_state::next_for(const allocator_agent& agent,
                           const std::vector<client_number>& candidates) {
  auto stage = [](const choice& one) {
    return std::tuple{one.new_round, !one.guaranteed};
  };
  std::optional<choice> best;
  for (auto client : candidates) {
    auto other = offer_for(agent, client);
    if (other
        && (!best || stage(*other) < stage(*best)
            || (stage(*other) == stage(*best)
                && sorter.precedes(client, best->client))))
      best = std::move(other);
  }
  return best;
}

} // namespace agora
