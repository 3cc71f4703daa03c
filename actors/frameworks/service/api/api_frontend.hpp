// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/callback_sender.hpp"
#include "actors/frameworks/service/api/event_hub.hpp"
#include "actors/frameworks/service/api/route_table.hpp"
#include "actors/scheduler/driver_options.hpp"

namespace agora::service {

/// Serves the API of one scheduler, whatever its role: by the route table if it
/// is active, by way of the active one if it stands by, and with 503 otherwise.
class api_frontend {
public:
  /// @param epoch Tells this scheduler's event ids from any other's.
  api_frontend(node_description node, std::string epoch);

  void set_role(scheduler_role role);

  void set_framework_id(std::string id) {
    node_.framework_id = std::move(id);
  }

  /// Answers a read at once, and a change when it is durable.
  /// @param machine Null until the state is loaded.
  void handle(http_request request, const http_reply_ptr& reply,
              service_machine* machine);

  /// Sends the events of a commit that is durable.
  void publish(std::vector<service_event> events,
               const CallbackRecord& callbacks);

  /// Due every `keep_alive_interval`.
  void keep_streams_alive(service_machine* machine);

  static constexpr std::chrono::seconds keep_alive_interval{10};

  /// DELETE /v2/leader was answered.
  bool has_abdicated() const {
    return abdicated_;
  }

private:
  void run(const http_request& request, routed_request routed,
           const http_reply_ptr& reply, service_machine& machine);
  void open_stream(const http_request& request, const routed_request& routed,
                   const http_reply_ptr& reply, service_machine& machine);
  void open_catalog_stream(const http_request& request,
                           const http_reply_ptr& reply);
  void note_detached(service_machine& machine);
  void forward(http_request request, const api_route& route,
               const http_reply_ptr& reply);
  void forward_to_tenant(http_request request, const http_reply_ptr& reply,
                         const service_machine& machine);
  /// Passes a request on to the scheduler at `to`, or redirects a stream there.
  /// That scheduler gets a ticket for `role`, never the client's token.
  /// @param prefix Of the paths in the answer, as the client knows them.
  void relay(http_request request, const std::string& to,
             const std::string& role, bool is_stream, const std::string& prefix,
             const http_reply_ptr& reply);
  http_response metrics(const http_request& request,
                        const service_machine* machine) const;

  node_description node_;
  scheduler_role role_;
  event_hub events_;
  event_hub catalog_events_;
  callback_sender callbacks_;
  std::shared_ptr<http_client> proxy_ = std::make_shared<http_client>();
  /// The URL of the last scheduler known to be active. Requests that were
  /// passed on to it are given up when this pointer is replaced.
  std::shared_ptr<const std::string> active_url_;
  uint64_t requests_ = 0;
  bool abdicated_ = false;
};

} // namespace agora::service
