// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "agora/session/credentials.pb.h"

#include <cstdint>
#include <string>

// Some providers allow the device flow only to a client of another type than
// the web UI's. With such a second client, `client_id` and `client_secret` of
// SsoProvider have one line for each.

namespace agora {

enum class sso_flow : uint8_t { browser, device };

/// Agora's registration at the identity provider.
struct sso_registration {
  std::string id;
  /// Empty for a public client.
  std::string secret;
};

inline bool has_device_client(const session::SsoProvider& provider) {
  return provider.client_id().find('\n') != std::string::npos;
}

/// Without a second client, both flows have the same.
inline sso_registration registration_for(const session::SsoProvider& provider,
                                         sso_flow flow) {
  auto line_of = [&](const std::string& text) {
    auto end
      = has_device_client(provider) ? text.find('\n') : std::string::npos;
    return flow == sso_flow::device && end != std::string::npos
             ? text.substr(end + 1)
             : text.substr(0, end);
  };
  return {line_of(provider.client_id()), line_of(provider.client_secret())};
}

/// Call it once, after the first client is set.
inline void add_device_client(session::SsoProvider& provider,
                              const sso_registration& client) {
  provider.set_client_id(provider.client_id() + "\n" + client.id);
  if (provider.has_client_secret() || !client.secret.empty())
    provider.set_client_secret(provider.client_secret() + "\n" + client.secret);
}

} // namespace agora
