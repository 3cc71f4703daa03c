// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/scheduler.hpp"
#include "actors/frameworks/kit/placement/placement_planner.hpp"

#include "agora/durable/records.pb.h"

namespace agora::durable {

/// @returns errc::invalid_argument, naming the member.
result<TaskRecord> record_of(const task& what);

/// Whether this release can place a stored task.
bool is_readable(const TaskRecord& record);

/// Equal for the tasks that constraints count together. Empty if the task's
/// constraints count nothing.
std::string peers_key_of(const TaskRecord& record);

kit::task_class class_of(const TaskRecord& record);

/// Equal for tasks that fit the same offers.
std::string demand_key_of(const TaskRecord& record);

/// Without the role, the count and the peers.
kit::placement_request request_of(const TaskRecord& record,
                                  const std::string& home_region);

/// @pre The record has its `launch`.
v1::Offer::Operation launch_of(const TaskRecord& record,
                               const kit::allotment& given);

} // namespace agora::durable
