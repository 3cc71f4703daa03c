// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/service/definitions.pb.h"

#include <array>
#include <span>

// A short key, such as `image`, stands for several of Marathon's long keys. It
// is expanded when a definition is read. Only `network: cluster` is stored.

namespace agora::service {

/// In the order of their expansion: `port` needs to know of the first two.
inline constexpr std::array app_short_keys{"image",   "network", "port",
                                           "domains", "health",  "volumes"};
inline constexpr std::array job_short_keys{"image", "network"};
inline constexpr std::array pod_short_keys{"network"};

/// The label that `domains` sets.
inline constexpr const char* domains_label = "HAPROXY_0_VHOST";

/// Sets the long keys for `given[key]` in `definition`.
/// @param given What the user wrote. In a partial update, `definition` also has
/// the stored keys, which a short key overrides.
/// @returns errc::invalid_argument, and changes nothing, if the value cannot be
/// read or contradicts a long key in `given`.
status expand_short_key(std::string_view key, const json_value& given,
                        json_value& definition);

/// Whether `given` has the short key `image`, and needs nothing of the host's
/// network. There it would reach the loopback ports of other projects, so it
/// gets the bridge. An image in long keys keeps the default of Marathon, and so
/// does each stored definition.
/// @param definition With its short keys expanded.
bool defaults_to_bridge(const json_value& given, const json_value& definition);

/// Moves `definition` to the bridge if defaults_to_bridge().
void apply_default_network(const json_value& given, json_value& definition);

/// Whether it has `network: cluster`. Ignoring that key would run a service
/// without its policy, so a failure to expand it is an error.
bool asks_for_cluster_network(const json_value& given);

/// A secret that is used without an entry in `secrets` is its own source.
void declare_used_secrets(App& app);

/// Writes each of `keys` that expands to exactly what it replaces, and drops
/// the entries of `secrets` that declare_used_secrets() restores.
/// @param definition Without defaults, as short_form() writes it.
json_value with_short_keys(const json_value& definition,
                           std::span<const char* const> keys);

} // namespace agora::service
