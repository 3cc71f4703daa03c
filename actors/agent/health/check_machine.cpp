// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/health/check_machine.hpp"

#include "actors/agent/health/check_addresses.hpp"

#include <algorithm>

namespace agora {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds shortest_interval{10};
constexpr milliseconds longest_attempt = std::chrono::hours{1};
/// A starting task is probed sooner than its interval says, so that a
/// deployment does not wait a whole interval for a port that opens at once.
constexpr milliseconds first_early_retry{100};
constexpr uint32_t early_retry_doublings = 4;
/// A hurried check pauses for this part of the time that it has waited so far.
constexpr int hurried_pause_divisor = 20;
constexpr int probe_pause_divisor = 200;
/// So that many starting tasks do not slow each other down, the shortest pause
/// grows with each so many hurried checks, up to a limit.
constexpr size_t hurried_checks_per_step = 4;
constexpr size_t hurried_steps_limit = 10;
/// Among so many extra attempts, a server that nearly always answers with an
/// error would pass one. So after an error, it must pass several in a row.
constexpr uint32_t confirmations_after_error = 5;
constexpr int http_unavailable = 503;

milliseconds check_seconds(double seconds) {
  return milliseconds{static_cast<int64_t>(std::min(seconds, 1e9) * 1000)};
}

milliseconds attempt_timeout(const v1::HealthCheck& check) {
  return check.timeout_seconds() == 0
           ? longest_attempt
           : std::clamp(check_seconds(check.timeout_seconds()), milliseconds{1},
                        longest_attempt);
}

v1::HealthCheck as_health_check(const v1::CheckInfo& check) {
  v1::HealthCheck same;
  same.set_delay_seconds(check.delay_seconds());
  same.set_interval_seconds(check.interval_seconds());
  same.set_timeout_seconds(check.timeout_seconds());
  same.set_grace_period_seconds(0);
  if (check.type() == v1::CheckInfo::COMMAND) {
    same.set_type(v1::HealthCheck::COMMAND);
    *same.mutable_command() = check.command().command();
  } else if (check.type() == v1::CheckInfo::HTTP) {
    same.set_type(v1::HealthCheck::HTTP);
    same.mutable_http()->set_port(check.http().port());
    same.mutable_http()->set_path(check.http().path());
    same.mutable_http()->set_scheme(check.http().scheme());
  } else {
    same.set_type(v1::HealthCheck::TCP);
    same.mutable_tcp()->set_port(check.tcp().port());
  }
  return same;
}

network_probe probe_of(const v1::HealthCheck& check, uint64_t attempt) {
  auto timeout = attempt_timeout(check);
  if (check.type() == v1::HealthCheck::TCP)
    return {attempt,
            "tcp",
            check.tcp().port(),
            {},
            check.tcp().protocol() == v1::NetworkInfo::IPv6,
            timeout};
  const auto& http = check.http();
  return {
    attempt,     http.scheme().empty() ? "http" : http.scheme(), http.port(),
    http.path(), http.protocol() == v1::NetworkInfo::IPv6,       timeout};
}

container_id check_container(const container_start& context, uint64_t attempt) {
  return container_id{context.container.text() + ".check"
                      + std::to_string(attempt)};
}

/// Sends the command's output to a file that each attempt replaces, so that it
/// neither mixes with the task's nor grows.
v1::CommandInfo with_own_output(v1::CommandInfo command, size_t index) {
  auto redirect = "command exec >check-" + std::to_string(index)
                  + ".log 2>&1 || exec >/dev/null 2>&1\n";
  if (command.shell()) {
    command.set_value(redirect + command.value());
    return command;
  }
  std::vector<std::string> words{"sh", "-c", redirect + R"(exec "$0" "$@")",
                                 command.value()};
  for (int i = 1; i < command.arguments_size(); ++i)
    words.push_back(command.arguments(i));
  command.set_value("/bin/sh");
  command.mutable_arguments()->Assign(words.begin(), words.end());
  return command;
}

/// Empty if the check has passed.
std::string failure_of(const v1::HealthCheck& check, const probe_done& result) {
  if (!result.code)
    return result.error.empty() ? "no answer" : result.error;
  auto code = *result.code;
  if (check.type() == v1::HealthCheck::COMMAND && code != 0)
    return "command exited with status " + std::to_string(code);
  if (check.type() != v1::HealthCheck::HTTP)
    return {};
  const auto& wanted = check.http().statuses();
  auto passed = wanted.empty() ? code >= 200 && code < 400
                               : std::count(wanted.begin(), wanted.end(),
                                            static_cast<uint32_t>(code))
                                   > 0;
  return passed ? "" : "HTTP status " + std::to_string(code);
}

/// Whether a check without a verdict has an answer that is worth keeping for a
/// whole interval.
bool has_come_up(const v1::HealthCheck& check, const probe_done& result) {
  return check.type() == v1::HealthCheck::COMMAND
         || (result.code && *result.code != http_unavailable);
}

} // namespace

void check_machine::start(checks_start what, time_point now) {
  stop(what.task);
  auto& task = tasks_[what.task];
  task.context = std::move(what.context);
  task.network_namespace = std::move(what.network_namespace);
  task.addresses = std::move(what.addresses);
  task.healthy = what.healthy;
  if (what.exclusive_ports)
    task.port_owner = task.context.parent;
  task.check_status = std::move(what.check_status);
  auto started = now - what.ran_for;
  auto add = [&](v1::HealthCheck definition, bool decides_health) {
    due_.set({what.task, task.checks.size()},
             started + check_seconds(definition.delay_seconds()));
    // Health is reported only once the grace period is over.
    auto grace = what.healthy
                   ? milliseconds{0}
                   : check_seconds(definition.grace_period_seconds());
    std::optional<time_point> hurried_since;
    if (decides_health
          ? (definition.has_unhealthy_after() || definition.hurried())
              && !what.healthy
          : what.ran_for.count() == 0)
      hurried_since = started;
    if (hurried_since && definition.has_unhealthy_after())
      grace = std::max(grace, check_seconds(definition.interval_seconds()));
    if (hurried_since && definition.hurried())
      hurried_.emplace(what.task, task.checks.size());
    task.checks.push_back(
      {std::move(definition), decides_health, started + grace, hurried_since});
  };
  for (auto& definition : what.health_checks)
    add(std::move(definition), true);
  if (what.check)
    add(as_health_check(*what.check), false);
}

void check_machine::stop(const task_key& task) {
  auto found = tasks_.find(task);
  if (found == tasks_.end())
    return;
  for (size_t i = 0; i < found->second.checks.size(); ++i) {
    abandon_attempt(found->second, found->second.checks[i]);
    due_.erase({task, i});
    hurried_.erase({task, i});
  }
  tasks_.erase(found);
}

void check_machine::abandon_attempt(const checked_task& task, check& which) {
  auto container = check_container(task.context, which.attempt);
  if (commands_.contains(container))
    outputs_.emplace_back(container_signal{container, kill_mode::kill});
  attempts_.erase(std::exchange(which.attempt, 0));
}

void check_machine::tick(time_point now) {
  for (const auto& key : due_.take_due(now)) {
    auto task = tasks_.find(key.first);
    if (task == tasks_.end())
      continue;
    auto& which = task->second.checks[key.second];
    if (which.attempt == 0)
      begin_attempt(key, now);
    else
      finish_attempt(key, {which.attempt, std::nullopt, "timed out"}, now);
  }
}

void check_machine::begin_attempt(const check_key& key, time_point now) {
  auto& task = tasks_.at(key.first);
  auto& which = task.checks[key.second];
  if (which.definition.from_image() && !which.definition.has_command()) {
    hurried_.erase(key);
    return judge_health(key.first, task, which, {0, 0, {}}, now);
  }
  which.attempt = ++last_attempt_;
  which.began_at = now;
  attempts_.emplace(which.attempt, key);
  due_.set(key, now + attempt_timeout(which.definition));
  if (which.definition.type() != v1::HealthCheck::COMMAND) {
    auto probe = probe_of(which.definition, which.attempt);
    probe.network_namespace = task.network_namespace;
    probe.addresses = addresses_of_port(task.addresses, probe.port);
    outputs_.emplace_back(std::move(probe));
    return;
  }
  auto command = task.context;
  command.container = check_container(task.context, which.attempt);
  command.command = which.definition.command();
  if (command.log_file.empty())
    command.command = with_own_output(command.command, key.second);
  else
    command.log_file += "-" + std::to_string(key.second) + ".log";
  command.shares_sandbox = true;
  commands_.emplace(command.container, which.attempt);
  outputs_.emplace_back(std::move(command));
}

void check_machine::container_changed(const container_event& event,
                                      time_point now) {
  probe_done result;
  container_id container;
  if (const auto* failed = std::get_if<container_failed>(&event)) {
    container = failed->container;
    result.error = failed->text;
  } else if (const auto* exited = std::get_if<container_exited>(&event)) {
    container = exited->container;
    if (exited->status.how == exit_status::kind::exited)
      result.code = exited->status.code;
    else
      result.error = "command " + to_string(exited->status);
  }
  auto command = commands_.extract(container);
  if (command.empty())
    return;
  outputs_.emplace_back(containers_forget{{container}, {}});
  result.attempt = command.mapped();
  attempt_ended(result, now);
}

void check_machine::attempt_ended(const probe_done& result, time_point now) {
  if (auto found = attempts_.find(result.attempt); found != attempts_.end())
    finish_attempt(check_key{found->second}, result, now);
}

milliseconds check_machine::hurried_pause(const check& which,
                                          time_point now) const {
  auto waited = std::chrono::floor<milliseconds>(now - *which.hurried_since);
  if (!which.definition.hurried())
    return std::max(first_early_retry, waited / hurried_pause_divisor);
  auto steps = static_cast<int>(std::clamp<size_t>(
    hurried_.size() / hurried_checks_per_step, 1, hurried_steps_limit));
  // Each attempt of a command costs a process.
  return which.definition.type() == v1::HealthCheck::COMMAND
           ? std::max(first_early_retry * steps, waited / hurried_pause_divisor)
           : std::max(shortest_interval * steps, waited / probe_pause_divisor);
}

milliseconds check_machine::regular_pause(check& which,
                                          const probe_done& result,
                                          time_point now) {
  auto wait = std::max(check_seconds(which.definition.interval_seconds()),
                       shortest_interval);
  auto is_starting = which.decides_health
                       ? now < which.grace_end
                       : which.early_retries < early_retry_doublings;
  if (!is_starting || result.code
      || which.definition.type() == v1::HealthCheck::COMMAND)
    return wait;
  return std::min(
    wait, first_early_retry
            * (1 << std::min(which.early_retries++, early_retry_doublings)));
}

void check_machine::finish_attempt(const check_key& key,
                                   const probe_done& result, time_point now) {
  auto& task = tasks_.at(key.first);
  auto& which = task.checks[key.second];
  abandon_attempt(task, which);
  // A paused app cannot answer, and must not be killed for its own backup.
  if (was_paused_since && !failure_of(which.definition, result).empty()
      && was_paused_since(task.context.parent, which.began_at)) {
    due_.set(key, now + first_early_retry);
    return;
  }
  auto is_extra = which.began_at < which.regular_at;
  auto passes = which.decides_health
                  ? failure_of(which.definition, result).empty()
                  : has_come_up(which.definition, result);
  if (!passes && (result.code || which.missing_confirmations > 0)
      && which.decides_health
      && which.definition.type() == v1::HealthCheck::HTTP) {
    which.missing_confirmations = confirmations_after_error;
  } else if (passes && is_extra && which.missing_confirmations > 1) {
    --which.missing_confirmations;
  } else if (passes) {
    which.hurried_since.reset();
    hurried_.erase(key);
    is_extra = false;
  }
  if (!is_extra)
    which.regular_at = now + regular_pause(which, result, now);
  auto next = which.regular_at;
  if (which.hurried_since) {
    auto extra = now + hurried_pause(which, now);
    // Such a check has no regular attempts yet: judge_health limits its count.
    if (which.definition.has_unhealthy_after())
      next = which.regular_at = std::min(next, extra);
    // An attempt that hangs must not put off the next one that counts.
    else if (extra + (now - which.began_at) < next)
      next = extra;
  }
  due_.set(key, next);
  if (!which.decides_health)
    judge_check(key.first, task, which, result);
  else if (!is_extra)
    judge_health(key.first, task, which, result, now);
}

void check_machine::judge_health(const task_key& key, checked_task& task,
                                 check& which, const probe_done& result,
                                 time_point now) {
  auto failure = failure_of(which.definition, result);
  if (!failure.empty() && now < which.grace_end)
    return;
  which.grace_end = now;
  // Extra attempts must not use up the allowed failures any sooner.
  if (which.hurried_since && which.definition.has_unhealthy_after())
    which.grace_end += check_seconds(which.definition.interval_seconds());
  which.failures = failure.empty() ? 0 : which.failures + 1;
  if (failure.empty()) {
    which.passing = true;
    auto all_pass = std::ranges::all_of(task.checks, [](const check& one) {
      return !one.decides_health || one.passing == true;
    });
    if (all_pass && std::exchange(task.healthy, true) != true)
      outputs_.emplace_back(
        check_report{key, true, {}, {}, false, task.port_owner});
    return;
  }
  auto limit = which.definition.consecutive_failures();
  auto kill = limit != 0 && which.failures >= limit;
  if (!kill && which.failures < which.definition.unhealthy_after())
    return;
  which.passing = false;
  if (std::exchange(task.healthy, false) != false || kill)
    outputs_.emplace_back(check_report{key,
                                       false,
                                       {},
                                       "health check failed: " + failure,
                                       kill,
                                       task.port_owner});
  if (kill)
    stop(key);
}

void check_machine::judge_check(const task_key& key, checked_task& task,
                                const check& which, const probe_done& result) {
  v1::CheckStatusInfo answer;
  if (which.definition.type() == v1::HealthCheck::COMMAND) {
    answer.set_type(v1::CheckInfo::COMMAND);
    auto& command = *answer.mutable_command();
    if (result.code)
      command.set_exit_code(*result.code);
  } else if (which.definition.type() == v1::HealthCheck::HTTP) {
    answer.set_type(v1::CheckInfo::HTTP);
    auto& http = *answer.mutable_http();
    if (result.code)
      http.set_status_code(static_cast<uint32_t>(*result.code));
  } else {
    answer.set_type(v1::CheckInfo::TCP);
    answer.mutable_tcp()->set_succeeded(result.code.has_value());
  }
  if (answer.SerializeAsString() == task.check_status.SerializeAsString())
    return;
  task.check_status = answer;
  outputs_.emplace_back(check_report{
    key, {}, std::move(answer), result.error, false, task.port_owner});
}

} // namespace agora
