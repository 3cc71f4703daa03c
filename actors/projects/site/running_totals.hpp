// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"

#include <map>
#include <set>

namespace agora {

/// Adds up the `totals` of the dry runs of one scheduler's requests. Each of
/// them may be within the scheduler's limits while their sum is not.
class running_totals {
public:
  /// Requests must be added in the order in which they will be sent.
  void add(const json_value& totals);

  /// A sentence for each limit at which the scheduler would refuse a request.
  std::vector<std::string> excesses() const;

private:
  struct total {
    double limit = 0;
    double amount = 0;
    /// The largest amount that is refused; 0 if none is.
    double refused = 0;
    std::set<std::string> added = {};
  };

  /// By unit.
  std::map<std::string, total> totals_;
};

} // namespace agora
