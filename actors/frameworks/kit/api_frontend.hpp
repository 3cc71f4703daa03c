// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_api.hpp"
#include "actors/frameworks/kit/scheduler_machine.hpp"
#include "actors/scheduler/driver_options.hpp"
#include "runtime/http/http_proxy.hpp"

namespace agora::kit {

/// Another scheduler that a request is passed on to.
struct relay_destination {
  std::string url;
  /// The scheduler gets a ticket for this role, never the client's token.
  std::string role;
  /// The client is redirected, with the ticket.
  bool is_stream = false;
  /// The path under which this API serves that of another framework. Empty for
  /// the active scheduler of this one.
  std::string prefix = {};
};

/// Serves the API of one scheduler, whatever its role: by its routes if it is
/// active, by way of the active one if it stands by, and with 503 otherwise.
/// It adds the routes /ping and /help.
class api_frontend {
public:
  /// Changes are refused while more than this waits for the log.
  static constexpr size_t backlog_bytes = size_t{64} << 20;

  api_frontend(node_description node, scheduler_machine& machine,
               scheduler_api& api);
  api_frontend(const api_frontend&) = delete;
  api_frontend& operator=(const api_frontend&) = delete;

  void set_role(scheduler_role role);

  /// The machine has begun.
  void set_loaded() {
    is_loaded_ = true;
  }

  void handle(http_request request, const http_reply_ptr& client);

  void relay(http_request request, const relay_destination& to,
             const http_reply_ptr& reply);

  bool is_active() const {
    return is_loaded_ && role_.what == scheduler_role::kind::active;
  }

  bool has_abdicated() const {
    return abdicated_;
  }

  uint64_t requests() const {
    return requests_;
  }

private:
  void run(const api_route& route, const api_call& call);
  void forward(http_request request, bool is_stream,
               const http_reply_ptr& reply);

  node_description node_;
  scheduler_machine& machine_;
  scheduler_api& api_;
  std::vector<api_route> routes_;
  scheduler_role role_;
  std::shared_ptr<http_proxy> proxy_ = std::make_shared<http_proxy>();
  /// The URL of the last scheduler known to be active. Requests that were
  /// passed on to it are given up when this pointer is replaced.
  std::shared_ptr<const std::string> active_url_;
  uint64_t requests_ = 0;
  bool is_loaded_ = false;
  bool abdicated_ = false;
};

} // namespace agora::kit
