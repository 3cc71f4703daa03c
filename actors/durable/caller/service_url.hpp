// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"

#include <string>
#include <string_view>

namespace agora::shards {

/// All that a caller needs, in one line: actors:?peers=...&http=...
/// tools/python/agora/actors.py reads it too.
struct service_url {
  /// Addresses of some members, with commas between them.
  std::string peers;
  std::string http;
  /// Both are empty on a cluster without security.
  std::string token = {};
  /// PEM text.
  std::string ca = {};
};

std::string to_string(const service_url& url);

/// @returns errc::invalid_config, which does not show the text.
result<service_url> parse_service_url(std::string_view text);

} // namespace agora::shards
