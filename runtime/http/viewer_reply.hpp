// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_server.hpp"

namespace agora {

/// `reply` itself if the client of `request` sees private values. Otherwise a
/// reply that hides them in JSON and in server-sent events, and sends neither
/// if it cannot read them.
http_reply_ptr hiding_private_values(const http_request& request,
                                     http_reply_ptr reply);

} // namespace agora
