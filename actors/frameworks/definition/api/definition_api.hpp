// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/definition/findings.hpp"
#include "actors/frameworks/kit/scheduler_api.hpp"

#include "agora/service/definitions.pb.h"

// How definitions arrive in a request, and how findings leave in its response.

namespace agora::service {

/// Reads the request's JSON or YAML into `document`.
/// @returns the refusal, if it cannot be read.
std::optional<http_response> parse_request_body(const http_request& request,
                                                json_value& document,
                                                findings& found);

/// The 422 for the errors in `found`.
http_response invalid_response(const findings& found);

/// Adds the first warnings as Agora-Warning headers, and their codes.
void add_warning_headers(http_response& response, const findings& found);

/// "PATH: TEXT".
std::string error_text(const findings::error& error);

/// Adds to the `errors` or `warnings` of a site's dry run.
void add_finding(json_array& list, const std::string& text,
                 const json_value& kind = {}, const json_value& id = {},
                 const std::string& code = {});

/// An entry of `secrets` that nothing refers to need not exist.
void add_used_secrets(const App& app, std::set<std::string>& names);

} // namespace agora::service
