// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_client.hpp"

namespace agora {

/// As http_exchange, but the connection stays open for this thread's next call,
/// which saves a TLS handshake. libcurl repeats a request if a kept connection
/// breaks, so a change gets a new one unless it has `is_repeatable`.
/// The callbacks of `options` must not call this function.
result<http_response>
http_exchange_on_kept_connection(http_request request,
                                 const http_client_options& options);

} // namespace agora
