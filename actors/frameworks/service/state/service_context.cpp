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

void service_context::publish(const event_kind& kind, json_object fields,
                              const std::string& message,
                              kit::event_details details) {
  kit::emit(commits, now, kind, std::move(fields), message, std::move(details));
}

} // namespace agora::service
