// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/security/http_certificate_flags.hpp"

#include "runtime/node/command_line.hpp"

namespace agora {

void add_http_certificate_options(command& cmd, std::filesystem::path& chain,
                                  std::filesystem::path& key) {
  cmd.option("--http-cert", chain,
             "a certificate that browsers trust, for the HTTP API and the web "
             "UI; reloaded when it changes");
  cmd.option("--http-key", key,
             "its private key, unless that is in the same file");
}

result<std::shared_ptr<http_certificate>>
load_http_certificate(const std::filesystem::path& chain,
                      const std::filesystem::path& key, bool is_secure) {
  if (chain.empty() && key.empty())
    return std::shared_ptr<http_certificate>{};
  if (chain.empty())
    return fail(errc::invalid_config, "--http-key needs --http-cert");
  if (!is_secure)
    return fail(errc::invalid_config, "--http-cert needs a secure cluster");
  auto made
    = std::make_shared<http_certificate>(chain, key.empty() ? chain : key);
  if (auto loaded = made->reload(); !loaded)
    return loaded.error();
  return made;
}

} // namespace agora
