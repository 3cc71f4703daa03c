// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/resources/quantities.hpp"

#include <google/protobuf/map.h>

#include <map>
#include <string>

namespace agora {

/// Thousandths by resource name. Unlike in `quantities`, zero counts: a name
/// that is absent has no limit.
using quota_limits = std::map<std::string, int64_t, std::less<>>;

/// What an operator has set for a role.
struct role_config {
  static constexpr int64_t default_weight_milli = 1000;

  int64_t weight_milli = default_weight_milli;
  quantities guarantees = {};
  quota_limits limits = {};
  /// The role of a managed framework's scheduler. What it lacks of its
  /// guarantees is also held back within the limits of the roles above it.
  bool is_for_scheduler = false;

  bool has_quota() const {
    return !guarantees.empty() || !limits.empty();
  }

  bool operator==(const role_config&) const = default;
};

/// By role; none is the default.
using role_configs = std::map<std::string, role_config, std::less<>>;

using wire_amounts = google::protobuf::Map<std::string, double>;

/// Fails with invalid_resources, naming the resource.
result<quota_limits> limits_from_wire(const wire_amounts& from);
result<quantities> quantities_from_wire(const wire_amounts& from);

void amounts_to_wire(const quota_limits& from, wire_amounts& to);
void amounts_to_wire(const quantities& from, wire_amounts& to);

/// Fails with invalid_argument unless it is from 0.001 to 1,000,000.
result<int64_t> weight_from_wire(double weight);

} // namespace agora
