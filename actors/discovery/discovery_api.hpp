// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/access_log.hpp"
#include "actors/discovery/client_identity.hpp"
#include "actors/discovery/discovery_machine.hpp"
#include "runtime/http/http_proxy.hpp"
#include "runtime/workers/job_lane.hpp"

namespace agora::discovery {

/// The HTTP API of a discovery process: the catalog with its watch, metrics,
/// and Bamboo's routes, which it forwards to a service framework.
class discovery_api {
public:
  static constexpr size_t watches_limit = 512;
  /// Less than the server waits for an answer.
  static constexpr std::chrono::seconds watch_timeout{25};

  /// Has handle() called again, with a request whose client is now known. It is
  /// called on any thread.
  http_server::handler resume;

  /// Null for none.
  std::shared_ptr<const access_log> requests;

  void handle(http_request request, const http_reply_ptr& reply,
              const discovery_machine& machine, steady_time now);

  /// Answers the watches whose catalog has changed, or whose time is over.
  void answer_watches(const service_catalog& services, steady_time now);

private:
  struct watch {
    http_reply_ptr reply;
    std::string since;
    steady_time deadline;
    principal_ptr who;
  };

  void identify(const http_request& request, const http_reply_ptr& reply,
                const discovery_machine& machine);
  void read_catalog(const http_target& target, const principal_ptr& who,
                    const http_reply_ptr& reply,
                    const service_catalog& services, steady_time now);
  void read_requests(const http_target& target, const principal_ptr& who,
                     const http_reply_ptr& reply,
                     const discovery_machine& machine);
  void forward(http_request request, const http_target& target,
               const http_reply_ptr& reply, const discovery_machine& machine);

  std::vector<watch> watches_;
  http_proxy proxy_;
  client_identity identity_;
  job_lane readers_{"access log", {.waiting = 64, .grace = {}}};
};

} // namespace agora::discovery
