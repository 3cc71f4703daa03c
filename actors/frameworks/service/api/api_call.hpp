// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/service_machine.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/security/access_guard.hpp"

namespace agora::service {

/// What the API says of the process that serves it.
struct node_description {
  /// Of the framework.
  std::string name;
  /// HOST:PORT of this process' API.
  std::string address;
  std::string software;
  std::string masters;
  std::string framework_id = {};
  /// Tells this scheduler's event ids from any other's.
  std::string epoch = {};
  /// Null without security.
  guard_ptr guard = {};
  /// What its API concerns: a tenant's role, or empty for the cluster.
  std::string role = {};

  std::string url() const {
    return (guard ? "https://" : "http://") + address;
  }
};

/// One request on its way through a route of the active scheduler.
struct api_call {
  service_machine& machine;
  const node_description& node;
  const http_request& request;
  http_fields query;
  /// What the route's pattern captured.
  std::vector<std::string> captures;
  json_value body = {};
  findings found = {};
  /// Set by the route: the scheduler is to give up its role.
  bool abdicates = false;
  /// Set by a read: its answer waits until what it shows is durable.
  bool awaits_commit = false;
  /// Set by a route: the framework whose change the master must accept before
  /// the answer is a success.
  std::string awaits_master = {};

  service_table& table() const {
    return machine.context.table;
  }

  /// The first capture as an absolute id.
  std::string id() const {
    return "/" + captures.at(0);
  }

  std::string parameter(std::string_view name) const;
  bool flag(std::string_view name, bool by_default = false) const;

  /// Whether `embed=` names `part`, as in "apps.tasks" or "group.apps.tasks".
  bool embeds(std::string_view part) const;

  /// Whether the client asks for text/plain and not for JSON.
  bool wants_text() const;

  /// Submits a change with the request's `force`, `dryRun` and `rollbackAfter`.
  /// @param accepted Makes the response of a change that was applied; by
  ///        default {version, deploymentId}.
  /// @returns that, or the 409, the 422 or the dry run's plan.
  http_response
  deploy(service_change change,
         const std::function<http_response(const change_outcome&)>& accepted
         = {});

  /// The 422 for the errors in `found`.
  http_response invalid() const;
};

http_response json_response(const json_value& body, int status = 200);
http_response text_response(std::string body);

/// {"message": ...}.
http_response message_response(int status, const std::string& message);

/// A 503 whose Retry-After tells the client that nothing was done.
http_response unavailable(const std::string& why);

/// "App '/web' does not exist".
http_response not_found(const std::string& kind, const std::string& id);

/// {version, deploymentId}.
http_response deployment_response(const change_outcome& outcome);

/// {"KEY": [...]}, written item by item, so that a long list is never held as
/// a document.
class list_response {
public:
  explicit list_response(const std::string& key) : body_("{\"" + key + "\":[") {
    // nop
  }

  void add(const json_value& item);

  /// @param more Members after the list.
  http_response finish(const json_object& more = {});

private:
  std::string body_;
};

} // namespace agora::service
