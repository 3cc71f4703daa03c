// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/frameworks/service/api/api_call.hpp"

#include <optional>

namespace agora::service {

/// Reads the request's JSON or YAML into `call.body`.
/// @returns the refusal, if it cannot be read.
std::optional<http_response> parse_request_body(api_call& call);

} // namespace agora::service
