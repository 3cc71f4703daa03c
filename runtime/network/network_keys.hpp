// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

// The names by which frameworks use the cluster network. They are stored, so
// their values never change.

namespace agora::network {

/// In NetworkInfo.name.
inline constexpr const char* cluster_network_name = "cluster";

// -- labels of that NetworkInfo -----------------------------------------------

/// The task's app or job, as "/shop/web".
inline constexpr const char* name_label = "agora/name";

/// The task's service has a policy; see Member.is_closed.
inline constexpr const char* closed_label = "agora/closed";

/// The task reaches nothing outside its group; see Member.is_internal.
inline constexpr const char* internal_label = "agora/internal";

/// An agent of 0.24 would ignore that label, and let the task out. So the task
/// also has this text as a bandwidth, for which such an agent refuses it.
inline constexpr const char* internal_guard = "internal: upgrade this agent";

/// Bits a second in each direction, in decimal.
inline constexpr const char* bandwidth_label = "agora/bandwidth";

// -- keys of a framework's state, which the leader reads ----------------------

inline constexpr std::string_view key_prefix = "agora.network/";

/// The service's name follows, with its first slash. It has a ServiceRecord.
inline constexpr std::string_view service_key = "agora.network/service";

/// A task's id follows. It has an InstanceRecord.
inline constexpr std::string_view instance_key = "agora.network/instance/";

/// On a task that means its name as a path. An earlier framework may have such
/// names by chance, and must not be refused for them.
inline constexpr const char* path_label = "agora/path";

} // namespace agora::network
