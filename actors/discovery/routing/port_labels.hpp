// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/pool.hpp"

#include <optional>

namespace agora::discovery {

/// The values of the labels HAPROXY_n_* of one port.
struct port_labels {
  backend_settings settings;
  bool enabled = true;
  std::optional<bool> is_http;
  std::optional<uint32_t> port;
  /// 0 for none.
  uint32_t loopback_port = 0;
  std::optional<std::vector<std::string>> groups;
  uint32_t weight = 100;
  std::vector<request_match> hosts;
  std::vector<std::string> paths;
  bool paths_ignore_case = false;
  /// The key `http` of its app is about this port.
  bool has_http_key = false;
  /// Its service port is to be served over UDP.
  bool is_udp = false;
};

struct label_reader {
  /// Without "HAPROXY_n_".
  std::string_view name;
  /// Completes "must be ...".
  const char* expected;
  /// False for a bad value.
  bool (*read)(const std::string& value, port_labels& into);
};

/// Null if the label is not supported.
const label_reader* find_port_label(std::string_view name);

} // namespace agora::discovery
