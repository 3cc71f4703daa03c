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

  bool has_any_of(const std::vector<node_address>& others) const;
  std::string masters_text() const;
};

/// A context is a saved login with a name. That of a cluster without security
/// has only masters. The context "default" is the file at login_path().
struct context_choice {
  std::string name = "default";
  enum { by_default, by_use, by_variable, by_flag } source = by_default;
};

/// It is chosen once, so that `context use` switches no running command.
inline context_choice own_context;

std::filesystem::path context_path(const std::string& name = own_context.name);

std::vector<std::string> context_names();

/// Makes `name` the context of later commands.
status write_current_context(const std::string& name);

/// Nothing if there is none that can be read.
std::optional<saved_login> read_login(const std::string& name
                                      = own_context.name);

status write_login(const saved_login& login,
                   const std::string& name = own_context.name);

/// Saves a new login where it replaces none of another cluster, and makes its
/// context the current one.
status save_new_login(const saved_login& login);

/// Of a login's tokens, that with the highest level in `tenant`; the first if
/// `tenant` is empty, or none covers it.
std::string token_for_tenant(const std::string& tokens,
                             const std::string& tenant);

/// Asks https://NAME for its cluster's CA.
/// @param fingerprint If set, it takes the place of the server's certificate.
result<std::string> fetch_ca(const node_address& server,
                             std::chrono::milliseconds timeout,
                             const std::string& fingerprint = {});

/// From flags or the environment. If those have no CA, it is `other_ca`, or
/// else that of a server with a public certificate.
result<credentials_ptr> given_credentials(const tool_settings& settings,
                                          const std::string& other_ca);

/// From flags or the environment, or else from the login, if it is for one of
/// the masters that the tool asks.
result<credentials_ptr> tool_credentials(const tool_settings& settings);

} // namespace agora
