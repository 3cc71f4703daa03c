// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include "agora/service/http.pb.h"

#include <set>
#include <string>

// The key `http`, as both the scheduler and the balancers check it: a balancer
// does not trust a tenant's scheduler.

namespace agora::service {

/// In the catalog, HAPROXY_n_ with this name marks the ports that the key is
/// about. An older balancer leaves an app out if an unknown label mentions
/// "acl", so that is its value whenever ignoring the key would be unsafe.
inline constexpr const char* http_marker_label = "AGORA_HTTP";

/// The catalog has `timeout` as a number of seconds, up to this.
inline constexpr uint32_t longest_http_timeout = 86'400;

/// That of nginx, and the default with dockerRules.
inline constexpr uint32_t patient_http_timeout = 3'600;

/// Checks all but `timeout`. What passes is safe within single quotes.
/// @returns errc::invalid_argument, with a text that begins with the key.
status check_http_key(const Http& http);

/// The same for one of its `paths`, which must be within `prefix`.
status check_http_access(const std::string& path, const Http::Access& rule,
                         const std::string& prefix);

/// Without its final slash, so that "/" is empty.
std::string bare_path(const std::string& path);

/// The balancer_keys that it uses, but for the timeout.
std::set<std::string> balancer_keys_of(const Http& http);

/// Whether it has `httpsOnly: false`, without which balancers redirect where
/// they can, and take no password without TLS.
inline bool allows_plain_http(const Http& http) {
  return http.has_https_only() && !http.https_only();
}

} // namespace agora::service
