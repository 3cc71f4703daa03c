// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/orphans/orphan_handler.hpp"

#include "actors/master/announcements/agent_announcements.hpp"
#include "actors/master/tasks/task_origin.hpp"
#include "storage/cluster/rules/cluster_rules.hpp"

#include <algorithm>

namespace agora {

std::vector<const session::HeldTask*>
orphans_of_executor(const master_context& context, const agent_id& agent,
                    const framework_id& framework,
                    const std::string& executor) {
  std::vector<const session::HeldTask*> found;
  if (const auto& all = context.agents.orphans();
      !executor.empty() && all.contains(agent))
    for (const auto& [key, held] : all.at(agent))
      if (key.framework == framework && held.executor_id().value() == executor)
        found.push_back(&held);
  return found;
}

void orphan_handler::applied(const applied_entry& what,
                             const cluster::Entry& entry) {
  if (!all_met_at_ && !context_.agents.awaited.next())
    all_met_at_ = context_.now;
  if (entry.has_task_adopted())
    adoption_applied(what, entry.task_adopted());
  if (entry.has_framework_recovered()) {
    if (what.rejected)
      proposed_from_.erase(entry.framework_recovered().info().id().value());
    roles_.configure();
  }
  while (entry.has_restore_confirmed() && !listeners_.empty())
    notify(listeners_.begin()->first);
  if (entry.orphan_resolved().orphan() == cluster::ORPHAN_APPROVED)
    notify(id_of<framework_id>(entry.orphan_resolved().framework_id()));
  if (what.ended) {
    listeners_.erase(what.ended->framework);
    wanting_all_.erase(what.ended->framework);
  }
  if (context_.agents.orphans().empty())
    return;
  if (what.attached)
    recover(what.attached->agent, false);
  // A key or a name is free again.
  if (what.ended)
    for (const auto& held : context_.agents.orphans())
      recover(held.first, false);
  for (const auto& change : what.released)
    recover(change.agent, true);
  if (entry.has_resources_changed())
    recover(id_of<agent_id>(entry.resources_changed().agent_id()), true);
  if (!entry.tasks_accepted().operations().empty())
    recover(id_of<agent_id>(entry.tasks_accepted().agent_id()), true);
}

void orphan_handler::recover(const agent_id& agent, bool is_retry) {
  auto found = context_.agents.orphans().find(agent);
  if (found == context_.agents.orphans().end())
    return;
  // Each fits beside the older ones and the volumes of its launch.
  std::multimap<launch_id, task_key> oldest_first;
  for (const auto& [key, held] : found->second)
    if (!proposed_tasks_.contains(key))
      oldest_first.emplace(launch_id_of(held.launch_id()), key);
  for (const auto& [launch, key] : oldest_first) {
    const auto& held = found->second.at(key);
    auto origin = read_origin(context_, agent, held);
    if (!origin && !takes_without_origin(key.framework, held)) {
      if (!is_retry)
        notify(key.framework);
      continue;
    }
    auto entry = make_adoption(context_, agent, held, cluster::ORPHAN_LISTED);
    if (!entry
        || (is_retry && !can_adopt(context_.state, entry->task_adopted())))
      continue;
    if (origin)
      recover_frameworks(*origin, held);
    if (!is_retry)
      end_drain(agent);
    proposed_tasks_.insert(key);
    context_.out.propose(std::move(*entry));
  }
}

/// On a secure cluster, an agent must not be able to make up a tenant's task.
bool orphan_handler::takes_without_origin(const framework_id& framework,
                                          const session::HeldTask& held) const {
  return !context_.settings.authority && held.has_info()
         && wanting_all_.contains(framework);
}

void orphan_handler::recover_frameworks(
  const cluster::TaskOrigin::Facts& origin, const session::HeldTask& held) {
  auto launch = launch_id_of(held.launch_id());
  for (const auto& framework : origin.frameworks()) {
    const auto& id = framework.info().id().value();
    const auto* known = context_.state.find_framework(framework_id{id});
    auto proposed = proposed_from_.find(id);
    auto is_proposed = proposed != proposed_from_.end();
    if ((is_proposed && launch <= proposed->second)
        || (known != nullptr
            && (known->recovered_from.empty()
                || launch <= known->recovered_from)))
      continue;
    auto entry = make_recovery(context_, framework, origin.role(), held.info());
    auto& recovered = *entry.mutable_framework_recovered();
    // A tenant's quota and policy may have been cut between two launches.
    if (recovered.lineage().has_recovery_data())
      *recovered.mutable_launch() = held.launch_id();
    else if (is_proposed || known != nullptr)
      continue;
    proposed_from_[id] = launch;
    context_.out.propose(std::move(entry));
  }
}

/// A drained agent gets no tasks, so this one was reactivated after the backup.
/// The restored drain would kill its orphans.
void orphan_handler::end_drain(const agent_id& agent) {
  if (!context_.state.find_agent(agent)->has_drain()
      || context_.agents.changing.contains(agent))
    return;
  context_.agents.changing.insert(agent);
  cluster::Entry entry;
  entry.mutable_maintenance_set()->mutable_agent_id()->set_value(agent.text());
  entry.mutable_maintenance_set()->set_mode(session::SetMaintenance::ACTIVE);
  context_.out.propose(std::move(entry));
}

void orphan_handler::adoption_applied(const applied_entry& what,
                                      const cluster::TaskAdopted& adopted) {
  proposed_tasks_.erase({id_of<framework_id>(adopted.framework_id()),
                         id_of<task_id>(adopted.task().task_id())});
  if (what.rejected)
    return;
  notify(id_of<framework_id>(adopted.framework_id()));
  if (adopted.converted().empty() && !adopted.displaces())
    return;
  auto agent = id_of<agent_id>(adopted.agent_id());
  context_.agents.renumber(agent);
  announce_agent(context_, *context_.state.find_agent(agent));
}

void orphan_handler::notify(const framework_id& framework) {
  if (auto listener = listeners_.extract(framework);
      listener
      && context_.frameworks.session_of(listener.key()) == listener.mapped())
    context_.out.to_scheduler(listener.mapped(),
                              v1::scheduler::Event::ORPHANS_CHANGED);
}

void orphan_handler::handle(const framework_id& framework,
                            session_number session,
                            const v1::scheduler::Call& call) {
  const auto& record = *context_.state.find_framework(framework);
  if (call.list_orphans().all() && wanting_all_.insert(framework).second)
    for (const auto& held : context_.agents.orphans())
      recover(held.first, false);
  if (call.type() == v1::scheduler::Call::LIST_ORPHANS)
    return list(record, session, call.list_orphans().after().value());
  if (!record.orphans.contains(call.adopt().task_id().value()))
    return;
  cluster::Entry entry;
  auto& resolved = *entry.mutable_orphan_resolved();
  resolved.mutable_framework_id()->set_value(framework.text());
  copy_id(resolved.mutable_task_id(), call.adopt().task_id());
  context_.out.propose(std::move(entry));
}

void orphan_handler::list(const framework_record& framework,
                          session_number session, const std::string& after) {
  constexpr size_t page_bytes = size_t{256} << 10;
  listeners_[framework.id] = session;
  auto& page
    = *context_.out.to_scheduler(session, v1::scheduler::Event::ORPHANS)
         .mutable_orphans();
  page.set_awaits_agents(awaits_agents());
  page.set_unconfirmed(context_.state.is_restore_unconfirmed());
  if (!after.empty())
    page.mutable_after()->set_value(after);
  auto next = framework.orphans.upper_bound(after);
  for (size_t bytes = 0; next != framework.orphans.end() && bytes < page_bytes;
       ++next) {
    const auto& task = framework.tasks.at(next->first);
    auto& orphan = *page.add_orphans();
    describe(task, orphan);
    orphan.set_approved(next->second == cluster::ORPHAN_APPROVED);
    bytes += orphan.ByteSizeLong();
  }
  page.set_has_more(next != framework.orphans.end());
  if (!page.has_more() && context_.settings.authority
      && wanting_all_.contains(framework.id))
    add_unverified(framework.id, page);
}

void orphan_handler::describe(
  const task_record& task,
  v1::scheduler::Event::Orphans::Orphan& orphan) const {
  *orphan.mutable_status() = task.latest_status();
  orphan.mutable_status()->clear_uuid();
  v1::TaskInfo info;
  if (!info.ParseFromString(task.task_info))
    return;
  orphan.set_recovery_data(info.recovery_data());
  if (!info.recovery_data().empty()
      || !orphans_of_executor(context_, task.agent->id, task.framework->id,
                              task.executor.text())
            .empty())
    return;
  *orphan.mutable_task() = std::move(info);
  *orphan.mutable_agent() = task.agent->info();
  orphan.set_agent_http_port(context_.agents.of(task.agent->id).http_port);
}

void orphan_handler::add_unverified(const framework_id& framework,
                                    v1::scheduler::Event::Orphans& page) const {
  constexpr int unverified_limit = 1'000;
  for (const auto& [agent, orphans] : context_.agents.orphans())
    for (const auto& [key, held] : orphans)
      if (key.framework == framework
          && page.unverified_size() < unverified_limit
          && key.task.text().size() <= object_id_bytes
          && !read_origin(context_, agent, held))
        page.add_unverified()->set_value(key.task.text());
}

bool orphan_handler::awaits_agents() const {
  // In a large cluster, some agent is always missing.
  auto met_at = std::min<std::chrono::steady_clock::time_point>(
    all_met_at_.value_or(context_.now),
    context_.started + context_.settings.agent_reattach_timeout);
  return context_.now < met_at + context_.settings.restore_wait
         || !proposed_tasks_.empty();
}

} // namespace agora
