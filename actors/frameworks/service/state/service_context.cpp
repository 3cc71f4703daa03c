// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

service_context::service_context(uint64_t seed, service_scope scope)
  : random(seed) {
  table.scope = std::move(scope);
}

std::string service_context::new_uuid() {
  std::string uuid = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx";
  for (auto& digit : uuid)
    if (digit == 'x')
      digit = "0123456789abcdef"[random() % 16];
  return uuid;
}

void service_context::publish(const std::string& type, json_object fields) {
  commits.publish(kit::make_event(type, std::move(fields), now));
}

void service_context::record(std::string action, std::string id,
                             const std::string& message,
                             std::map<std::string, std::string> details) {
  // After these phrases, a reason quotes a task's status or a definition.
  auto end = message.size();
  for (const auto* phrase :
       {"instance failed", "cannot be rolled back", "has refused it"})
    end = std::min(end, message.find(": ", message.find(phrase)));
  commits.record({.action = std::move(action),
                  .app = std::move(id),
                  .message = message.substr(0, end),
                  .details = std::move(details),
                  .principal = commits.requester()});
}

} // namespace agora::service
