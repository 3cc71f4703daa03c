// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/state/agent_book.hpp"

#include "runtime/contract/program_build.hpp"
#include "runtime/contract/release.hpp"
#include "runtime/contract/sent_files.hpp"
#include "storage/cluster/format/record_codec.hpp"

#include <algorithm>

namespace agora {

namespace {

/// An agent of 0.24 cannot report the lack of a feature that it does not know.
session::IsolationSupport support_of(const session::AttachAgent& request) {
  static_assert(this_release == 25, "every agent has this: delete it");
  auto support = request.isolation();
  if (program_build{request.software()}.version == previous_release)
    (*support.mutable_missing())[sent_files::feature]
      = "it is of 0.24; upgrade it";
  return support;
}

} // namespace

bool attached_agent::has_feature(std::string_view name) const {
  return isolation && std::ranges::count(isolation->features(), name) > 0;
}

agent_book::shared_isolation
agent_book::share(const session::IsolationSupport& report) {
  constexpr size_t reports_limit = 32;
  if (reports_.size() == reports_limit)
    reports_.clear();
  auto& known = reports_[stable_bytes(report)];
  if (!known)
    known = std::make_shared<session::IsolationSupport>(report);
  return known;
}

void agent_book::attach(const agent_id& agent, session_number session,
                        uint64_t incarnation,
                        const session::AttachAgent& request) {
  detach(agent);
  awaited.erase(agent);
  by_session_[session] = agent;
  auto& made = attached_[agent];
  made.session = session;
  made.incarnation = incarnation;
  made.number = ++last_attachment_;
  made.process = request.process();
  constexpr size_t name_bytes = 255;
  made.machine_name = request.machine_name().substr(0, name_bytes);
  made.http_port = request.http_port();
  made.isolation = share(support_of(request));
}

const attached_agent& agent_book::of(const agent_id& agent) const {
  static const attached_agent none;
  auto found = attached_.find(agent);
  return found == attached_.end() ? none : found->second;
}

void agent_book::set_problem(const agent_id& agent, std::string problem) {
  attached_.at(agent).problem = std::move(problem);
}

void agent_book::set_disk_problems(
  const agent_id& agent, std::map<std::string, std::string> problems) {
  auto& known = attached_.at(agent);
  auto support = std::make_shared<session::IsolationSupport>(*known.isolation);
  auto& missing = *support->mutable_missing();
  for (const auto& entry : known.disk_problems)
    missing.erase("disk " + entry.first);
  for (const auto& [root, why] : problems)
    missing["disk " + root] = why;
  known.isolation = std::move(support);
  known.disk_problems = std::move(problems);
}

void agent_book::detach(const agent_id& agent) {
  auto found = attached_.find(agent);
  if (found == attached_.end())
    return;
  by_session_.erase(found->second.session);
  attached_.erase(found);
  orphans_.erase(agent);
}

std::optional<session_number>
agent_book::session_of(const agent_id& agent) const {
  auto found = attached_.find(agent);
  if (found == attached_.end())
    return std::nullopt;
  return found->second.session;
}

std::optional<agent_id> agent_book::agent_of(session_number session) const {
  auto found = by_session_.find(session);
  if (found == by_session_.end())
    return std::nullopt;
  return found->second;
}

void agent_book::set_orphans(const agent_id& agent,
                             std::vector<session::HeldTask> orphans) {
  orphans_.erase(agent);
  for (auto& held : orphans) {
    task_key key{id_of<framework_id>(held.framework_id()),
                 id_of<task_id>(held.task_id())};
    orphans_[agent].insert_or_assign(std::move(key), std::move(held));
  }
}

const session::HeldTask* agent_book::find_orphan(const agent_id& agent,
                                                 const task_key& task) const {
  if (agent.empty()) {
    for (auto& [holder, orphans] : orphans_)
      if (auto held = orphans.find(task); held != orphans.end())
        return &held->second;
    return nullptr;
  }
  auto found = orphans_.find(agent);
  if (found == orphans_.end())
    return nullptr;
  auto held = found->second.find(task);
  return held == found->second.end() ? nullptr : &held->second;
}

void agent_book::remove_orphan(const agent_id& agent, const task_key& task) {
  auto found = orphans_.find(agent);
  if (found == orphans_.end())
    return;
  found->second.erase(task);
  if (found->second.empty())
    orphans_.erase(found);
}

size_t agent_book::orphan_count() const {
  size_t sum = 0;
  for (auto& [agent, held] : orphans_)
    sum += held.size();
  return sum;
}

} // namespace agora
