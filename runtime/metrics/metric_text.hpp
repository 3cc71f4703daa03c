// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace agora {

/// A gauge, or a counter if its name ends with "_total".
struct metric {
  std::string name;
  std::string help;
  double value = 0;
  /// Names and values. Metrics of one name must follow each other.
  std::vector<std::pair<std::string, std::string>> labels = {};
};

/// The text format of Prometheus, version 0.0.4.
std::string to_prometheus_text(const std::vector<metric>& metrics);

} // namespace agora
