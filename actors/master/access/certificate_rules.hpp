// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/authorization.hpp"

#include "agora/https/certificates.pb.h"

#include <set>

namespace agora {
class cluster_state;
} // namespace agora

namespace agora::https {

/// Settings and records are stored as secrets, so that backups and key
/// rotations cover them. No role can have this name, so no task gets them.
inline constexpr const char* secret_role = "-https";

/// @param patterns Hosts, "*.DOMAIN" for all names below it, or "*".
bool matches_any(
  const google::protobuf::RepeatedPtrField<std::string>& patterns,
  const std::string& host);

/// @returns errc::invalid_argument, naming the flag.
status validate_settings(const Settings& settings);

/// @returns errc::invalid_argument unless a cluster can have this name.
status validate_name(const std::string& host);

/// The names of masters and agents, and the wildcards that cover them.
std::set<std::string> node_names(const cluster_state& state);

/// Why `wish` must not get a certificate; empty if it may.
std::string refusal_of(const Sync::Host& wish, const Settings& settings,
                       const cluster_state& state,
                       const std::set<std::string>& nodes);

// These take a serialized Request.

/// Only a change of the settings or the name is audited, and counts as one.
bool is_configuration(const std::string& request);

/// What the audit log says of it; never a key.
std::string audit_text(const std::string& request);

/// @returns errc::permission_denied.
status check_access(const principal_ptr& who, const std::string& request);

} // namespace agora::https
