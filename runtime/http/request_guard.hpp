// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_server.hpp"

#include <optional>
#include <string_view>

namespace agora {

/// Refuses a request that a web page may have made a browser send: one for a
/// foreign Host, or from another Origin.
/// @returns errc::permission_denied. The text holds nothing of the request.
status check_request_origin(const http_request& request,
                            const http_server_options& options);

/// The answer to a client that check_release() refuses.
std::optional<http_response> release_refusal(std::string_view software);

} // namespace agora
