// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/haproxy/config_writer.hpp"
#include "actors/discovery/haproxy/haproxy_config.hpp"

namespace agora::https {
class Name;
} // namespace agora::https

namespace agora::discovery {

/// The backends of apps have colons in their names, so none of its requests
/// counts as an app's.
inline constexpr const char* name_backend = "agora-masters";

/// Leaves out what is not safe in a configuration. It binds a socket to find
/// the master on this machine.
name_route read_name_route(const https::Name& name);

/// @param ca_file Has `layout.automatic.name.ca`.
void write_name_backend(config_writer& out, const haproxy_layout& layout,
                        const std::string& ca_file);

} // namespace agora::discovery
