// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/security/credential_recorder.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/private_file.hpp"

namespace agora {

void credential_recorder::operator()() const {
  auto record = [this](const session::Principal& holder) {
    if (!authority->table()->lacks(holder))
      return;
    session::ToolRequest request;
    *request.mutable_record_credential() = holder;
    masters->ask(std::move(request), [](const result<session::ToolResponse>&) {
      // After a failure, the log still lacks it at the next call.
    });
  };
  if (auto own = read_certificate(authority->certificate())) {
    session::Principal master;
    master.set_level(session::Principal::MASTER);
    master.set_id(own->name);
    master.set_name(address);
    master.mutable_hosts()->Assign(own->hosts.begin(), own->hosts.end());
    record(master);
  }
  for (const auto* name :
       {"join.token", "join-master.token", "services.token", "discovery.token"})
    if (auto token = read_private_file(directory / name))
      if (auto valid = authority->identify(
            {.address = {}, .token = std::string{trim_blanks(*token)}},
            std::chrono::system_clock::now()))
        record(valid->principal());
}

std::string make_first_join_token(const cluster_authority& authority,
                                  session::Principal::Level level,
                                  const std::filesystem::path& directory,
                                  const std::vector<node_address>& masters) {
  auto until
    = std::chrono::system_clock::now() + cluster_authority::join_token_ttl;
  auto claims = make_join_claims(level, authority.ca_fingerprint(), until);
  for (const auto& master : masters)
    claims.add_hosts(to_string(master));
  auto token = sign_token(authority.key().token_key(), claims);
  const auto* name = level == session::Principal::JOIN_AGENT
                       ? "join.token"
                       : "join-master.token";
  if (auto bad = write_private_file(directory / name, token))
    logfmt::warn("join token will not be listed reason={}", text_of(bad));
  return token;
}

} // namespace agora
