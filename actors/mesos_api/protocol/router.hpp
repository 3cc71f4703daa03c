// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/mesos_api/protocol/exchange.hpp"
#include "runtime/http/route_table.hpp"
#include "runtime/workers/job_lane.hpp"

#include <vector>

namespace agora::mesos {

/// Where a route runs.
enum class lane : uint8_t {
  /// On the server's thread: it must not block.
  direct,
  /// On a worker, which may wait for the node.
  quick,
  /// On a worker of low priority, for answers that grow with the cluster.
  bulk,
  /// The same for files, which may take long.
  download,
  /// On a worker that it may keep for as long as a container runs.
  attached,
  /// On a worker that may wait for the identity provider.
  login,
  /// On a worker that may wait for tasks' output.
  logs,
};

using route_handler = std::function<answer(exchange&)>;

/// The routes of one node. As in Mesos, the longest prefix of the path matches,
/// and "/master" or "/slave(1)" may come before it.
class router {
public:
  /// Adds a route. Its texts are not copied.
  /// @param path Without a leading slash.
  /// @param needs What a client needs to reach the handler.
  /// @param methods Such as "GET, PUT". Most of Mesos' routes take any.
  void add(std::string_view path, permission needs, lane where,
           route_handler handle, std::string_view methods = {});

  /// Answers, on a worker, the requests whose route has failed with
  /// errc::not_leader.
  void on_not_leader(route_handler handle) {
    not_leader_ = std::move(handle);
  }

  /// Called by the server.
  void dispatch(http_request request, http_reply_ptr reply);

  /// Goes on with a request in another lane.
  http_response run(lane where, exchange asked, route_handler handle);

private:
  /// Requests that wait for a worker, in each lane.
  static constexpr size_t queue_limit = 1024;

  void finish(exchange& asked, answer outcome) const;
  answer route(exchange& asked);

  struct lane_handler {
    lane where;
    route_handler handle;
  };

  using route_entry = http_route<lane_handler>;

  /// Finds the route of the longest prefix, whatever its methods, and removes
  /// that prefix from the path. Null if there is none.
  const route_entry* take_route(exchange& asked) const;

  /// Sorted by path.
  std::vector<route_entry> routes_;
  route_handler not_leader_;
  // Their jobs refer to the router, so they have no limit of grace.
  job_lane attached_{"http attached",
                     {.threads = 512, .waiting = 64, .grace = {}}};
  /// More than may wait for the identity provider at once.
  job_lane logins_{"http logins", {.threads = 16, .waiting = 128, .grace = {}}};
  job_lane logs_{"http logs",
                 {.threads = 128, .waiting = queue_limit, .grace = {}}};
  job_lane downloads_{
    "http downloads",
    {.threads = 16, .waiting = queue_limit, .niceness = 10, .grace = {}}};
  /// Fewer than the snapshots that may wait for the log at once.
  job_lane bulk_{
    "http bulk",
    {.threads = 12, .waiting = queue_limit, .niceness = 10, .grace = {}}};
  job_lane quick_{"http quick",
                  {.threads = 4, .waiting = queue_limit, .grace = {}}};
};

} // namespace agora::mesos
