// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/frameworks/standby_handler.hpp"

#include "storage/cluster/rules/cluster_rules.hpp"

#include <algorithm>
#include <utility>

namespace agora {

status standby_handler::add(const call_origin& from,
                            v1::scheduler::Call::Subscribe call) {
  const auto* framework = find_keyed_framework(context_.state, from.key);
  auto was_last
    = framework != nullptr && framework->space.client.client() == from.driver;
  // Its scheduler has missed what the other one did.
  if (from.returns && framework != nullptr && framework->space.has_client()
      && !was_last)
    return fail(errc::stale_incarnation,
                "another scheduler has subscribed as framework "
                  + framework->id.text() + " since");
  auto& waiting = groups_[from.key].waiting;
  if (waiting.size() >= standbys_limit && !was_last)
    return fail(errc::limit_reached, "key \"" + from.key + "\" has "
                                       + std::to_string(waiting.size())
                                       + " standbys, which is the limit");
  waiting.push_back({from, std::move(call)});
  members_[from.session] = {from.key, context_.now};
  due_.set(from.key, context_.now);
  return {};
}

void standby_handler::list_schedulers(session::FrameworkSummary& summary,
                                      bool with_runtime) const {
  auto add = [&](session_number session, const v1::FrameworkInfo& info) {
    constexpr size_t host_bytes = 255;
    auto software = context_.scheduler_software.find(session);
    if (software == context_.scheduler_software.end())
      return;
    auto& one = *summary.add_schedulers();
    one.set_software(software->second);
    one.set_host(info.hostname().substr(0, host_bytes));
  };
  const auto* framework
    = context_.state.find_framework(id_of<framework_id>(summary.info().id()));
  if (framework == nullptr || framework->has_ended())
    return;
  if (auto session = context_.frameworks.session_of(framework->id)) {
    add(*session, framework->info);
    auto report = context_.scheduler_runtimes.find(*session);
    if (with_runtime && report != context_.scheduler_runtimes.end()
        && !summary.schedulers().empty()) {
      auto& active = *summary.mutable_schedulers(0);
      const std::chrono::nanoseconds age
        = context_.now - report->second.received;
      active.set_runtime(report->second.bytes);
      active.set_runtime_age_ns(age.count());
    }
  }
  if (auto of = groups_.find(framework->key); of != groups_.end())
    for (const auto& one : of->second.waiting)
      add(one.from.session, one.call.framework_info());
}

void standby_handler::heartbeat(session_number session) {
  auto found = members_.find(session);
  if (found == members_.end())
    return;
  found->second.heard = context_.now;
  context_.out.to_scheduler(session, v1::scheduler::Event::HEARTBEAT);
}

void standby_handler::session_lost(session_number session) {
  auto found = members_.find(session);
  if (found == members_.end() || found->second.promoting)
    return;
  if (auto of = groups_.find(found->second.key); of != groups_.end()) {
    std::erase_if(of->second.waiting, [&](const candidate& one) {
      return one.from.session == session;
    });
    due_.set(of->first, context_.now);
  }
  members_.erase(found);
}

void standby_handler::subscription_decided(session_number session,
                                           bool accepted) {
  auto found = members_.find(session);
  if (found == members_.end())
    return;
  groups_[found->second.key].promoting = false;
  due_.set(found->second.key, context_.now);
  found->second.promoting = false;
  found->second.heard = context_.now;
  if (accepted)
    context_.out.key_roles[session].emplace_back().set_active(true);
  if (!accepted || !context_.open_sessions.contains(session))
    members_.erase(found);
}

void standby_handler::request_statuses(const framework_record& framework) {
  std::set<agent_id> agents;
  for (const auto& entry : framework.tasks)
    agents.insert(entry.second.agent->id);
  for (const auto& agent : agents)
    if (auto session = context_.agents.session_of(agent))
      context_.out.to_agent(*session).mutable_resend_statuses()->set_value(
        framework.id.text());
}

std::vector<session_number> standby_handler::dismiss(const std::string& key) {
  std::vector<session_number> sessions;
  if (auto of = groups_.find(key); of != groups_.end())
    for (const auto& one : std::exchange(of->second.waiting, {}))
      sessions.push_back(one.from.session);
  return sessions;
}

standby_handler::time_point
standby_handler::vacant_at(const framework_record* framework) const {
  if (framework == nullptr || !framework->connected())
    return context_.now;
  auto session = context_.frameworks.session_of(framework->id);
  auto holder = session ? members_.find(*session) : members_.end();
  if (holder != members_.end())
    return holder->second.heard + heartbeat_timeout;
  return context_.started + return_timeout;
}

std::optional<standby_handler::candidate>
standby_handler::elect(const std::string& key, group& of) {
  const auto* framework = find_keyed_framework(context_.state, key);
  auto winner = std::find_if(
    of.waiting.begin(), of.waiting.end(), [&](const candidate& one) {
      return framework != nullptr
             && framework->space.client.client() == one.from.driver;
    });
  if (winner == of.waiting.end()) {
    if (auto at = vacant_at(framework);
        framework != nullptr && context_.now < at) {
      due_.set(key, at);
      announce(of, *framework);
      return std::nullopt;
    }
    winner = of.waiting.begin();
  }
  auto promoted = std::move(*winner);
  of.waiting.erase(winner);
  of.promoting = true;
  members_.at(promoted.from.session).promoting = true;
  return promoted;
}

void standby_handler::announce(group& of, const framework_record& framework) {
  auto incarnation = context_.frameworks.incarnation_of(framework.id);
  for (auto& one : of.waiting) {
    if (std::exchange(one.told, incarnation) == incarnation)
      continue;
    auto& role = context_.out.key_roles[one.from.session].emplace_back();
    role.set_active(false);
    if (incarnation != 0)
      *role.mutable_holder() = framework.info;
  }
}

std::vector<standby_handler::candidate> standby_handler::take_promoted() {
  std::vector<candidate> promoted;
  for (const auto& key : due_.take_due(context_.now)) {
    auto of = groups_.find(key);
    if (of == groups_.end() || of->second.promoting)
      continue;
    if (of->second.waiting.empty())
      groups_.erase(of);
    else if (auto winner = elect(key, of->second))
      promoted.push_back(std::move(*winner));
  }
  return promoted;
}

} // namespace agora
