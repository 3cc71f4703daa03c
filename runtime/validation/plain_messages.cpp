// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/validation/plain_messages.hpp"

#include "agora/v1/scheduler/scheduler.pb.h"

#include <algorithm>

namespace agora {

namespace {

bool is_plain(const v1::Resource& one) {
  return one.has_name() && one.has_type() && one.scalar().has_value()
         && !one.has_ranges() && !one.has_provider_id()
         && !one.has_reservation() && one.reservations().empty()
         && !one.has_disk();
}

bool is_plain(const v1::Labels& labels) {
  return std::ranges::all_of(labels.labels(), &v1::Label::has_key);
}

bool is_plain(const v1::CommandInfo& command) {
  return command.uris().empty() && command.files().empty()
         && std::ranges::all_of(command.environment().variables(),
                                [](const auto& one) {
                                  return one.has_name() && !one.has_secret();
                                });
}

bool is_plain(const v1::TaskInfo& task) {
  return task.has_name() && task.task_id().has_value()
         && task.agent_id().has_value() && !task.has_executor()
         && !task.has_container() && !task.has_health_check()
         && task.more_health_checks().empty() && !task.has_check()
         && !task.has_kill_policy() && !task.has_discovery()
         && !task.has_max_completion_time() && task.limits().empty()
         && !task.has_confinement() && !task.has_preemptible()
         && !task.has_gang() && !task.has_volume_work()
         && task.volume_data().empty() && is_plain(task.command())
         && is_plain(task.labels())
         && std::ranges::all_of(task.resources(), [](const auto& one) {
              return is_plain(one);
            });
}

bool is_plain(const v1::scheduler::Call& call) {
  const auto& done = call.acknowledge();
  if (!done.agent_id().has_value() || !done.task_id().has_value()
      || !done.has_uuid() || !call.has_type()
      || call.has_framework_id() != call.framework_id().has_value())
    return false;
  // Each field takes at least two bytes beside its content, so the size shows
  // that there is no other field. A long content takes one more.
  auto bytes = static_cast<int>(call.ByteSizeLong()) - done.GetCachedSize();
  if (call.has_framework_id())
    bytes -= 2 + call.framework_id().GetCachedSize();
  return bytes <= 2 + 2 + 1;
}

template <class Type>
bool is_plain_message(const google::protobuf::Message& message) {
  const auto* typed = google::protobuf::DynamicCastToGenerated<Type>(&message);
  return typed != nullptr && is_plain(*typed);
}

template <class... Types>
plain_check plain_check_among(const google::protobuf::Descriptor* type) {
  plain_check found = nullptr;
  ((found = type == Types::descriptor() ? is_plain_message<Types> : found),
   ...);
  return found;
}

} // namespace

plain_check plain_check_of(const google::protobuf::Descriptor* type) {
  return plain_check_among<v1::Resource, v1::Labels, v1::CommandInfo,
                           v1::TaskInfo, v1::scheduler::Call>(type);
}

} // namespace agora
