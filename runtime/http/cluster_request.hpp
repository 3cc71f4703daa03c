// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/contract/program_build.hpp"
#include "runtime/http/http_client.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/node_connector.hpp"
#include "runtime/security/revoked_servers.hpp"

#include <optional>

namespace agora {

/// Long enough for one lost SYN.
inline constexpr std::chrono::seconds cluster_connect_timeout{3};

/// `options` for a server of this process's own cluster.
/// @param token Unset: the process's own.
inline http_client_options with_credentials(http_client_options options,
                                            std::optional<std::string> token
                                            = std::nullopt) {
  if (options.connect_timeout.count() == 0)
    options.connect_timeout = cluster_connect_timeout;
  options.connect = node_connector;
  options.user_agent = own_software_or("agora");
  if (auto own = process_credentials(); own && *own) {
    options.ca = (*own)->tls->material().ca;
    options.check_server = check_not_revoked;
    options.token = std::move(token).value_or((*own)->token);
  }
  return options;
}

} // namespace agora
