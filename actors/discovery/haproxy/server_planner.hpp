// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/traffic_meter.hpp"

namespace agora::discovery {

struct live_server {
  server where;
  /// Not in maintenance.
  bool is_enabled = true;
  uint32_t id = 0;
  /// Its counters when they were last read.
  traffic_counts counted = {};
};

/// The servers that one backend of a running HAProxy has, by name.
using live_servers = std::map<std::string, live_server>;

/// A backend's servers, and an unchecked copy of one of them. HAProxy uses that
/// while all others are down, so that its checks never turn an overloaded or
/// starting app into one without servers.
std::map<std::string, server> servers_with_backup(const backend& one);

/// The name of the server that `name` is a copy of, or else `name`.
std::string original_server(const std::string& name);

/// Adds the server's numeric id to those `used` in its backend. A consistent
/// hash places servers by it, so it follows from the name, and is the same on
/// all balancers and after a reload. A taken id gives way to the next.
uint32_t take_server_id(const std::string& name, std::set<uint32_t>& used);

/// What follows a server's name, in the file and in `add server`.
std::string server_arguments(const std::string& name, const server& where,
                             uint32_t id, const backend_settings& settings);

/// Appends the runtime commands that make `live` equal to `wanted`, and updates
/// `live`. New servers are enabled before old ones are disabled. A disabled
/// server stays, until its requests are over.
void plan_servers(const std::string& backend_name, const backend& wanted,
                  live_servers& live, std::vector<std::string>& commands);

/// The first line of an answer to such commands that reports a failure; empty
/// if there is none.
std::string first_error(std::string_view answer);

} // namespace agora::discovery
