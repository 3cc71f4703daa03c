// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/deployment/instance_tracker.hpp"

namespace agora::service {

/// Drains and kills an instance that the master is about to preempt. Its
/// replacement is queued at once, without a backoff.
void take_preemption(service_context& context, instance_tracker& instances,
                     const v1::scheduler::Event::Preemption& notice);

} // namespace agora::service
