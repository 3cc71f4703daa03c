// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/security/tls.hpp"

#include <functional>
#include <memory>
#include <string>

namespace agora {

/// How a process reaches a secure cluster.
struct client_credentials {
  /// Has the CA, and the certificate of a master or an agent.
  std::shared_ptr<const tls_context> tls;
  /// Sent to masters only.
  std::string token = {};
  /// Falls back to plaintext for a node without security.
  bool allows_plaintext = false;
};

/// Null for a cluster without security.
using credentials_ptr = std::shared_ptr<const client_credentials>;

/// The CA itself, for a process that may see none of its host's files.
inline constexpr const char* ca_text_variable = "AGORA_CA_PEM";
inline constexpr const char* token_variable = "AGORA_TOKEN";

/// @param ca PEM text; if empty, the result is null.
/// @returns errc::invalid_config, also for a token without a CA.
result<credentials_ptr> make_credentials(const std::string& ca,
                                         std::string_view token);

/// The same from files, each of which may be empty: its place is then taken by
/// AGORA_CA_FILE or AGORA_CA_PEM, and by AGORA_TOKEN or AGORA_TOKEN_FILE.
/// @param other_ca PEM text, for when none of those names a CA.
result<credentials_ptr> read_credentials(std::string ca_file = {},
                                         std::string token_file = {},
                                         const std::string& other_ca = {});

/// What connections of this process use: what was set, or else what the
/// environment has.
result<credentials_ptr> process_credentials();

void set_process_credentials(credentials_ptr credentials);

/// `load` takes the environment's place. It runs when they are first needed.
void load_process_credentials_by(std::function<result<credentials_ptr>()> load);

/// An agent never gets a process's token, but a ticket that only this agent
/// accepts. Tool sessions keep those that masters send.
/// @param agent HOST:PORT.
void keep_ticket(const std::string& agent, std::string ticket);

/// Empty if there is none.
std::string ticket_for(const std::string& agent);

/// Whether this process has any.
bool uses_tls();

/// "https://" if it has, or else "http://".
std::string cluster_scheme();

} // namespace agora
