// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/executors/executor_lifecycle.hpp"

#include "actors/agent/core/executor_contract.hpp"
#include "actors/container/container_config.hpp"

#include <algorithm>
#include <utility>

namespace agora {

namespace {

/// Leaves after the confirmations of all tasks that the executor had got: the
/// log lets only an executor without unconfirmed tasks end, since a task that
/// is on its way here starts it anew.
void tell_ended(const held_executor& executor, agent_effects& out) {
  session::AgentMessage message;
  auto ended = message.mutable_executor_ended();
  ended->mutable_framework_id()->set_value(executor.key.framework.text());
  ended->mutable_executor_id()->set_value(executor.key.executor.text());
  ended->set_status(executor.wait_status);
  ended->set_message(executor.end_text);
  out.stored.push_back(tell_master{std::move(message)});
}

/// As waitpid gives it; -1 if nobody saw it.
int32_t wait_status_of(const exit_status& how) {
  switch (how.how) {
    case exit_status::kind::exited:
      return how.code * 256;
    case exit_status::kind::signaled:
      return how.signal + (how.core_dumped ? 128 : 0);
    default:
      return -1;
  }
}

/// Gives a custom executor's container room for its tasks.
void resize_executor(agent_books& books, held_executor& executor,
                     agent_effects& out) {
  if (!executor.wants_isolation.value_or(true) && books.options.gpus.empty()
      && books.options.isolation.mode() != "strict")
    return;
  auto config = executor_process(books, executor).config;
  const auto& limits = config->resources;
  if (executor.memory_limit != limits.memory_limit
      || executor.disk_limit != limits.disk) {
    executor.memory_limit = limits.memory_limit;
    executor.disk_limit = limits.disk;
    books.store(executor, out);
  }
  out.now.push_back(container_resize{executor.container, std::move(config)});
}

} // namespace

held_executor& ensure_executor(agent_books& books, const executor_key& key,
                               executor_kind kind, const v1::ExecutorInfo* info,
                               const secrets_ptr& secrets,
                               const launch_id& launch, agent_effects& out) {
  if (auto known = books.executors.find(key)) {
    // An earlier launch may have been killed before it started the executor.
    if (!known->asked && known->first_launch < launch) {
      known->first_launch = launch;
      if (known->kind != executor_kind::command)
        books.store(*known, out);
    }
    return *known;
  }
  held_executor fresh;
  fresh.key = key;
  fresh.kind = kind;
  fresh.first_launch = launch;
  if (info != nullptr)
    fresh.info = *info;
  fresh.info.mutable_framework_id()->set_value(key.framework.text());
  fresh.info.mutable_executor_id()->set_value(key.executor.text());
  if (fresh.built_in()) {
    fresh.phase = executor_phase::subscribed;
  } else {
    fresh.has_token = books.options.guard != nullptr;
    fresh.secrets = secrets;
    books.place(fresh);
  }
  if (kind != executor_kind::command)
    books.store(fresh, out);
  return books.executors.insert(std::move(fresh));
}

void start_executor(agent_books& books, held_executor& executor,
                    agent_effects& out) {
  if (executor.asked)
    return;
  executor.asked = true;
  if (executor.built_in())
    out.now.push_back(spawn_executor{executor.key});
  else {
    auto start = executor_process(books, executor);
    executor.wants_isolation = start.config->wants_isolation;
    out.now.push_back(std::move(start));
  }
}

void restart_executor(agent_books& books, held_executor& executor,
                      agent_effects& out) {
  out.stored.push_back(containers_forget{{executor.container}, {}});
  books.place(executor);
  executor.recovered = false;
  executor.has_token = books.options.guard != nullptr;
  executor.end_text.clear();
  executor.deadline.reset();
  auto start = executor_process(books, executor);
  executor.wants_isolation = start.config->wants_isolation;
  books.store(executor, out);
  out.stored.push_back(std::move(start));
}

void prepare_for_tasks(agent_books& books, held_executor& executor,
                       agent_effects& out) {
  if (executor.built_in())
    return;
  resize_executor(books, executor, out);
  if (!std::exchange(executor.used, true))
    books.store(executor, out);
}

status executor_subscribed(agent_books& books, const executor_key& key,
                           session_number session, agent_effects& out) {
  auto executor = books.executors.find(key);
  if (executor == nullptr || executor->built_in())
    return fail(errc::not_found, "this agent runs no executor '"
                                   + key.executor.text() + "' of framework '"
                                   + key.framework.text() + "'");
  // Its last words are welcome.
  auto shut_down = executor->phase == executor_phase::ending
                   && executor->shutdown_requested_ns != 0;
  if (!executor->takes_tasks() && !shut_down)
    return fail(errc::conflict,
                "executor '" + key.executor.text() + "' is to end");
  if (executor->session != 0 && executor->session != session)
    out.now.push_back(
      close_session{executor->session,
                    fail(errc::conflict, "the executor has subscribed again")});
  executor->session = session;
  if (!shut_down) {
    executor->phase = executor_phase::subscribed;
    executor->deadline.reset();
  }
  out.now.push_back(tell_executor{key, subscribed_event(books, *executor)});
  return {};
}

executor_outcome executor_session_lost(const agent_books& books,
                                       held_executor& executor, moment now) {
  executor.session = 0;
  if (executor.phase == executor_phase::draining)
    return executor_outcome::ended;
  if (executor.phase == executor_phase::subscribed) {
    executor.phase = executor_phase::disconnected;
    executor.deadline
      = now.steady + books.options.timeouts.executor_registration;
  }
  return executor_outcome::none;
}

executor_outcome executor_process_changed(const agent_books& books,
                                          held_executor& executor,
                                          const container_event& event,
                                          moment now) {
  auto& timeouts = books.options.timeouts;
  auto is_starting = executor.phase == executor_phase::starting;
  if (auto started = std::get_if<container_started>(&event)) {
    executor.networks = started->networks;
    if (is_starting && !started->reattached)
      executor.deadline = now.steady + timeouts.executor_registration;
    return executor_outcome::none;
  }
  if (auto failed = std::get_if<container_failed>(&event)) {
    executor.wait_status = -1;
    if (executor.end_text.empty())
      executor.end_text = failed->text;
    if (!failed->cancelled && !failed->never_started)
      executor.end_reason = v1::TaskStatus::REASON_CONTAINER_LAUNCH_FAILED;
    return is_starting && failed->never_started && !failed->cancelled
             ? executor_outcome::unstarted
             : executor_outcome::ended;
  }
  auto& exited = std::get<container_exited>(event);
  executor.wait_status = wait_status_of(exited.status);
  if (!executor.end_text.empty())
    executor.end_text += "; ";
  executor.end_text += "the executor " + to_string(exited.status);
  if (exited.limit) {
    executor.end_text += ": " + exited.limit_text;
    executor.end_reason = *exited.limit;
  }
  executor.phase = executor_phase::draining;
  executor.deadline = now.steady + timeouts.executor_drain;
  return executor.session == 0 ? executor_outcome::ended
                               : executor_outcome::none;
}

executor_outcome executor_due(held_executor& executor, agent_effects& out) {
  executor.deadline.reset();
  switch (executor.phase) {
    case executor_phase::starting:
      executor.end_reason
        = executor.recovered
            ? v1::TaskStatus::REASON_EXECUTOR_REREGISTRATION_TIMEOUT
            : v1::TaskStatus::REASON_EXECUTOR_REGISTRATION_TIMEOUT;
      executor.end_text
        = executor.recovered
            ? "the executor did not come back after the agent's restart"
            : "the executor did not register in time";
      break;
    case executor_phase::disconnected:
      executor.end_reason
        = v1::TaskStatus::REASON_EXECUTOR_REREGISTRATION_TIMEOUT;
      executor.end_text = "the executor lost its agent and did not return";
      break;
    case executor_phase::ending:
      if (executor.asked)
        break;
      return executor_outcome::ended;
    case executor_phase::draining:
      return executor_outcome::ended;
    case executor_phase::subscribed:
      if (!executor.info.dedicated())
        return executor_outcome::none;
      executor.end_text = "the executor did not stop its task in time";
      break;
  }
  out.now.push_back(container_signal{executor.container, kill_mode::kill});
  executor.phase = executor_phase::ending;
  return executor_outcome::none;
}

void tell_shutdown(const executor_key& key, agent_effects& out) {
  v1::executor::Event event;
  event.set_type(v1::executor::Event::SHUTDOWN);
  out.now.push_back(tell_executor{key, std::move(event)});
}

void begin_shutdown(agent_books& books, held_executor& executor, moment now,
                    agent_effects& out) {
  if (executor.built_in() && executor.asked) {
    tell_shutdown(executor.key, out);
    executor.told_to_end = true;
  }
  if (executor.built_in() || !executor.takes_tasks())
    return;
  if (executor.reachable())
    tell_shutdown(executor.key, out);
  else
    out.now.push_back(
      container_signal{executor.container, kill_mode::terminate});
  executor.shutdown_requested_ns = to_nanoseconds(now.wall);
  books.store(executor, out);
  begin_end(books, executor, now);
}

void begin_end(const agent_books& books, held_executor& executor, moment now) {
  auto grace = shutdown_grace(books, executor);
  auto passed = std::chrono::nanoseconds{to_nanoseconds(now.wall)
                                         - executor.shutdown_requested_ns};
  auto left = std::clamp(grace - passed, std::chrono::nanoseconds{0}, grace);
  executor.phase = executor_phase::ending;
  executor.end_text = "the executor was shut down";
  executor.deadline
    = now.steady
      + std::chrono::duration_cast<std::chrono::steady_clock::duration>(left);
}

void remove_executor(agent_books& books, const held_executor& executor,
                     agent_effects& out) {
  auto key = executor.key;
  if (executor.kind != executor_kind::command) {
    tell_ended(executor, out);
    books.history.add(executor);
    ++books.counters.ended_executors;
    out.batch.erase(books.keys.executor(key));
  }
  if (executor.session != 0)
    out.now.push_back(close_session{
      executor.session, fail(errc::shutting_down, "the executor has ended")});
  auto is_custom = !executor.built_in();
  if (is_custom)
    out.stored.push_back(containers_forget{{executor.container}, {}});
  else if (executor.asked)
    out.now.push_back(stop_executor{key});
  books.executors.erase(key);
  if (is_custom)
    books.drop_if_unused(key.framework, out);
}

void end_group_executor(agent_books& books, const executor_key& key,
                        agent_effects& out) {
  auto executor = books.executors.find(key);
  if (executor == nullptr || !books.tasks.unended_of(key).empty())
    return;
  executor->end_text = "all its tasks have ended";
  remove_executor(books, *executor, out);
}

void end_dedicated_executor(agent_books& books, const task_key& ended,
                            moment now, agent_effects& out) {
  const auto* task = books.tasks.find(ended);
  if (task == nullptr)
    return;
  auto* executor = books.executors.find(task->executor);
  if (executor == nullptr || executor->built_in() || !executor->info.dedicated())
    return;
  auto others = books.tasks.unended_of(executor->key);
  auto is_being_killed = [&](const v1::TaskInfo* other) {
    return books.tasks.find({ended.framework, id_of<task_id>(other->task_id())})->kill_requested_ns != 0;
  };
  if (others.empty())
    begin_shutdown(books, *executor, now, out);
  else if (executor->phase == executor_phase::subscribed && std::ranges::none_of(others, is_being_killed))
    executor->deadline.reset(); // It has obeyed every kill.
}

void end_unneeded_executor(agent_books& books, const executor_key& key,
                           agent_effects& out) {
  auto executor = books.executors.find(key);
  if (executor == nullptr || executor->built_in() || executor->asked
      || !books.tasks.unended_of(key).empty())
    return;
  executor->wait_status = -1;
  executor->end_text = "no task needs it any more";
  remove_executor(books, *executor, out);
}

void tell_absent(const agent_books& books, const executor_key& key,
                 agent_effects& out) {
  if (books.executors.find(key) != nullptr)
    return;
  held_executor never;
  never.key = key;
  never.wait_status = -1;
  never.end_text = "it was not started";
  tell_ended(never, out);
}

} // namespace agora
