// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/model/instance_id.hpp"
#include "actors/frameworks/service/state/service_context.hpp"

namespace agora::service {

/// Marathon's name of an instance's condition: "Running" for TASK_RUNNING.
std::string condition_name(v1::TaskState state);

/// Queues Marathon's events for the new state of a task, and of its instance if
/// all of the instance's tasks share that state.
void publish_task_state(service_context& context, const task_name& name,
                        const InstanceRecord& record, v1::TaskState state,
                        std::string message);

} // namespace agora::service
