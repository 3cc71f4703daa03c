// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_client.hpp"
#include "runtime/logs/log_reader.hpp"

#include "agora/otlp/logs.pb.h"
#include "agora/v1/tasks.pb.h"

#include <stop_token>

namespace agora::otlp {

struct receiver {
  std::string url;
  std::string headers_file;
  std::string ca_file;

  bool operator==(const receiver&) const = default;
};

/// Reads the files anew, so that a changed token needs no restart.
result<std::pair<http_request, http_client_options>>
prepare_post(const receiver& to);

/// Blocks until the receiver has answered, or up to 2 s after a stop.
result<http_response> post(const receiver& to, const Request& request,
                           const std::stop_token& stop);

/// The attributes of a task's or a custom executor's lines.
Source describe_source(const std::string& id, const std::string& host,
                       const std::string& framework,
                       const v1::Confinement& confinement,
                       const std::string& task_name = {});

/// @returns the bytes added.
int64_t add_lines(Request& to, const Source& source,
                  const std::vector<logs::log_line>& lines);

} // namespace agora::otlp
