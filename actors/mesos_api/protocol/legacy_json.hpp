// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_stream.hpp"
#include "runtime/resources/attributes.hpp"
#include "runtime/resources/resources_codec.hpp"

#include "agora/v1/agents.pb.h"
#include "agora/v1/frameworks.pb.h"
#include "agora/v1/tasks.pb.h"

namespace agora::mesos {

// The JSON of Mesos' legacy endpoints: ids are plain strings, agents are
// "slaves", and resources are flat. `write_` functions write one value, `add_`
// functions members of the open object.

/// {"cpus": 1.0, ..., "ports": "[1-2, 5-5]"}, summed over reservations.
void write_resources(json_stream& out, const wire_resources& list);

template <class List>
void write_messages(json_stream& out, const List& list) {
  out.array();
  for (const auto& item : list)
    out.recurring(item);
  out.end();
}

/// The role that the resources are allocated to, if they name one.
void add_allocation_role(json_stream& out, const wire_resources& list);

void add_limits(
  json_stream& out,
  const google::protobuf::Map<std::string, v1::Value::Scalar>& limits);

/// stored_task_writer must write the same.
void write_task(json_stream& out, const v1::Task& task);

/// id, hostname, port, attributes and domain.
void add_agent_info(json_stream& out, const v1::AgentInfo& info);

/// resources, and their reserved and unreserved parts.
void add_total_resources(json_stream& out, const wire_resources& total);

/// The reserved and unreserved parts of what is in use on an agent.
void add_allocated_resources(json_stream& out, const wire_resources& used);

void add_framework_info(json_stream& out, const v1::FrameworkInfo& info);

inline double to_seconds(int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / 1e9;
}

} // namespace agora::mesos
