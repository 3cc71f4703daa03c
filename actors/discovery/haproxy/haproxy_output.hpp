// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/haproxy/haproxy_config.hpp"

#include <filesystem>

namespace agora::discovery {

class access_log;
class certificate_follower;
class user_follower;

struct haproxy_options {
  /// With `is_standalone`, the output starts and supervises HAProxy in the
  /// directory of the two files below.
  haproxy_layout layout;
  std::filesystem::path config_file;
  /// Of the master CLI.
  std::filesystem::path socket;
  /// Null without the masters of a secure cluster.
  std::shared_ptr<certificate_follower> follower = {};
  std::shared_ptr<user_follower> users = {};
  /// Null for none. It needs `is_standalone`.
  std::shared_ptr<access_log> requests = {};
  /// The service_sockets_file; empty for none.
  std::filesystem::path sockets_file = {};
  /// That of a source_filter.
  std::filesystem::path sources_file = {};
};

/// Changes servers through HAProxy's runtime API, and reloads it for all else.
/// It reads what a new worker has, so it adopts one that runs without a reload.
/// @param program Checks configurations, and is the supervised daemon.
std::unique_ptr<output>
make_haproxy_output(haproxy_options options,
                    std::unique_ptr<proxy_process> program);

} // namespace agora::discovery
