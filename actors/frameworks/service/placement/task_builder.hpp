// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/model/instance.hpp"
#include "actors/frameworks/service/model/instance_variables.hpp"
#include "runtime/resources/resources.hpp"

#include "agora/v1/offers.pb.h"

#include <string>

namespace agora::service {

/// The LAUNCH of an app's instance, or the LAUNCH_GROUP of a pod's. Adds the
/// tasks to `record`, which has the agent and the ports.
/// @param amount What the instance needs, as the offer has it, and its volumes.
/// @param more Besides those of every instance.
v1::Offer::Operation build_launch(const Spec& spec,
                                  const std::string& instance_id,
                                  const resources& amount,
                                  InstanceRecord& record,
                                  task_variables more = {});

} // namespace agora::service
