// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/server_flags.hpp"

#include "actors/security/http_certificate_flags.hpp"
#include "runtime/node/command_line.hpp"

namespace agora {

void add_certificate_options(command& cmd, server_flags& flags) {
  cmd.option("--tls-cert", flags.tls_cert,
             "the site's own certificate, in place of one from the built-in "
             "CA; reloaded when it changes");
  cmd.option("--tls-key", flags.tls_key, "its private key");
  add_http_certificate_options(cmd, flags.http_cert, flags.http_key);
  cmd.list(
    "--tls-hosts", flags.tls_hosts, "HOST",
    "further names and addresses for a certificate from the built-in CA");
}

void add_client_security_options(command& cmd, server_flags& flags) {
  cmd.option("--ca-file", flags.ca_file, "ca.pem of a secure cluster");
  cmd.option("--token-file", flags.token_file,
             "file with this process's token, in place of AGORA_TOKEN");
  add_certificate_options(cmd, flags);
}

} // namespace agora
