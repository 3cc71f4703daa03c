// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/json/json_value.hpp"
#include "tools/agora/output/console.hpp"

namespace agora {

/// Asks the masters' routes below /agora/sso, without a token.
class sso_client {
public:
  /// Replaces the token of this process with login_url_inquiry.
  /// @param ca The cluster's, in PEM.
  static result<sso_client> make(const tool_settings& settings,
                                 const std::string& ca);

  /// Tries each master once, beginning with the one that answered last.
  /// @returns errc::unreachable if a later attempt may succeed.
  result<json_value> ask(const char* method, const std::string& route,
                         const json_object& body = {});

  /// Runs the device flow (RFC 8628), with instructions on standard error.
  /// @returns the login's tokens, of which there is at least one.
  result<std::vector<std::string>> log_in();

private:
  explicit sso_client(const tool_settings& settings)
    : masters_(settings.masters), timeout_(settings.timeout) {
    // nop
  }

  /// Of the first of `masters_`.
  result<std::string> find_url() const;

  /// Repeats `ask` through a failover.
  result<json_value> post_within(std::chrono::milliseconds timeout,
                                 const std::string& route,
                                 const json_object& body);

  /// @param device The provider's device authorization response.
  /// @param verifier Of its challenge.
  result<std::string> await_id_token(const json_value& device,
                                     const std::string& verifier);

  std::vector<node_address> masters_;
  std::chrono::milliseconds timeout_;
};

} // namespace agora
