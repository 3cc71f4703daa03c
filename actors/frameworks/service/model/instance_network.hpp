// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/task_network.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/state.pb.h"

#include <string>
#include <vector>

namespace agora::service {

/// The instance's address on the routed network; empty until its agent has
/// reported it.
std::string routed_address(const App& app, const InstanceRecord& record);

/// Keeps the addresses of a status update, if it has any.
void take_addresses(const v1::TaskStatus& update, InstanceRecord& record);

/// Marathon's `ipAddresses` and `ports` of a task.
json_array ip_addresses_view(const InstanceRecord& record);
json_array host_ports_view(const InstanceRecord& record);

} // namespace agora::service
