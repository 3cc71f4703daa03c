// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/model/instance.hpp"

#include "agora/v1/offers.pb.h"

namespace agora::service {

/// The LAUNCH of an app's instance, or the LAUNCH_GROUP of a pod's. Adds the
/// tasks to `record`, which has the agent and the ports.
v1::Offer::Operation build_launch(const Spec& spec,
                                  const std::string& instance_id,
                                  InstanceRecord& record);

} // namespace agora::service
