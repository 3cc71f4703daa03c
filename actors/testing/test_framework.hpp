// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/durable/scheduler.hpp"
#include "actors/testing/test_cluster.hpp"

namespace agora::simulation {

/// A durable framework in a test_cluster, and a client of its API. It has an
/// active scheduler and a standby, each with a framework_number. One that loses
/// its place is started again; one that the test crashes is not.
class test_framework {
public:
  test_framework(test_cluster& cluster, const durable::framework& what);

  /// Lets time pass until the active scheduler answers. A GET is repeated if
  /// that scheduler fails. A change then gets 503, and may or may not have been
  /// applied. Any request gets 503 after ten minutes.
  /// @throws std::logic_error within a script or a condition of run_until.
  durable::response request(const std::string& method,
                            const std::string& target,
                            const std::string& body = {});

  /// The body of a GET; null unless that is JSON with the status 200.
  json_value get(const std::string& target);

  /// The scheduler that took over last; nothing if it is no longer active.
  std::optional<framework_number> active() const;

private:
  test_cluster::core& core_;
  std::vector<framework_number> schedulers_;
};

} // namespace agora::simulation
