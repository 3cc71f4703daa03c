// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/balancing/listener_poller.hpp"

#include "actors/frameworks/definition/task_network.hpp"
#include "actors/frameworks/service/codec/framework_codec.hpp"
#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/model/port_promises.hpp"
#include "runtime/validation/call_validator.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp shortest_listener_pause = 100;
/// Within this time, the balancers have reported a request.
constexpr timestamp traffic_report_delay = 2'000;
constexpr int listless_answers_limit = 2;

int running_tasks_of(const instance& one) {
  return static_cast<int>(std::ranges::count(
    one.record.tasks(), v1::TASK_RUNNING, &InstanceRecord::Task::state));
}

bool can_be_listed(const Spec& launched) {
  const auto& app = launched.app();
  return !app.has_executor() && !is_framework(app)
         && (has_own_network(app) || wants_exclusive_ports(launched, app));
}

timestamp next_listing(const instance& one, timestamp now) {
  constexpr timestamp settled_pause = 20'000;
  constexpr timestamp longest_pause = 5'000;
  constexpr timestamp checked_pause = 2'000;
  constexpr timestamp pause_divisor = 10;
  const auto& read = one.listening;
  auto ready_at = std::min(one.ready_at(), now);
  // The list only explains why its checks fail.
  if (!one.is_available())
    return std::max(read.asked_at, ready_at) + checked_pause;
  if (read.asked_at < ready_at || read.asked_at > now)
    return now;
  if (read.failures >= listless_answers_limit)
    return read.asked_at + settled_pause;
  if (read.lacks_list && read.lists < running_tasks_of(one))
    return read.asked_at + shortest_listener_pause;
  return read.asked_at
         + (read.is_settled
              ? settled_pause
              : std::clamp((read.asked_at - ready_at) / pause_divisor,
                           shortest_listener_pause, longest_pause));
}

} // namespace

std::optional<listening> listening_of(const instance& one, const Spec& launched,
                                      int index) {
  if (index >= one.record.ports_size())
    return listening::nowhere;
  auto port = inner_port(launched.app(), one.record.ports(), index);
  auto best = listening::nowhere;
  for (const auto& [name, listed] : one.listening.by_task)
    if (std::ranges::count(listed.ports(), port) > 0)
      best = listening::openly;
    else if (std::ranges::count(listed.loopback_ports(), port) > 0)
      best = std::max(best, listening::on_loopback);
  if (best == listening::nowhere
      && std::ssize(one.listening.by_task) < running_tasks_of(one))
    return std::nullopt;
  return best;
}

bool is_opaque(const instance& one, const Spec& launched) {
  return !can_be_listed(launched)
         || one.listening.failures >= listless_answers_limit;
}

void listener_poller::review(service_entry& service) {
  auto was_polled = service.is_polled;
  service.is_polled
    = promises_any_port(service.last_spec().app(),
                        context_.table.rules.contains(service.id))
      || std::ranges::any_of(service.instances, [](const auto& entry) {
           return entry.second.record.awaits_answer();
         });
  std::erase_if(service.listened, [&](const auto& entry) {
    return entry.first != service.record.target().config()
           && entry.first != service.record.original().config();
  });
  if (!service.is_polled && !was_polled)
    return;
  for (auto& [id, one] : service.instances)
    if (service.is_polled)
      schedule(id, one);
    else
      one.listening = {};
}

void listener_poller::schedule(const std::string& id, instance& one) {
  if (!one.is_running() || one.is_unknown() || one.record.stopping())
    return;
  auto due = next_listing(one, context_.now);
  if (auto& queued = one.listening.queued_at; queued == 0 || due < queued)
    queue_.emplace(queued = due, id);
}

void listener_poller::ask_if_due() {
  if (std::abs(paused_until_ - context_.now) > shortest_listener_pause)
    paused_until_ = 0;
  v1::scheduler::Call call;
  auto& asked = *call.mutable_read_usage();
  while (!queue_.empty()
         && std::max(queue_.begin()->first, paused_until_) <= context_.now) {
    auto [due, id] = std::move(queue_.extract(queue_.begin()).value());
    auto* service = context_.table.find(parse_task_id(id).service);
    if (service == nullptr || !service->instances.contains(id))
      continue;
    auto& one = service->instances.at(id);
    auto& read = one.listening;
    const auto* launched = service->find_config(one.record.config());
    if (read.queued_at != due)
      continue;
    read.queued_at = 0;
    if (launched == nullptr || !can_be_listed(*launched))
      continue;
    if (next_listing(one, context_.now) <= context_.now) {
      if (read.lacks_list && read.lists < running_tasks_of(one)
          && ++read.failures == listless_answers_limit)
        context_.changed.insert(service->id);
      read.asked_at = context_.now;
      read.lists = 0;
      read.lacks_list = false;
      for (const auto& task : one.record.tasks())
        if (task.state() == v1::TASK_RUNNING
            && asked.task_ids_size() < usage_tasks_limit)
          asked.add_task_ids()->set_value(task_id_of(id, task));
    }
    schedule(id, one);
    if (asked.task_ids_size() >= usage_tasks_limit / 2)
      paused_until_ = context_.now + shortest_listener_pause;
  }
  if (asked.task_ids().empty())
    return;
  call.set_type(v1::scheduler::Call::READ_USAGE);
  asked.set_with_listeners(true);
  context_.commits.call(std::move(call));
}

void listener_poller::take(const v1::Usage& answer) {
  for (const auto& task : answer.tasks()) {
    auto name = parse_task_id(task.task_id().value());
    auto* service = context_.table.find(name.service);
    if (service == nullptr || !service->is_polled
        || !service->instances.contains(name.instance))
      continue;
    auto& one = service->instances.at(name.instance);
    auto& read = one.listening;
    if (!task.has_listeners()) {
      read.lacks_list = true;
    } else {
      read.by_task[name.task] = task.listeners();
      if (++read.lists >= running_tasks_of(one))
        read.failures = 0;
      note_ports(*service, one);
    }
    schedule(name.instance, one);
  }
}

void listener_poller::note_ports(service_entry& service, instance& one) const {
  const auto* launched = service.find_config(one.record.config());
  if (launched == nullptr)
    return;
  const auto& app = launched->app();
  auto awaits = one.record.awaits_answer();
  auto was_closed = one.listening.serves_from == INT64_MAX;
  one.listening.is_settled = true;
  for (int i = 0; i < app.port_definitions_size(); ++i) {
    auto how = listening_of(one, *launched, i);
    // No client comes through the loopback of the task's own network.
    if (how == listening::on_loopback && has_own_network(app))
      how = listening::nowhere;
    if (how != listening::openly
        && (awaits
            || (how != listening::on_loopback
                && is_promised(app, i,
                               context_.table.rules.contains(service.id)))))
      one.listening.is_settled = false;
    if (how && !awaits && one.is_available()) {
      auto& best = service.listened[launched->config()][i];
      best = std::max(best, *how);
    }
  }
  if (!one.listening.is_settled)
    one.listening.serves_from = INT64_MAX;
  else if (was_closed)
    one.listening.serves_from = context_.now + traffic_report_delay;
  if (awaits)
    context_.changed.insert(service.id);
}

std::optional<timestamp> listener_poller::next_deadline() const {
  if (queue_.empty())
    return std::nullopt;
  return std::max(queue_.begin()->first, paused_until_);
}

} // namespace agora::service
