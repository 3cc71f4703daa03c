// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/master/master_reader.hpp"
#include "actors/mesos_api/protocol/streamed_answer.hpp"

namespace agora::mesos {

// The answers of the operator API's GET calls on a master.

/// Each writes the fields of its message in v1::master::Response.
status write_get_state(cluster_view& view, message_stream& out);
status write_get_tasks(cluster_view& view, message_stream& out);
status write_get_frameworks(cluster_view& view, message_stream& out);
status write_get_executors(cluster_view& view, message_stream& out);
status write_get_agents(const session::AgentList& agents, message_stream& out);

/// Adds what the tasks hold to the `used` of each framework in `view`, and
/// visits them meanwhile.
status count_usage(cluster_view& view,
                   const stored_tasks::task_visitor& visitor);

/// Fills in the answer to a call about roles, weights, quota, maintenance or
/// operations.
/// @returns errc::invalid_argument for another call.
status read_small(v1::master::Call::Type type, master_reader& reader,
                  v1::master::Response& response);

} // namespace agora::mesos
