// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/master/nesting/tenant_upgrade_handler.hpp"

#include "actors/master/tasks/task_kills.hpp"

namespace agora {

namespace {

task_key last_scheduler_of(const framework_record& tenant) {
  return {id_of<framework_id>(tenant.lineage->parent_id()),
          id_of<task_id>(tenant.lineage->scheduler_task())};
}

} // namespace

void tenant_upgrade_handler::applied(const applied_entry& what,
                                     const cluster::Entry& entry) {
  if (!review_at_ && !own_.name.empty()
      && (what.attached || what.subscribed || entry.has_maintenance_set()))
    review_at_ = context_.now + review_interval;
}

const task_record* tenant_upgrade_handler::outdated_scheduler(
  const framework_record& tenant) const {
  if (!tenant.lineage || !tenant.lineage->declaration().has_tenancy())
    return nullptr;
  auto software = context_.scheduler_software.find(
    context_.frameworks.session_of(tenant.id).value_or(0));
  if (software == context_.scheduler_software.end()
      || !program_build{software->second}.is_older_than(own_))
    return nullptr;
  const auto* task = context_.state.find_task(last_scheduler_of(tenant));
  if (task == nullptr || task->terminal() || task->kill_requested)
    return nullptr;
  const auto& agent = *task->agent;
  // A successor needs the parent to launch it, and an agent that takes it.
  auto is_replaceable = context_.frameworks.connected(task->framework->id)
                        && context_.agents.attached(agent.id)
                        && !agent.maintenance;
  // If the upgraded agent has started the old program, the tenant's definition
  // names another copy, and restarts would never end.
  auto may_change = program_build{agent.software}.name == own_.name
                    && task->launched_ns < agent.state_since_ns
                    && !tried_.contains({tenant.id, agent.id});
  return is_replaceable && may_change ? task : nullptr;
}

bool tenant_upgrade_handler::review(restart& last) const {
  const auto* tenant = context_.state.find_framework(last.tenant);
  if (tenant == nullptr || tenant->has_ended() || context_.now >= last.deadline)
    return true;
  if (last_scheduler_of(*tenant).task == last.task)
    return false;
  // A scheduler may subscribe and then fail to load its state, so it must last
  // from one review to the next.
  auto session = context_.frameworks.session_of(last.tenant);
  return std::exchange(last.session, session) == session && session.has_value();
}

void tenant_upgrade_handler::tick() {
  if (!review_at_ || context_.now < *review_at_)
    return;
  review_at_ = context_.now + review_interval;
  if (restart_ && !review(*restart_))
    return;
  restart_.reset();
  std::erase_if(tried_, [this](const auto& entry) {
    return context_.state.find_framework(entry.first) == nullptr;
  });
  context_.state.for_each_framework([this](const framework_record& tenant) {
    const auto* task = outdated_scheduler(tenant);
    if (task == nullptr)
      return true;
    auto key = last_scheduler_of(tenant);
    tried_.emplace(tenant.id, task->agent->id);
    restart_ = restart{tenant.id, key.task, context_.now + return_timeout};
    propose_kill(context_, {key, session::KillCause::OPERATOR, "the upgrade"});
    return false;
  });
  if (!restart_)
    review_at_.reset();
}

} // namespace agora
