// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/allocator/allocation_planner.hpp"

#include "actors/allocator/allocation_limits.hpp"
#include "actors/allocator/demands/demand_handler.hpp"
#include "actors/allocator/demands/demand_planner.hpp"
#include "actors/allocator/offer_planner.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

bool contains(const std::vector<std::string>& list, const std::string& item) {
  return std::find(list.begin(), list.end(), item) != list.end();
}

} // namespace

void allocation_planner::apply(const allocation_change& change,
                               time_point now) {
  demands::context at{state_, demands_, now};
  demands::before_change(at, change);
  std::visit(
    [&](auto& what) {
      on(what, now);
    },
    change);
  demands::after_change(at, change);
}

// -- plan ---------------------------------------------------------------------

std::vector<planned_offer> allocation_planner::plan(time_point now) {
  for (auto& where : state_.expire_filters(now))
    check(where);
  for (auto client : state_.paced.take_due(now))
    revive(client, now);
  return demands_.in_use ? demands::plan_with_demands({state_, demands_, now})
                         : plan_offers(state_);
}

std::optional<allocation_planner::time_point>
allocation_planner::next_deadline() const {
  auto first = state_.filters.next_end();
  for (auto other : {state_.paced.next(), demands_.next_plan})
    if (other && (!first || other < first))
      first = other;
  return first;
}

// -- roles --------------------------------------------------------------------

void allocation_planner::on(const roles_configured& change, time_point) {
  std::map<std::string, int64_t, std::less<>> weights;
  for (const auto& [role, config] : change.roles)
    weights.emplace(role, config.weight_milli);
  state_.sorter.configure(std::move(weights));
  state_.quota.configure(change.roles, state_.sorter);
  state_.changed_quota = true;
  for (auto& [number, client] : state_.clients)
    client.quota = state_.quota.find(client.role);
  for (auto& [number, agent] : state_.agents) {
    state_.quota.count_total(agent.account.total(), 1, state_.sorter);
    for (const auto& [client, held] : agent.account.holdings())
      for (const auto* part : {&held.offered, &held.used})
        state_.quota.count_held(state_.clients.at(client).quota, *part, 1,
                                state_.sorter);
    agent.counted_free = {};
    state_.refresh(agent);
  }
}

void allocation_planner::on(const quota_barrier& change, time_point) {
  state_.barrier = change.number;
}

// -- agents -------------------------------------------------------------------

void allocation_planner::on(const agent_offerable& change, time_point) {
  auto [entry, is_new] = state_.agent_numbers.emplace(change.agent, 0);
  if (is_new)
    entry->second = ++last_agent_;
  auto& agent = state_.agents[entry->second];
  agent.number = entry->second;
  agent.id = change.agent;
  agent.hostname = change.hostname;
  agent.attachment = change.attachment;
  release_all(agent);
  agent.account.reset(change.total);
  agent.traits = change.traits;
  agent.has_gpus = change.total.scalar("gpus").milli() > 0;
  agent.passed.clear();
  agent.uses = 0;
  state_.quota.count_total(change.total, 1, state_.sorter);
  state_.sorter.add_total(quantities{change.total});
  ++state_.attached;
  for (auto& part : change.used)
    add_used(agent, part.framework, part.role, part.amount);
  state_.refresh(agent);
  check_all(agent);
}

void allocation_planner::on(const agent_withdrawn& change, time_point) {
  auto agent = state_.find(change.agent);
  if (agent == nullptr || !agent->account.attached())
    return;
  std::vector<client_number> holders;
  for (auto& [client, held] : agent->account.holdings()) {
    holders.push_back(client);
    state_.unhold(client, held.offered);
  }
  state_.sorter.remove_total(quantities{agent->account.total()});
  --state_.attached;
  agent->account.withdraw();
  for (auto client : holders)
    account_changed(*agent, client);
  state_.refresh(*agent);
}

void allocation_planner::on(const agent_impaired& change, time_point) {
  auto agent = state_.find(change.agent);
  if (agent == nullptr)
    return;
  agent->account.set_problem(change.problem, change.disk_problems);
  agent->deactivated = change.deactivated;
  state_.refresh(*agent);
  check_all(*agent);
}

void allocation_planner::on(const agent_removed& change, time_point) {
  auto agent = state_.find(change.agent);
  if (agent == nullptr)
    return;
  auto number = agent->number;
  release_all(*agent);
  state_.filters.clear_agent(number);
  state_.changed_agents.erase(number);
  state_.touched_agents.erase(number);
  state_.agents.erase(number);
  state_.agent_numbers.erase(change.agent);
}

void allocation_planner::release_all(allocator_agent& agent) {
  auto holdings = agent.account.holdings();
  if (agent.account.attached()) {
    state_.sorter.remove_total(quantities{agent.account.total()});
    --state_.attached;
  }
  state_.quota.count_total(agent.account.total(), -1, state_.sorter);
  agent.account = {};
  state_.refresh(agent);
  for (auto& [client, held] : holdings) {
    state_.unhold(client, held.offered);
    state_.unhold(client, held.used);
    account_changed(agent, client);
  }
}

// -- what is offered and used -------------------------------------------------

template <class Change>
allocation_planner::parties
allocation_planner::parties_of(const Change& change) {
  auto agent = state_.find(change.agent);
  auto framework = state_.find(change.framework);
  if (agent == nullptr || framework == nullptr)
    return {};
  auto client = framework->clients.find(change.role);
  if (client == framework->clients.end())
    return {};
  return {agent, client->second};
}

template <class Change>
allocation_planner::parties
allocation_planner::parties_of_offer(const Change& change) {
  auto who = parties_of(change);
  if (who.agent != nullptr
      && (!who.agent->account.attached()
          || !state_.find(change.framework)->known))
    return {};
  return who;
}

void allocation_planner::on(const offered_used& change, time_point) {
  auto [agent, client] = parties_of_offer(change);
  if (agent == nullptr)
    return;
  agent->account.use(client, change.amount);
  note_use(*agent, client);
}

void allocation_planner::on(const offered_converted& change, time_point) {
  auto [agent, client] = parties_of_offer(change);
  if (agent == nullptr)
    return;
  state_.unhold(client, change.consumed);
  state_.quota.count_total(change.consumed, -1, state_.sorter);
  agent->account.convert(client, change.consumed, change.converted);
  state_.quota.count_total(change.converted, 1, state_.sorter);
  state_.hold(client, change.converted);
  note_use(*agent, client);
}

void allocation_planner::on(const offered_returned& change, time_point now) {
  auto [agent, client] = parties_of_offer(change);
  if (agent == nullptr || change.amount.empty())
    return;
  if (agent->account.take_back(client, change.amount))
    note_pass(*agent, client);
  state_.unhold(client, change.amount);
  if (auto refused = change.refuse_for) {
    auto lasting = std::clamp<std::chrono::nanoseconds>(
      *refused, allocation_limits::refusal_shortest,
      allocation_limits::filter_longest);
    if (auto dropped
        = state_.filters.add({agent->number, client}, change.amount,
                             now + lasting, lasting > *refused))
      check(*dropped);
  }
  account_changed(*agent, client);
  check_all(*agent);
}

void allocation_planner::on(const used_released& change, time_point) {
  auto [agent, client] = parties_of(change);
  if (agent == nullptr)
    return;
  agent->account.release(client, change.amount);
  state_.unhold(client, change.amount);
  account_changed(*agent, client);
  check_all(*agent);
}

void allocation_planner::on(const used_added& change, time_point) {
  if (auto agent = state_.find(change.agent))
    add_used(*agent, change.framework, change.role, change.amount);
}

void allocation_planner::add_used(allocator_agent& agent,
                                  const framework_id& framework,
                                  const std::string& role,
                                  const resources& amount) {
  if (amount.empty())
    return;
  auto client = client_of(framework, role);
  agent.account.add_used(client, amount);
  state_.hold(client, amount);
  account_changed(agent, client);
  check_all(agent);
}

// -- frameworks ---------------------------------------------------------------

void allocation_planner::on(const framework_active& change, time_point) {
  auto& framework = state_.frameworks[change.framework];
  framework.known = true;
  framework.connected = true;
  framework.preferences = change.preferences;
  for (auto& role : change.roles)
    client_of(change.framework, role);
  for (auto number : clients_in(change.framework, {})) {
    auto& client = state_.clients.at(number);
    client.subscribed = contains(change.roles, client.role);
    client.suppressed = contains(change.suppressed_roles, client.role);
    update_settings(number);
    if (!change.keep_filters || !client.subscribed)
      forget_refusals(number);
    update_competing(number);
    // Its preferences may have changed.
    if (state_.sorter.is_competing(number))
      state_.changed_clients.insert(number);
    drop_if_unused(number);
  }
}

void allocation_planner::on(const framework_inactive& change, time_point) {
  auto framework = state_.find(change.framework);
  if (framework == nullptr)
    return;
  framework->connected = false;
  for (auto client : clients_in(change.framework, {}))
    update_competing(client);
}

void allocation_planner::on(const framework_paused& change, time_point) {
  auto framework = state_.find(change.framework);
  if (framework == nullptr)
    return;
  framework->paused = change.paused;
  for (auto client : clients_in(change.framework, {}))
    update_competing(client);
}

void allocation_planner::on(const framework_removed& change, time_point) {
  auto framework = state_.find(change.framework);
  if (framework == nullptr)
    return;
  framework->known = false;
  framework->connected = false;
  auto clients = clients_in(change.framework, {});
  if (clients.empty())
    state_.frameworks.erase(change.framework);
  for (auto number : clients) {
    auto& client = state_.clients.at(number);
    client.subscribed = false;
    update_competing(number);
    state_.filters.clear_client(number);
    // What is on offer to it is free again; what it uses, when released.
    auto agents = client.agents;
    for (auto where : agents) {
      auto& agent = state_.agents.at(where);
      auto offered = agent.account.holdings().at(number).offered;
      agent.account.take_back(number, offered);
      state_.unhold(number, offered);
      check_all(agent);
      account_changed(agent, number);
    }
    drop_if_unused(number);
  }
}

void allocation_planner::on(const roles_revived& change, time_point now) {
  for (auto number : clients_in(change.framework, change.roles)) {
    state_.clients.at(number).suppressed = false;
    revive(number, now);
    update_competing(number);
  }
}

void allocation_planner::on(const roles_suppressed& change, time_point) {
  for (auto number : clients_in(change.framework, change.roles)) {
    state_.clients.at(number).suppressed = true;
    update_competing(number);
  }
}

// -- what follows -------------------------------------------------------------

client_number allocation_planner::client_of(const framework_id& framework,
                                            const std::string& role) {
  auto& clients = state_.frameworks[framework].clients;
  auto [entry, is_new] = clients.emplace(role, 0);
  if (is_new) {
    entry->second = state_.sorter.add(framework, role);
    auto& client = state_.clients[entry->second];
    client.framework = framework;
    client.role = role;
    client.quota = state_.quota.find(role);
    update_settings(entry->second);
  }
  return entry->second;
}

std::vector<client_number>
allocation_planner::clients_in(const framework_id& framework,
                               const std::vector<std::string>& roles) {
  std::vector<client_number> found;
  if (auto entry = state_.find(framework))
    for (auto& [role, client] : entry->clients)
      if (roles.empty() || contains(roles, role))
        found.push_back(client);
  return found;
}

void allocation_planner::update_competing(client_number number) {
  auto& client = state_.clients.at(number);
  const auto* framework = state_.find(client.framework);
  auto competing = client.subscribed && !client.suppressed
                   && framework->connected && !framework->paused;
  if (competing == state_.sorter.is_competing(number))
    return;
  state_.sorter.set_competing(number, competing);
  if (competing)
    state_.changed_clients.insert(number);
  else
    state_.changed_clients.erase(number);
}

void allocation_planner::forget_refusals(client_number number) {
  state_.filters.clear_client(number);
  state_.paced.erase(number);
  if (state_.sorter.is_competing(number))
    state_.changed_clients.insert(number);
}

void allocation_planner::revive(client_number number, time_point now) {
  auto filters = static_cast<int64_t>(state_.filters.count_of(number));
  auto& paid_until = state_.clients.at(number).revives_paid_until;
  if (filters == 0)
    return;
  if (paid_until > now + allocation_limits::revive_burst)
    return state_.paced.set(number,
                            paid_until - allocation_limits::revive_burst);
  paid_until = std::max(paid_until, now) + allocation_limits::revive_cost
               + filters * allocation_limits::revive_cost_per_filter;
  forget_refusals(number);
}

void allocation_planner::update_settings(client_number number) {
  static const role_preferences none;
  auto& client = state_.clients.at(number);
  const auto& preferences = state_.frameworks.at(client.framework).preferences;
  client.wants = preferences ? &preferences->of(client.role) : &none;
  note_minimums(number, client.wants->minimums.has_value());
}

void allocation_planner::note_minimums(client_number number, bool has_any) {
  auto before = state_.with_minimums.empty();
  if (has_any)
    state_.with_minimums.insert(number);
  else
    state_.with_minimums.erase(number);
  if (before != state_.with_minimums.empty())
    for (auto& entry : state_.agents)
      state_.refresh(entry.second);
}

void allocation_planner::drop_if_unused(client_number number) {
  auto found = state_.clients.find(number);
  if (found == state_.clients.end() || found->second.subscribed
      || !found->second.agents.empty())
    return;
  auto framework = state_.frameworks.find(found->second.framework);
  framework->second.clients.erase(found->second.role);
  if (framework->second.clients.empty() && !framework->second.known)
    state_.frameworks.erase(framework);
  state_.filters.clear_client(number);
  state_.paced.erase(number);
  note_minimums(number, false);
  state_.sorter.remove(number);
  state_.changed_clients.erase(number);
  state_.clients.erase(found);
}

void allocation_planner::account_changed(allocator_agent& agent,
                                         client_number number) {
  auto& client = state_.clients.at(number);
  if (agent.account.holdings().count(number) != 0) {
    client.agents.insert(agent.number);
  } else if (client.agents.erase(agent.number) != 0) {
    drop_if_unused(number);
  }
  state_.refresh(agent);
}

void allocation_planner::check_all(allocator_agent& agent) {
  agent.check_all = true;
  state_.changed_agents.insert(agent.number);
}

void allocation_planner::check(decline_filters::pair where) {
  state_.agents.at(where.agent).check.push_back(where.client);
  state_.changed_agents.insert(where.agent);
}

void allocation_planner::note_pass(allocator_agent& agent,
                                   client_number number) {
  agent.passed.insert(number);
  if (agent.passed.size() > state_.clients.size())
    std::erase_if(agent.passed, [this](client_number client) {
      return !state_.clients.contains(client);
    });
}

void allocation_planner::note_use(allocator_agent& agent,
                                  client_number number) {
  state_.touch(agent);
  if (++agent.uses > allocation_limits::uses_per_round
                       + allocation_limits::uses_per_round_and_client
                           * state_.sorter.competing().size())
    note_pass(agent, number);
  else
    agent.passed.clear();
}

} // namespace agora
