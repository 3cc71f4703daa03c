// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/tasks.pb.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// A task's stored status is a concatenation of serialized v1::TaskStatus: the
// state and timestamp of each earlier state, and then the newest status.
// Protobuf takes the last value of a field, so a plain parse of those bytes
// gives the newest status. An earlier state costs 11 bytes.

namespace agora {

/// A task that is often unreachable keeps its first state and the last ones.
inline constexpr size_t earlier_states_limit = 8;

/// What is stored after `update`, which replaces a status of the same state.
/// If it names no container, it inherits the last one's id and addresses.
/// @param stored Empty before the first status.
/// @pre `update` has a state and a timestamp.
/// Clears the task's and the agent's id in `update`.
std::string append_status(std::string_view stored, v1::TaskStatus& update);

/// The parts of the newest status that each update is checked against. The
/// views point into the stored bytes.
struct status_outline {
  /// Unset if there is no status.
  std::optional<v1::TaskState> state;
  double timestamp = 0;
  std::string_view uuid;
  /// A serialized ContainerStatus.
  std::optional<std::string_view> container;
};

status_outline outline_status(std::string_view stored);

/// Adds the statuses to `task`, oldest first, without `data`. Each gets the ids
/// of `task`, and the container of the newest.
void read_statuses(std::string_view stored, v1::Task& task);

} // namespace agora
