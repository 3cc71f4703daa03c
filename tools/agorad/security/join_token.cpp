// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/security/join_token.hpp"

#include "runtime/base/logfmt.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/pinned_token.hpp"
#include "runtime/security/private_file.hpp"

#include <atomic>

namespace agora {

namespace {

using session::Principal;

struct unspent_token {
  std::filesystem::path file;
  std::string digest;
  certificate_keeper::issuer join = {};
  std::atomic<bool> is_spent = false;

  void spend() {
    if (is_spent.exchange(true))
      return;
    if (auto bad = write_private_file(file, digest))
      logfmt::warn("join token not marked as used reason=\"{}\"", text_of(bad));
  }
};

} // namespace

result<credentials_ptr> join_credentials(const security_flags& flags,
                                         Principal::Level level) {
  auto given = expand_file_value(flags.join, ' ');
  if (!given)
    return fail(errc::invalid_config, "join: " + text_of(given.error()));
  auto token = read_pinned_token(*given);
  if (!token || token->claims.level() != level)
    return fail(
      errc::invalid_config,
      std::string{
        "join: this node needs a token of `agora token create --join "}
        + (level == Principal::JOIN_AGENT ? "agent`" : "master`"));
  return token->credentials;
}

certificate_keeper::issuer
rejoining_issuer(certificate_keeper::issuer renew, const security_flags& flags,
                 const std::filesystem::path& directory, bool has_joined,
                 const std::vector<node_address>& masters,
                 caf::actor_system& system) {
  auto credentials = join_credentials(flags, Principal::JOIN_AGENT);
  if (!credentials)
    return renew;
  auto token = std::make_shared<unspent_token>();
  token->file = directory / "join.used";
  token->digest = encode_hex(sha256_of((*credentials)->token));
  if (has_joined)
    token->spend();
  auto used = read_private_file(token->file);
  if (used && *used == token->digest)
    return renew;
  token->join = remote_issuer(
    std::make_shared<master_link>(system, masters, *credentials));
  using answer = result<session::IssuedCertificate>;
  // The callbacks must not keep the link alive: its actor holds them.
  return [renew, token](const session::IssueCertificate& wanted,
                        const certificate_keeper::receiver& done) {
    auto finish = [weak = std::weak_ptr{token}, done](const answer& issued) {
      if (auto alive = weak.lock(); alive && issued)
        alive->spend();
      done(issued);
    };
    renew(wanted,
          [weak = std::weak_ptr{token}, wanted, finish](const answer& issued) {
            if (auto alive = weak.lock(); alive && !issued && !alive->is_spent)
              alive->join(wanted, finish);
            else
              finish(issued);
          });
  };
}

} // namespace agora
