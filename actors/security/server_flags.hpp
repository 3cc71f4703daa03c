// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace agora {

class command;

/// What any secure server is told about its certificates and credentials.
struct server_flags {
  /// The site's own certificates, in place of the built-in CA's.
  std::filesystem::path tls_cert;
  std::filesystem::path tls_key;
  std::filesystem::path tls_ca;
  std::vector<std::string> tls_hosts;
  /// The operator's, for the HTTP port.
  std::filesystem::path http_cert;
  std::filesystem::path http_key;

  // Of a scheduler or a balancer.
  std::string ca_file;
  std::string token_file;
};

void add_certificate_options(command& cmd, server_flags& flags);

/// The same with --ca-file and --token-file.
void add_client_security_options(command& cmd, server_flags& flags);

} // namespace agora
