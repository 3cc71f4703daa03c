// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/messaging/address.hpp"
#include "runtime/security/client_credentials.hpp"
#include "runtime/security/login_path.hpp"
#include "tools/agora/output/console.hpp"

#include <filesystem>
#include <optional>

namespace agora {

/// What `agora login` stores. Its file has a line with the masters, a line with
/// the token, and the CA certificates.
struct saved_login {
  std::vector<node_address> masters;
  /// After single sign-on, there may be several, separated by spaces.
  std::string token;
  std::string ca;
};

/// Nothing if there is none that can be read.
std::optional<saved_login> read_login();

status write_login(const saved_login& login);

/// Of a login's tokens, that with the highest level in `tenant`; the first if
/// `tenant` is empty, or none covers it.
std::string token_for_tenant(const std::string& tokens,
                             const std::string& tenant);

/// From flags or the environment, or else from the login, if it is for one of
/// the masters that the tool asks.
result<credentials_ptr> tool_credentials(const tool_settings& settings);

} // namespace agora
