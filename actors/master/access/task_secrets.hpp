// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/cluster_key.hpp"
#include "storage/cluster/cluster_state.hpp"

#include <optional>

// Which stored value a task gets for a secret that it names.

namespace agora {

/// Of all secrets of one launch. They travel in one message.
inline constexpr size_t launch_secrets_bytes = size_t{2} << 20;

/// A scheduler has the secrets of its framework's role.
std::string_view secrets_role(std::string_view role);

/// The record that a task gets for a reference; null if there is none.
///
/// A volume needs a role, so an app that names none moves from "*" to
/// "services" when it gets one. It must not lose its secrets by that. A
/// framework that is confined to a role gains nothing.
/// @param task Its id; empty if it only matters whether there is a record.
const session::AccessRecord* record_for_task(const cluster_state& state,
                                             const framework_record& framework,
                                             std::string_view role,
                                             std::string_view task,
                                             std::string_view reference);

/// Nothing if one of its secrets is missing, or if it is too large.
std::optional<std::string> value_for_task(const cluster_state& state,
                                          const cluster_key& key,
                                          const task_record& task,
                                          const v1::Secret& secret);

} // namespace agora
