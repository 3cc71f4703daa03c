// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/codes.hpp"
#include "runtime/http/http_message.hpp"
#include "runtime/json/json_value.hpp"

#include <functional>

namespace agora {

struct scheduler_request {
  std::string method;
  std::string path;
  json_value body = {};
  /// A repeat would take effect again, so it gets an Idempotency-Key.
  bool needs_key = false;
};

struct scheduler_answer {
  json_value body;
  /// Of a change.
  std::string deployment;
  std::vector<api_warning> warnings = {};
  /// Of the body, as it was sent.
  size_t bytes = 0;
};

using page_reader = std::function<result<json_value>(const std::string& path)>;

/// The HTTP API of one service scheduler, for the admin tool and for the leader
/// alike. Its calls block.
struct scheduler_api {
  /// Sends the request again if a failover loses its answer, for a limited
  /// time. Fails as refusal_in(), or with errc::unreachable.
  std::function<result<scheduler_answer>(const scheduler_request&)> send;

  [[nodiscard]] result<json_value> get(const std::string& path) const;

  /// @param path Ends with "?" or "&".
  [[nodiscard]] result<json_value> get_pages(const std::string& path,
                                             const char* key) const;

  /// For a change whose answer says nothing.
  [[nodiscard]] status change(const scheduler_request& request) const;
};

inline constexpr size_t listed_items_limit = 1'000'000;

/// The last page, with the list `key` of all pages joined.
/// @param limit If it cuts the list short, the answer has `next`.
result<json_value> read_pages(const page_reader& get, const std::string& path,
                              const char* key, size_t limit);

/// For a status of 2xx.
result<scheduler_answer> answer_in(const http_response& response,
                                   size_t values_limit);

/// For any other status: errc::not_found, errc::unreachable if the scheduler
/// has done nothing and may be asked again, or errc::conflict.
status refusal_in(const http_response& response);

std::vector<api_warning> warnings_in(const http_fields& headers);

} // namespace agora
