// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/discovery/haproxy/config_writer.hpp"
#include "actors/discovery/haproxy/haproxy_config.hpp"

// What HAProxy does with a request besides routing it.

namespace agora::discovery {

/// Sets txn.path to the path as a server may read it: decoded, and without
/// empty segments, `.` and parameters. The request itself stays as it is. Sets
/// txn.unclear if servers differ on its meaning, as they do with `..`.
void write_path_variables(config_writer& out);

/// For a frontend: sets txn.client behind trusted proxies, and logs requests.
void write_frontend_rules(config_writer& out, const haproxy_layout& layout);

/// For a backend: access, redirects, headers, timeouts and compression.
void write_http_rules(config_writer& out, const haproxy_layout& layout,
                      const route& routing);

/// For the backend of the cluster's name: headers, and the redirect to HTTPS.
void write_name_rules(config_writer& out, haproxy_layout layout);

/// The sections that write_http_rules names.
void write_user_lists(config_writer& out, const haproxy_layout& layout);

} // namespace agora::discovery
