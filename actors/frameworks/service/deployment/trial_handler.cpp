// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/trial_handler.hpp"

#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/scheduler/scheduler_calls.hpp"
#include "runtime/contract/codes.hpp"

#include <algorithm>

namespace agora::service {

namespace {

constexpr timestamp trial_probe_pause = 1'000;

/// A failed health check starts the trial anew.
timestamp trial_end(const instance& one) {
  return one.ready_at() + one.record.trial();
}

void send_probe(service_context& context, const InstanceRecord& record,
                const std::string& task, uint64_t request) {
  v1::WriteFiles call;
  call.mutable_agent_id()->set_value(record.agent_id());
  call.mutable_task_id()->set_value(task);
  call.set_request(request);
  context.commits.call(calls::write_files(std::move(call)));
}

} // namespace

std::optional<timestamp> review_trials(service_context& context,
                                       service_entry& service) {
  std::optional<timestamp> next;
  for (auto& [id, one] : service.instances) {
    if (!one.record.has_trial() || !one.is_available())
      continue;
    auto task = std::ranges::find(one.record.tasks(), v1::TASK_RUNNING,
                                  &InstanceRecord::Task::state);
    if (task == one.record.tasks().end())
      continue;
    auto end = trial_end(one);
    one.probe_at = std::max(one.probe_at, end);
    if (one.probe_at <= context.now) {
      send_probe(context, one.record, task_id_of(id, *task), end);
      one.probe_at = context.now + trial_probe_pause;
    }
    next = std::min(one.probe_at, next.value_or(one.probe_at));
  }
  return next;
}

void take_trial_answer(service_context& context,
                       const v1::FilesWritten& answer) {
  auto name = parse_task_id(answer.task_id().value());
  auto* service = context.table.find(name.service);
  if (service == nullptr || !service->instances.contains(name.instance))
    return;
  auto& one = service->instances.at(name.instance);
  // Any other error is about files, and implies that the task runs.
  if (!one.record.has_trial() || !one.is_available()
      || answer.code() == codes::task_not_running)
    return;
  // An agent that was frozen may answer before it has noticed an exit, so it is
  // asked a second time.
  auto first = static_cast<uint64_t>(trial_end(one));
  if (answer.request() == first)
    send_probe(context, one.record, answer.task_id().value(), ~first);
  if (answer.request() != ~first)
    return;
  one.record.clear_trial();
  context.table.save_instance(name.instance, one);
  context.changed.insert(service->id);
}

} // namespace agora::service
