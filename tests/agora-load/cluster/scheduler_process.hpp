// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "runtime/messaging/tcp_socket.hpp"
#include "tests/agora-load/cluster/load_cluster.hpp"

namespace agora::load {

/// One process of the service framework, and its API.
struct scheduler_process {
  /// Returns once it answers.
  static result<scheduler_process>
  start(load_cluster& cluster, const std::string& name, bool is_root = false);

  /// Any status but 2xx fails.
  result<json_value> ask(const char* method, const std::string& path,
                         const json_value& body = {}) const;

  /// The metric "agora_services_NAME"; 0 without an answer.
  double gauge(const std::string& name) const;

  bound_socket port;
  child_program program;
  std::string url;
};

/// @pre There are values.
double quantile_of(std::vector<double> values, double share);

} // namespace agora::load
