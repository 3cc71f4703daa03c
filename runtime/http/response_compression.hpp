// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/http/http_message.hpp"

namespace agora {

/// Compresses a large body with gzip if `accept_encoding` allows it.
void compress_response(http_response& response,
                       std::string_view accept_encoding);

} // namespace agora
