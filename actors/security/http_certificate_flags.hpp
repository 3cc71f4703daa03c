// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/http_certificate.hpp"

namespace agora {

class command;

/// Declares --http-cert and --http-key.
void add_http_certificate_options(command& cmd, std::filesystem::path& chain,
                                  std::filesystem::path& key);

/// Null if neither file is named.
/// @returns errc::invalid_config, also if the node is not secure.
result<std::shared_ptr<http_certificate>>
load_http_certificate(const std::filesystem::path& chain,
                      const std::filesystem::path& key, bool is_secure);

} // namespace agora
