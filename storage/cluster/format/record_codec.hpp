// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/resources/role_config.hpp"
#include "storage/cluster/cluster_records.hpp"

#include "agora/cluster/records.pb.h"

#include <google/protobuf/message.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

// Between the records in memory and their stored form.

namespace agora {

/// Serialized so that equal messages are equal bytes, maps included.
std::string stable_bytes(const google::protobuf::MessageLite& what);

cluster::AgentRecord to_stored(const agent_record& agent);

cluster::FrameworkRecord to_stored(const framework_record& framework);

/// What the task is: all that never changes.
cluster::TaskRecord to_stored(const task_record& task);

/// How it is doing.
cluster::TaskStateRecord state_to_stored(const task_record& task);

/// What the history keeps of it; not larger than `bytes_limit` and the ids of
/// what it names.
cluster::TaskRecord ended_to_stored(const task_record& task,
                                    uint64_t end_number, size_t bytes_limit);

cluster::BrokenGangRecord to_stored(const framework_id& framework,
                                    const std::string& gang,
                                    const session::KillCause& cause);

cluster::TaskGroupRecord to_stored(const framework_id& framework,
                                   const task_group& group);

cluster::ExecutorRecord to_stored(const executor_record& executor);

cluster::FrameworkValueRecord to_stored(const framework_id& framework,
                                        const std::string& key,
                                        const framework_value& value);

cluster::OperationRecord to_stored(const framework_id& framework,
                                   const v1::OperationStatus& finished);

cluster::RoleRecord to_stored(const std::string& role,
                              const role_config& config);

/// @returns errc::invalid_resources, errc::invalid_argument.
result<role_config> role_from_stored(const cluster::RoleRecord& from);

/// The newest status as a task keeps it: without what the task knows anyway.
std::string compact_status(v1::TaskStatus what);

/// Fills in what a record says of the agent itself: id to boot_id, and total.
/// @returns errc::invalid_resources, errc::invalid_argument.
result<agent_record> agent_from_stored(cluster::AgentRecord from);

/// @returns errc::invalid_argument.
result<framework_record> framework_from_stored(cluster::FrameworkRecord from);

/// Fills in what never changes but framework, agent, id and group; moves the
/// long fields out of `from`.
/// @returns errc::invalid_resources, errc::invalid_argument.
result<task_record> task_from_stored(cluster::TaskRecord& from,
                                     string_pool& strings);

/// Fills in the rest; moves the long fields out of `from`.
/// @returns errc::invalid_argument.
status state_from_stored(cluster::TaskStateRecord& from, task_record& to);

/// Adds a stored BrokenGangRecord to its framework.
status load_broken_gang(std::map<framework_id, framework_record>& frameworks,
                        std::string_view key, std::string_view value);

/// Copies `preemptible` and `gang` from a message that has these fields.
template <class From>
void read_terms(const From& from, task_record& to) {
  if (from.has_preemptible())
    to.preemptible = std::make_unique<v1::Preemptible>(from.preemptible());
  if (from.has_gang())
    to.gang = std::make_unique<v1::GangMember>(from.gang());
}

/// The same, to such a message.
template <class To>
void write_terms(const task_record& from, To& to) {
  if (from.preemptible)
    *to.mutable_preemptible() = *from.preemptible;
  if (from.gang)
    *to.mutable_gang() = *from.gang;
}

/// The same, between two of them. Unknown fields could be of any size.
template <class From, class To>
void copy_terms(const From& from, To& to) {
  if (from.has_preemptible())
    (*to.mutable_preemptible() = from.preemptible()).DiscardUnknownFields();
  if (from.has_gang())
    (*to.mutable_gang() = from.gang()).DiscardUnknownFields();
}

} // namespace agora
