// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/kit/scheduler_machine.hpp"
#include "runtime/http/http_server.hpp"
#include "runtime/http/route_table.hpp"
#include "runtime/json/json_value.hpp"
#include "runtime/security/access_guard.hpp"

namespace agora::kit {

class api_frontend;

/// What the API says of the process that serves it.
struct node_description {
  /// Of the framework.
  std::string name;
  /// HOST:PORT of this process' API.
  std::string address;
  std::string software;
  std::string masters;
  /// Null without security.
  guard_ptr guard = {};
  /// What its API concerns: a tenant's role, or empty for the cluster.
  std::string role = {};
  /// Begins the names of the headers Leader and Via.
  std::string header_prefix = "Agora-";
  /// It has a role, but its parent is the root, whose projects it may serve.
  bool is_child_of_root = false;

  std::string url() const {
    return (guard ? "https://" : "http://") + address;
  }
};

struct api_request {
  http_request request;
  http_reply_ptr reply;
};

/// An authorized request, as a handler gets it.
struct api_call {
  api_frontend& frontend;
  const node_description& node;
  const http_request& request;
  /// For a handler that returns no response.
  http_reply_ptr reply;
  http_fields query;
  /// What the route's pattern captured.
  std::vector<std::string> captures;

  std::string parameter(std::string_view name) const;
  bool flag(std::string_view name, bool by_default = false) const;
};

struct route_result {
  /// Unset if the handler answers through `api_call::reply`, as a stream does.
  /// Routes of the kinds `state` and `heartbeat` must set it.
  std::optional<http_response> response = {};
  /// The answer to a read waits until what it shows is durable.
  bool awaits_commit = false;
  /// Nothing was changed, so nothing is audited.
  bool is_dry_run = false;
  /// The scheduler ends once the change is answered.
  bool abdicates = false;
  /// Takes the response of a change that waits for more than its commit.
  std::function<void(const http_response&)> defer = {};
};

/// Which process answers a route, and how.
enum class route_kind : uint8_t {
  /// The active scheduler, after settle(); a standby forwards. Any method but
  /// GET and HEAD is a change: it is audited, and answered after its commit.
  state,
  /// The same without the audit, for frequent reports.
  heartbeat,
  /// The active scheduler, at once and without an audit; a standby forwards.
  direct,
  /// The same, but a standby redirects.
  stream,
  /// The process that is asked, even before its machine is loaded.
  local,
};

struct route_handler {
  std::function<route_result(const api_call&)> run;
  route_kind kind = route_kind::state;
};

using api_route = http_route<route_handler>;

/// A framework's part of its HTTP API. It runs on the host's actor.
class scheduler_api {
public:
  virtual ~scheduler_api() = default;

  /// Called once. The first route that matches is taken.
  virtual std::vector<api_route> routes() = 0;

  /// Rewrites a target before it is matched. An error is answered with 400.
  virtual status prepare_target(http_target&) const {
    return {};
  }

  /// Takes the events of a commit that is durable.
  virtual void publish(std::vector<api_event>&&) {
    // nop
  }

  /// Called every ten seconds.
  virtual void keep_streams_alive() {
    // nop
  }

  /// The scheduler is not active, so clients must look for the one that is.
  virtual void close_streams() {
    // nop
  }
};

/// What a framework gives to the host. `api` may refer to `machine`.
struct hosted_scheduler {
  std::unique_ptr<scheduler_machine> machine;
  std::unique_ptr<scheduler_api> api;
};

/// Fails if one of these parameters is neither true nor false, or if dryRun is
/// misspelled.
status check_flags(const http_fields& query,
                   std::initializer_list<const char*> names);

/// Whether the method is neither GET nor HEAD.
bool is_change(const http_request& request);

http_response json_response(const json_value& body, int status = 200);
http_response text_response(std::string body);

/// The Content-Type of metrics in Prometheus' text format.
inline constexpr const char* prometheus_type = "text/plain; version=0.0.4";

/// {"message": ...}.
http_response message_response(int status, const std::string& message);

/// A 503 whose Retry-After tells the client that nothing was done.
http_response unavailable(const std::string& why);

/// "App '/web' does not exist".
http_response not_found(const std::string& kind, const std::string& id);

/// {"KEY": [...]}, written item by item, so that a long list is never held as
/// a document.
class list_response {
public:
  explicit list_response(const std::string& key) : body_("{\"" + key + "\":[") {
    // nop
  }

  void add(const json_value& item);

  size_t bytes() const {
    return body_.size();
  }

  /// @param more Members after the list.
  http_response finish(const json_object& more = {});

private:
  std::string body_;
};

} // namespace agora::kit
