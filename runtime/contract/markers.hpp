// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/v1/demands.pb.h"
#include "agora/v1/frameworks.pb.h"

#include <algorithm>
#include <string>
#include <string_view>

// The labels, key prefixes and marker fields by which frameworks and the kernel
// signal to each other. They are stored, and other releases read them, so their
// values never change. Make a new signal a typed field of its message.
//
// One more is defined where it is written: a failed status may quote the
// `architecture_marker` of runtime/base/architecture.hpp.

namespace agora {

// -- labels of frameworks -----------------------------------------------------

/// The framework also acknowledges the ends that a master decides, such as
/// TASK_GONE_BY_OPERATOR, and the cluster keeps them until then. TASK_UNKNOWN
/// then proves that an unacknowledged task never ran.
inline constexpr const char* keep_ends_label = "agora.keep_ends";

/// The framework's tasks get SIGTERM and their grace period at
/// max_completion_time. Those of other frameworks get SIGKILL, as in Mesos.
inline constexpr const char* graceful_timeout_label = "agora/graceful-timeout";

/// The framework's tasks stay out of the cluster's catalog.
inline constexpr std::string_view own_catalog_label = "agora/own-catalog";

/// The framework is a durable scheduler, and answers GET /agora/explain.
inline constexpr std::string_view durable_label = "agora.durable";

inline bool has_label(const v1::FrameworkInfo& info, std::string_view key) {
  return std::ranges::count(info.labels().labels(), key, &v1::Label::key) > 0;
}

inline bool keeps_ends(const v1::FrameworkInfo& info) {
  return has_label(info, keep_ends_label);
}

// -- labels of tasks and statuses ---------------------------------------------

/// In a task's DiscoveryInfo: the named network on which its HTTP and TCP
/// checks connect. With "-PORT" appended, it is for the checks of that port.
inline constexpr std::string_view check_network_label = "agora-check-network";

/// In a task's statuses: the CDI names of its GPUs. It is not a field, because
/// Mesos' clients may refuse one that they do not know.
inline constexpr const char* gpu_label = "agora.gpus";

/// On the first network of a status: a custom executor has reported the
/// addresses, so discovery must not use them.
inline constexpr const char* claimed_networks_label = "agora/unverified";

// -- keys of frameworks -------------------------------------------------------

/// A service framework's key is this and its name.
inline constexpr std::string_view service_key_prefix = "services:";

/// The key of the job framework beside the service framework `name`.
inline std::string job_framework_key(const std::string& name) {
  return "jobs:" + name;
}

// -- fields of demands --------------------------------------------------------

/// A GROUP_BY on this field marks the demand of a service. It bars no agent.
/// Its peers are the service's instances by agent id.
inline constexpr const char* replicas_field = "@agent";

inline bool lists_replicas(const v1::Demand::Constraint& one) {
  return one.field() == replicas_field
         && one.kind() == v1::Demand::Constraint::GROUP_BY
         && one.value().empty();
}

/// Begins the id of an inverse offer if the agent's machine is shutting down.
inline constexpr const char* shutdown_offer_prefix = "shutdown-";

/// Likewise for a drain that moves volumes. It does not concern their users.
inline constexpr const char* moving_offer_prefix = "moving-";

/// Likewise if only the users of the volumes in its `resources` are to stop.
inline constexpr const char* volume_offer_prefix = "volume-";

/// Ends the id of a task that never exists. The rest of the id, and the
/// framework's id, are label values of a reservation. Reconciliation answers
/// for the agent that has this reservation now.
inline constexpr std::string_view reservation_probe_suffix = "._probe";

} // namespace agora
