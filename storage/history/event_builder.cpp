// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/history/event_builder.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/stored_wording.hpp"
#include "runtime/validation/framework_roles.hpp"
#include "storage/cluster/format/record_codec.hpp"

namespace agora::history {

namespace {

constexpr size_t event_text_bytes = 256;
constexpr size_t event_message_bytes = 1'024;
constexpr int details_limit = 16;
constexpr uint32_t recorded_limit = 10'000;

std::string bounded(std::string_view text, size_t bytes = event_text_bytes) {
  return valid_utf8(cut_text(text, bytes));
}

void add_amount(Amounts& to, std::string_view name, double value) {
  if (value == 0)
    return;
  if (name == "cpus")
    to.set_cpus(to.cpus() + value);
  else if (name == "mem")
    to.set_mem(to.mem() + value);
  else if (name == "disk")
    to.set_disk(to.disk() + value);
  else if (name == "gpus")
    to.set_gpus(to.gpus() + value);
}

void set_amounts(Event& event, const resources& held) {
  quantities{held}.for_each([&](std::string_view name, int64_t milli) {
    add_amount(*event.mutable_resources(), name,
               static_cast<double>(milli) / 1000);
  });
}

/// Without security, entries have no audit record.
std::optional<session::AuditRecord>
inferred_audit(const cluster::Entry& entry) {
  auto record = [](const char* action, const std::string& target) {
    session::AuditRecord made;
    made.set_action(action);
    made.set_target(target);
    return made;
  };
  switch (entry.entry_case()) {
    case cluster::Entry::kWeightSet:
      return record("set_weight", entry.weight_set().ShortDebugString());
    case cluster::Entry::kQuotaSet:
      return record("set_quota", entry.quota_set().ShortDebugString());
    case cluster::Entry::kResourcesChanged:
      return record("change_resources",
                    entry.resources_changed().agent_id().value());
    case cluster::Entry::kMachinesChanged:
      return record("change_machines",
                    entry.machines_changed().ShortDebugString());
    case cluster::Entry::kRestoreConfirmed:
      return record("confirm_restore", {});
    default:
      return std::nullopt;
  }
}

bool is_new_tenant(const framework_record& child, int64_t log_ns) {
  return child.lineage && child.lineage->declaration().has_tenancy()
         && child.subscribed_ns == log_ns && child.incarnation == 0;
}

std::string agent_state_name(const agent_record& agent) {
  return ascii_lower(cluster::AgentState_Name(agent.state)
                       .substr(std::string_view{"AGENT_"}.size()));
}

} // namespace

void event_builder::begin(Event::Kind kind, std::string_view action) {
  event_.Clear();
  event_.set_time_ns(at_.time_ns);
  event_.set_index(at_.index);
  event_.set_kind(kind);
  if (!action.empty())
    event_.mutable_action()->assign(action);
}

void event_builder::begin_framework(Event::Kind kind, std::string_view action,
                                    const framework_id& id,
                                    std::string_view role) {
  begin(kind, action);
  event_.set_framework_id(id.text());
  const auto* framework = state_.find_framework(id);
  auto scope = framework != nullptr ? scope_of(framework->info) : "";
  if (role.empty())
    role = scope;
  // The empty role is the cluster's own share.
  event_.mutable_role()->assign(role.empty() ? "*" : role);
  if (scope != event_.role())
    event_.set_scope(scope);
  if (framework != nullptr && kind != Event::TASK)
    event_.set_name(bounded(framework->info.name()));
}

void event_builder::begin_task(const task_record& task,
                               std::string_view action) {
  begin_framework(Event::TASK, action, task.framework->id, task.role.text());
  event_.set_task_id(*task.id);
  event_.set_name(bounded(task.name.text()));
  event_.set_agent_id(task.agent->id.text());
  event_.set_hostname(task.agent->hostname);
  event_.set_state(task.state);
  event_.set_launch_index(task.launch.index);
  event_.set_age_ns(event_.time_ns() - task.launched_ns);
  set_amounts(event_, task.amount);
  if (!task.executor.text().empty())
    event_.set_executor_id(task.executor.text());
  if (task.kill_cause)
    event_.set_kill_cause(task.kill_cause->kind());
}

void event_builder::begin_agent(const agent_record& agent,
                                std::string_view action) {
  begin(Event::AGENT, action);
  set_agent(agent.id);
  event_.set_agent_state(agent_state_name(agent));
  event_.set_age_ns(event_.time_ns() - agent.registered_ns);
  set_amounts(event_, agent.total);
  if (agent.maintenance)
    event_.set_maintenance(agent.has_drain() ? "draining" : "deactivated");
}

void event_builder::set_agent(const agent_id& id) {
  event_.set_agent_id(id.text());
  if (const auto* agent = state_.find_agent(id))
    event_.set_hostname(agent->hostname);
}

void event_builder::set_message(std::string_view text) {
  if (!text.empty())
    event_.set_message(bounded(text, event_message_bytes));
}

void event_builder::finish() {
  if (ordinal_ > 0)
    event_.set_ordinal(ordinal_);
  ++ordinal_;
  if (!wants_role(event_.role()))
    return;
  out_.push_back(event_.SerializeAsString());
  if (shares_ != nullptr
      && !shares_->admit(event_.role(), at_.index, queued_size(out_.back())))
    out_.pop_back();
}

bool event_builder::wants_role(const std::string& role) const {
  return roles_ == nullptr || roles_->contains(role);
}

void event_builder::add_entry(const applied_entry& applied,
                              const cluster::Entry& entry,
                              queue_shares& shares) {
  shares_ = &shares;
  if (applied.rejected)
    return;
  add_operator_action(entry);
  add_cluster_change(applied, entry);
  add_agent_change(applied, entry);
  for (const auto& executor : applied.executors_started)
    add_executor(executor, v1::TASK_RUNNING);
  for (const auto& started : applied.started) {
    if (const auto* task = state_.find_task(started.key)) {
      begin_task(*task, entry.has_task_adopted() ? "adopted" : "launched");
      finish();
    }
  }
  if (applied.kill && applied.kill->is_first)
    add_kill(*state_.find_task(applied.kill->key),
             entry.kill_requested().cause());
  for (const auto& change : applied.transitions)
    add_transition(change);
  for (const auto& executor : applied.executors_ended)
    add_executor(executor, v1::TASK_FINISHED);
  add_framework_change(applied, entry);
  if (applied.state_changed && !applied.state_changed->outcome.has_code())
    add_recorded(applied.state_changed->framework,
                 entry.framework_state_changed().events());
}

void event_builder::add_checkpoint(const queue_shares::role_set& roles) {
  roles_ = roles.empty() ? nullptr : &roles;
  state_.for_each_agent([this](const agent_record& agent) {
    if (agent.state == cluster::AGENT_GONE)
      return true;
    begin_agent(agent, {});
    finish();
    add_executors(agent);
    for (const auto* task : agent.tasks) {
      const auto& role = task->role.text();
      if (task->terminal() || (!role.empty() && !wants_role(role)))
        continue;
      begin_task(*task, {});
      finish();
    }
    return true;
  });
}

void event_builder::add_operator_action(const cluster::Entry& entry) {
  auto add = [&](const session::AuditRecord& audit) {
    begin(Event::OPERATOR, audit.action());
    event_.set_role(audit.role());
    event_.set_principal(audit.principal());
    for (const auto* agent :
         {&entry.maintenance_set().agent_id(), &entry.agent_gone().agent_id(),
          &entry.resources_changed().agent_id()})
      if (agent->has_value())
        set_agent(id_of<agent_id>(*agent));
    // The labels of a reservation are free text.
    if (!entry.has_resources_changed())
      set_message(audit.target());
    finish();
  };
  // The first two have events of their own, and the last is a master's routine.
  if (entry.has_framework_subscribed() || entry.has_kill_requested()
      || entry.audit().action() == "record_credential")
    return;
  if (entry.has_audit())
    add(entry.audit());
  else if (auto audit = inferred_audit(entry))
    add(*audit);
  // These requests have no entry of their own. Other reports may quote
  // commands.
  for (const auto& record : entry.access_changed().put())
    if (const auto& audit = record.audit();
        !audit.has_refusal()
        && (audit.action() == "change_masters"
            || audit.action() == "purge_retained"))
      add(audit);
}

void event_builder::add_cluster_change(const applied_entry& applied,
                                       const cluster::Entry& entry) {
  if (entry.has_cluster_founded()) {
    begin(Event::CLUSTER, "founded");
  } else if (applied.started_epoch) {
    begin(Event::CLUSTER, "elected");
    set_message("a new leader began epoch "
                + to_string(*applied.started_epoch));
  } else if (entry.has_cluster_version_raised()) {
    begin(Event::CLUSTER, "version_raised");
    set_message("cluster version " + std::to_string(state_.version()));
  } else {
    return;
  }
  finish();
}

void event_builder::add_agent_change(const applied_entry& applied,
                                     const cluster::Entry& entry) {
  if (const auto& attached = applied.attached) {
    const auto& agent = *state_.find_agent(attached->agent);
    const auto* known = attached->rebooted ? "rebooted" : "attached";
    begin_agent(agent, attached->admitted ? "admitted" : known);
    finish();
    if (attached->was_unreachable)
      add_executors(agent);
  } else if (applied.agent_changed) {
    const auto* agent = state_.find_agent(applied.agent_changed->agent);
    if (agent == nullptr) {
      // The state may forget a gone agent in the same entry.
      begin(Event::AGENT, "gone");
      set_agent(applied.agent_changed->agent);
      event_.set_agent_state("gone");
      return finish();
    }
    begin_agent(*agent, agent_state_name(*agent));
    set_message(entry.agent_detached().reason());
    finish();
    if (!agent->counted())
      add_executors(*agent);
  } else if (entry.has_maintenance_set()
             || entry.transfers_started().has_drain()) {
    const auto& change = entry.has_maintenance_set()
                           ? entry.maintenance_set()
                           : entry.transfers_started().drain();
    begin_agent(*state_.find_agent(id_of<agent_id>(change.agent_id())),
                ascii_lower(session::SetMaintenance::Mode_Name(change.mode())));
    finish();
  }
}

void event_builder::add_framework_change(const applied_entry& applied,
                                         const cluster::Entry& entry) {
  if (applied.subscribed && !entry.has_framework_updated()) {
    begin_framework(Event::FRAMEWORK, "subscribed",
                    applied.subscribed->framework);
  } else if (applied.subscribed && applied.subscribed->updated) {
    begin_framework(Event::FRAMEWORK, "updated", applied.subscribed->framework);
  } else if (applied.child) {
    begin_framework(Event::FRAMEWORK, "declared", *applied.child);
    if (const auto& child = *state_.find_framework(*applied.child);
        is_new_tenant(child, state_.last_proposed_ns()))
      event_.set_new_tenancy(child.lineage->declaration().role());
  } else if (applied.disconnected) {
    begin_framework(Event::FRAMEWORK, "disconnected", *applied.disconnected);
  } else if (applied.ended) {
    const auto* ended = state_.find_framework(applied.ended->framework);
    auto is_tenant = ended != nullptr && ended->lineage
                     && ended->lineage->declaration().has_tenancy();
    begin_framework(Event::FRAMEWORK, "ended", applied.ended->framework,
                    is_tenant ? ended->lineage->declaration().role() : "");
    if (is_tenant)
      event_.set_ends_tenancy(true);
    set_message(applied.ended->reason);
  } else {
    return;
  }
  if (entry.has_audit())
    event_.set_principal(entry.audit().principal());
  finish();
}

void event_builder::add_kill(const task_record& task,
                             const session::KillCause& cause) {
  begin_task(task, "kill_requested");
  // The requester of a preemption may be another tenant.
  if (cause.kind() != session::KillCause::PREEMPTION)
    event_.set_principal(bounded(cause.requester()));
  else
    set_message(cause.message());
  finish();
}

void event_builder::add_transition(const task_transition& change) {
  const auto& news = change.status;
  std::string_view action;
  if (change.from == change.to) {
    if (news.reason()
        != v1::TaskStatus::REASON_TASK_HEALTH_CHECK_STATUS_UPDATED)
      return;
    action = news.healthy() ? "healthy" : "unhealthy";
  }
  // The states of one task follow each other, and share most of their event.
  if (action.empty() && last_transition_ != nullptr
      && last_transition_->key == change.key) {
    event_.clear_action();
    event_.clear_reason();
    event_.clear_message();
  } else if (const auto* task = state_.find_task(change.key)) {
    begin_task(*task, action);
  } else {
    begin_framework(Event::TASK, action, change.key.framework, change.role);
    event_.set_task_id(change.key.task.text());
    set_agent(change.agent);
    if (!change.executor.empty())
      event_.set_executor_id(change.executor.text());
    if (const auto* ended = state_.find_ended_task(change.key)) {
      event_.set_name(bounded(ended->name()));
      event_.set_launch_index(ended->launch_id().index());
      event_.set_age_ns(event_.time_ns() - ended->launched_ns());
      for (const auto& one : ended->resources())
        add_amount(*event_.mutable_resources(), one.name(),
                   one.scalar().value());
      if (ended->has_kill_cause())
        event_.set_kill_cause(ended->kill_cause().kind());
    }
  }
  last_transition_ = &change;
  event_.set_state(change.to);
  if (news.has_reason())
    event_.set_reason(news.reason());
  if (change.to != v1::TASK_FINISHED)
    // The rest may quote a secret. Masters of all releases must keep the same
    // part, so this does not use the cause.
    set_message(stored_wording::exit_phrase(news.message()));
  finish();
}

void event_builder::add_executor(const executor_change& executor,
                                 v1::TaskState state) {
  begin_framework(Event::EXECUTOR, {}, executor.key.framework, executor.role);
  event_.set_agent_id(executor.agent.text());
  event_.set_executor_id(executor.key.executor.text());
  event_.set_state(state);
  set_amounts(event_, executor.amount);
  finish();
}

void event_builder::add_executors(const agent_record& agent) {
  for (const auto& [key, executor] : agent.executors)
    add_executor({key, agent.id, executor.role.text(), executor.amount},
                 agent.counted() ? v1::TASK_RUNNING : v1::TASK_UNREACHABLE);
}

void event_builder::add_recorded(const framework_id& framework,
                                 const std::string& bytes) {
  FrameworkEvents given;
  if (bytes.empty() || !given.ParseFromString(bytes))
    return;
  begin_framework(Event::RECORDED, {}, framework);
  auto room = shares_->room_for_recorded(event_.role());
  auto left = given.events_size();
  size_t used = 0;
  for (const auto& one : given.events()) {
    if (ordinal_ >= recorded_limit || used >= room) {
      begin_framework(Event::RECORDED, "events_dropped", framework);
      set_message("the history had no room for " + std::to_string(left)
                  + " of this transaction's events");
      finish();
      break;
    }
    begin_framework(Event::RECORDED, bounded(one.action()), framework);
    if (one.has_app())
      event_.set_app(bounded(one.app()));
    if (one.has_job())
      event_.set_job(bounded(one.job()));
    if (one.has_task_id())
      event_.set_task_id(bounded(one.task_id()));
    if (one.has_principal())
      event_.set_principal(bounded(one.principal()));
    set_message(one.message());
    for (int i = 0; i < std::min(one.details_size(), details_limit); ++i) {
      auto& detail = *event_.add_details();
      detail.set_key(bounded(one.details(i).key()));
      detail.set_value(bounded(one.details(i).value()));
    }
    finish();
    used += sizeof(std::string) + event_.ByteSizeLong();
    --left;
  }
  if (given.continues() == given.is_continuation())
    return;
  begin_framework(Event::RECORDED, {}, framework);
  event_.set_continues(given.continues());
  finish();
}

} // namespace agora::history
