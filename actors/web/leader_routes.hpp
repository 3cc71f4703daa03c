// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/web/forwarder.hpp"
#include "actors/web/master_routes.hpp"

namespace agora::web {

http_response uncached_json(std::string body);

/// Adds the routes that only the leader can answer. A standby forwards them,
/// because its client may have no way to the leader.
struct leader_routes {
  using handler = std::function<answer(master_reader&, const exchange&)>;

  struct row {
    const char* methods;
    const char* path;
    permission needs;
    lane where;
    /// Open to a project's token. Its handler must read only by the caller's
    /// own requests, or forward with the caller's ticket.
    bool is_for_projects;
    handler handle;
  };

  router& routes;
  master_handles node;
  std::shared_ptr<http_proxy> proxy
    = std::make_shared<http_proxy>(forwarding_limits);

  void add(const row& route) const;

  /// It blocks, so it is for a worker.
  mesos::route_handler at_leader(const handler& handle) const;
};

} // namespace agora::web
