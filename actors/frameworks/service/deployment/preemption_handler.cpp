// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/deployment/preemption_handler.hpp"

namespace agora::service {

void take_preemption(service_context& context, instance_tracker& instances,
                     const v1::scheduler::Event::Preemption& notice) {
  auto name = parse_task_id(notice.task_id().value());
  auto* service = context.table.find(name.service);
  if (service != nullptr && service->instances.contains(name.instance))
    instances.stop(*service, name.instance);
}

} // namespace agora::service
