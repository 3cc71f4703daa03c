// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/json/json_value.hpp"

#include "agora/history/queries.pb.h"
#include "agora/session/tool.pb.h"

#include <chrono>
#include <functional>

namespace agora::planning {

/// Asks the leader. A list that comes in pages is returned whole.
using master_call
  = std::function<result<session::ToolResponse>(session::ToolRequest)>;

/// The API of one service scheduler.
struct scheduler_link {
  /// Sends a request whose target is a path, and returns the body of a 2xx.
  /// A change must be idempotent, because it may be sent twice.
  std::function<result<std::string>(const http_request&)> send;
  /// Of one JSON answer.
  size_t values_limit = SIZE_MAX;

  [[nodiscard]] result<json_value> get(const std::string& path) const;

  /// The same for any method, and an answer that is a message in JSON.
  [[nodiscard]] status read(const char* method, const std::string& path,
                            google::protobuf::Message& answer,
                            std::string body = {}) const;
};

/// The cluster, with the rights of whoever has asked for a plan. All calls
/// block.
struct cluster_access {
  master_call ask;
  /// Several threads may use links at once, each its own.
  std::function<scheduler_link(const session::FrameworkSummary&)> scheduler_of;
  /// The scheduler that the request's `tenant` and `services` name.
  scheduler_link apps;
  /// Work that grows with the cluster fails from then on.
  std::chrono::steady_clock::time_point deadline
    = std::chrono::steady_clock::time_point::max();

  /// Fails: errc::limit_reached.
  [[nodiscard]] status check_deadline() const;
};

/// The absolute form of a user's id; "/" if it is empty.
/// Fails: errc::invalid_config.
result<std::string> absolute_id(const std::string& text);

/// All frameworks that have not ended, without their usage.
result<session::FrameworkList> list_frameworks(const master_call& ask);

/// The managed framework with this path. Fails: errc::not_found.
/// @param kind What the message calls it.
result<session::FrameworkSummary>
find_managed(const session::FrameworkList& all, const std::string& path,
             const std::string& kind);

/// An agent, by its id, the beginning or end of it, or a host that has no
/// other. Fails: errc::not_found, errc::conflict if several are meant.
result<session::AgentSummary> find_agent(const master_call& ask,
                                         const std::string& text);

/// It ends the reading early if it clears the page's `next`.
using history_page_handler = std::function<status(history::Answer&)>;

/// Passes pages to `take` until they have had `query.limit` items, the last has
/// come, or `take` fails.
status read_history_pages(const master_call& ask, history::Query query,
                          const history_page_handler& take);

} // namespace agora::planning
