// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_server.hpp"

namespace agora {

/// Refuses a request that a web page may have made a browser send: one for a
/// foreign Host, or from another Origin.
/// @returns errc::permission_denied. The text holds nothing of the request.
status check_request_origin(const http_request& request,
                            const http_server_options& options);

} // namespace agora
