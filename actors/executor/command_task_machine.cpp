// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/executor/command_task_machine.hpp"

#include "actors/container/container_config.hpp"
#include "runtime/contract/backup_jobs.hpp"
#include "runtime/contract/markers.hpp"
#include "runtime/contract/task_output.hpp"
#include "runtime/validation/framework_roles.hpp"

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>

namespace agora {

namespace {

using clock_duration = std::chrono::steady_clock::duration;

/// A task may not run for longer, whatever max_completion_time says; it keeps
/// the arithmetic of deadlines within bounds.
constexpr std::chrono::hours longest_completion_time{24 * 365 * 10};

std::chrono::nanoseconds overdue_grace_of(const v1::FrameworkInfo& framework,
                                          const v1::KillPolicy& policy,
                                          std::chrono::nanoseconds grace) {
  if (!has_label(framework, graceful_timeout_label))
    return {};
  if (policy.has_grace_period())
    grace = std::chrono::nanoseconds{policy.grace_period().nanoseconds()};
  return std::clamp<std::chrono::nanoseconds>(grace, {},
                                              longest_completion_time);
}

} // namespace

void command_task_machine::subscribed(
  const v1::executor::Event::Subscribed& event) {
  framework_ = event.framework_info();
  executor_ = event.executor_info();
  agent_ = event.agent_info().id().value();
  tells_killing_
    = is_capable(framework_, v1::FrameworkInfo::Capability::TASK_KILLING_STATE);
}

void command_task_machine::launch(const task_launch& where,
                                  std::chrono::nanoseconds kill_grace) {
  auto& info = where.info;
  auto id = id_of<task_id>(info.task_id());
  if (tasks_.contains(id))
    return;
  auto& fresh = tasks_[id];
  fresh.container = where.container;
  if (has_output_file(info))
    fresh.sandbox = where.sandbox;
  fresh.group = where.group;
  fresh.ran_for = where.ran_for;
  fresh.reported = where.reported;
  if (info.has_max_completion_time()
      && info.max_completion_time().nanoseconds() >= 0)
    fresh.completion_time = std::min<std::chrono::nanoseconds>(
      std::chrono::nanoseconds{info.max_completion_time().nanoseconds()},
      longest_completion_time);
  fresh.overdue_grace
    = overdue_grace_of(framework_, info.kill_policy(), kill_grace);
  // An earlier agent process has sent SIGTERM, so exit status 0 is no success.
  fresh.overdue = fresh.overdue_grace.count() > 0 && fresh.completion_time
                  && where.reported == v1::TASK_KILLING
                  && where.ran_for >= *fresh.completion_time;
  by_container_[where.container] = id;
  auto start = configure_task(framework_, executor_, info, agent_,
                              where.container, where.sandbox, where.gpus);
  if (where.reattach) {
    outputs_.push_back(container_reattach{
      where.container, where.sandbox, where.reported == v1::TASK_RUNNING,
      std::move(start.volumes), std::move(start.config)});
    return;
  }
  start.secrets = where.secrets;
  report(id, v1::TASK_STARTING, {});
  outputs_.push_back(std::move(start));
}

void command_task_machine::kill(const task_id& id,
                                std::chrono::nanoseconds grace,
                                time_point now) {
  auto found = tasks_.find(id);
  if (found == tasks_.end())
    return;
  begin_kill(id, found->second, grace, now);
  if (found->second.group == 0)
    return;
  for (auto& [sibling, which] : tasks_)
    if (which.group == found->second.group && sibling != id)
      begin_kill(sibling, which, grace, now);
}

void command_task_machine::shutdown(std::chrono::nanoseconds grace,
                                    time_point now) {
  for (auto& [id, which] : tasks_)
    begin_kill(id, which, grace, now);
}

void command_task_machine::begin_kill(const task_id& id, task& which,
                                      std::chrono::nanoseconds grace,
                                      time_point now) {
  auto until = now + std::chrono::duration_cast<clock_duration>(grace);
  if (which.kill_asked || which.overdue) {
    which.kill_asked = true;
    if (which.deadline ? until < *which.deadline
                       : which.overdue && which.overdue_grace.count() > 0)
      set_deadline(id, which, until);
    return;
  }
  which.kill_asked = true;
  if (tells_killing_ && which.reported != v1::TASK_KILLING)
    report(id, v1::TASK_KILLING, {});
  if (grace <= std::chrono::nanoseconds{0}) {
    set_deadline(id, which, std::nullopt);
    outputs_.push_back(container_signal{which.container, kill_mode::kill});
    return;
  }
  set_deadline(id, which, until);
  outputs_.push_back(container_signal{which.container, kill_mode::terminate});
}

void command_task_machine::container_changed(const container_event& event,
                                             time_point now) {
  now_ = now;
  std::visit(
    [&](auto& what) {
      auto owner = by_container_.find(what.container);
      if (owner == by_container_.end())
        return;
      auto id = owner->second;
      auto& which = tasks_.at(id);
      using what_type = std::decay_t<decltype(what)>;
      if constexpr (std::is_same_v<what_type, container_started>)
        started(id, which, what, now);
      else if constexpr (std::is_same_v<what_type, container_failed>)
        failed(id, which, what);
      else
        exited(id, which, what);
    },
    event);
}

void command_task_machine::container_waits(const container_wait& wait) {
  auto owner = by_container_.find(wait.container);
  auto state = wait.text == backup_jobs::has_read_volumes ? v1::TASK_RUNNING
                                                          : v1::TASK_STARTING;
  if (owner != by_container_.end() && tasks_.at(owner->second).reported == state)
    report(owner->second, state, wait.text);
}

void command_task_machine::started(const task_id& id, task& which,
                                   const container_started& how,
                                   time_point now) {
  // The earlier agent process ended before it had stored this update.
  if (which.reported == v1::TASK_STAGING)
    report(id, v1::TASK_STARTING, {});
  if (which.reported == v1::TASK_STARTING) {
    report(id, v1::TASK_RUNNING, {});
    auto& news = std::get<v1::TaskStatus>(outputs_.back());
    for (const auto& network : how.networks)
      *news.mutable_container_status()->add_network_infos() = network;
    if (!how.image_digest.empty())
      news.set_image_digest(how.image_digest);
  }
  if (!which.completion_time || which.kill_asked)
    return;
  auto limit = *which.completion_time;
  if (which.overdue)
    limit += which.overdue_grace;
  auto left = std::max(limit - which.ran_for, std::chrono::nanoseconds{0});
  set_deadline(id, which,
               now + std::chrono::duration_cast<clock_duration>(left));
}

void command_task_machine::failed(const task_id& id, task& which,
                                  const container_failed& how) {
  v1::TaskStatus news;
  news.set_message(how.text);
  *news.mutable_cause() = how.cause;
  news.set_source(v1::TaskStatus::SOURCE_AGENT);
  if (which.kill_asked || how.cancelled) {
    news.set_state(v1::TASK_KILLED);
    news.set_reason(v1::TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH);
  } else if (how.never_started) {
    outputs_.push_back(
      task_unstarted{{id_of<framework_id>(executor_.framework_id()), id}});
    set_deadline(id, which, std::nullopt);
    by_container_.erase(which.container);
    tasks_.erase(task_id{id});
    return;
  } else {
    news.set_state(v1::TASK_FAILED);
    news.set_reason(v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED);
  }
  end(id, std::move(news), now_);
}

namespace {

void set_exit_cause(const container_exited& event, v1::TaskCause& cause) {
  cause.set_step(v1::TaskCause::COMMAND);
  cause.set_kind(event.limit_kind);
  if (event.status.how == exit_status::kind::exited)
    cause.set_exit_code(event.status.code);
  else if (event.status.how == exit_status::kind::signaled)
    cause.set_signal(event.status.signal);
}

} // namespace

void command_task_machine::exited(const task_id& id, task& which,
                                  const container_exited& event) {
  auto& how = event.status;
  v1::TaskStatus news;
  news.set_message(describe_command_end(how)
                   + (event.limit ? ": " + event.limit_text : ""));
  if (!event.limit && !event.failure_text.empty())
    news.mutable_message()->append(": " + event.failure_text);
  news.set_source(v1::TaskStatus::SOURCE_EXECUTOR);
  // Mesos' clients may refuse a field that they do not know.
  if (how.output && !is_mesos_compatible(framework_)) {
    news.set_stdout_bytes(how.output->stdout_bytes);
    news.set_stderr_bytes(how.output->stderr_bytes);
  }
  if (which.overdue) {
    news.set_state(v1::TASK_FAILED);
    news.set_reason(v1::TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
  } else if (event.limit == v1::TaskStatus::REASON_CONTAINER_PREEMPTED) {
    news.set_state(v1::TASK_KILLED);
    news.set_source(v1::TaskStatus::SOURCE_AGENT);
    news.set_reason(*event.limit);
  } else if (which.kill_asked) {
    news.set_state(v1::TASK_KILLED);
  } else if (event.limit) {
    news.set_state(v1::TASK_FAILED);
    news.set_source(v1::TaskStatus::SOURCE_AGENT);
    news.set_reason(*event.limit);
  } else if (how.success()) {
    news.set_state(v1::TASK_FINISHED);
  } else {
    news.set_state(v1::TASK_FAILED);
    news.set_reason(v1::TaskStatus::REASON_COMMAND_EXECUTOR_FAILED);
  }
  if (news.state() != v1::TASK_FINISHED)
    set_exit_cause(event, *news.mutable_cause());
  end(id, std::move(news), now_);
}

void command_task_machine::end(const task_id& id, v1::TaskStatus news,
                               time_point now) {
  auto found = tasks_.find(id);
  auto group = found->second.group;
  auto sandbox = std::move(found->second.sandbox);
  auto key = id;
  set_deadline(key, found->second, std::nullopt);
  by_container_.erase(found->second.container);
  tasks_.erase(found);
  auto good = news.state() == v1::TASK_FINISHED;
  news.mutable_task_id()->set_value(key.text());
  if (!sandbox.empty())
    outputs_.push_back(
      finished_with_output{std::move(news), std::move(sandbox)});
  else
    outputs_.push_back(std::move(news));
  if (good || group == 0)
    return;
  for (auto& [sibling, which] : tasks_)
    if (which.group == group && !which.kill_asked)
      begin_kill(sibling, which, group_kill_grace, now);
}

void command_task_machine::due(time_point now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    auto id = deadlines_.begin()->second;
    auto& which = tasks_.at(id);
    set_deadline(id, which, std::nullopt);
    if (!which.kill_asked && !which.overdue
        && which.overdue_grace.count() > 0) {
      begin_kill(id, which, which.overdue_grace, now);
      which.overdue = true;
      continue;
    }
    which.overdue |= !which.kill_asked;
    outputs_.push_back(container_signal{which.container, kill_mode::kill});
  }
}

void command_task_machine::set_deadline(const task_id& id, task& which,
                                        std::optional<time_point> at) {
  if (which.deadline)
    deadlines_.erase({*which.deadline, id});
  which.deadline = at;
  if (at)
    deadlines_.emplace(*at, id);
}

std::vector<command_output> command_task_machine::take_outputs() {
  return std::exchange(outputs_, {});
}

void command_task_machine::report(const task_id& id, v1::TaskState state,
                                  std::string text) {
  tasks_.at(id).reported = state;
  v1::TaskStatus news;
  news.mutable_task_id()->set_value(id.text());
  news.set_state(state);
  news.set_source(v1::TaskStatus::SOURCE_EXECUTOR);
  if (!text.empty())
    news.set_message(std::move(text));
  outputs_.push_back(std::move(news));
}

std::string describe_command_end(const exit_status& how) {
  switch (how.how) {
    case exit_status::kind::exited:
      return "command exited with status " + std::to_string(how.code);
    case exit_status::kind::signaled: {
      auto name = ::sigdescr_np(how.signal);
      return "command terminated by signal " + std::to_string(how.signal) + " ("
             + (name != nullptr ? name : "unknown") + ")"
             + (how.core_dumped ? ", core dumped" : "");
    }
    default:
      return "how the command ended is " + to_string(how);
  }
}

} // namespace agora
