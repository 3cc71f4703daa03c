// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/master/access/credential_table.hpp"
#include "actors/master/access/key_ring.hpp"
#include "runtime/security/access_guard.hpp"

namespace agora {

struct authority_settings {
  /// For tasks that name no user, in roles without a policy.
  std::string default_user = "nobody";
  std::chrono::seconds certificate_ttl = std::chrono::days{30};
  /// See permitted_hosts.
  std::vector<std::string> agent_hosts = {};
};

/// What makes a master secure: it checks and issues tokens and certificates.
/// Thread-safe. The master actor keeps its table current.
class cluster_authority {
public:
  static constexpr std::chrono::hours join_token_ttl{24};

  /// @param tls This master's own.
  cluster_authority(cluster_key key, std::shared_ptr<const tls_context> tls,
                    authority_settings settings)
    : keys_(std::move(key)),
      tls_(std::move(tls)),
      settings_(std::move(settings)) {
    // nop
  }

  const cluster_key& key() const {
    return keys_.current();
  }

  key_ring& keys() {
    return keys_;
  }

  /// The contents of ca.pem: the site's CAs, and the built-in ones.
  std::string trusted() const;

  /// Whether the CA of `who` is retired. Its sessions end only a moment later.
  bool has_retired_ca(const session::Principal& who) const;

  /// This master's own, in PEM.
  std::string certificate() const {
    return tls_ ? tls_->material().certificate : "";
  }

  const authority_settings& settings() const {
    return settings_;
  }

  void publish(credential_table table);

  /// Whom a peer of this master is. Fails as credential_table does.
  result<session::TokenInfo> identify(const peer_credential& shown,
                                      wall_time now) const;

  /// Answers check_token. Fails likewise, and with errc::permission_denied for
  /// a ticket outside of the token's role.
  result<session::TokenInfo> check(const session::Principal& asker,
                                   const session::CheckToken& request,
                                   wall_time now) const;

  /// A token of `who` that only the agent with this certificate accepts.
  std::string agent_ticket(session::Principal who,
                           const std::string& node) const;

  /// The variables with which a managed scheduler reaches the masters.
  std::map<std::string, std::string>
  scheduler_variables(const cluster_state& state, const framework_record& child,
                      const std::string& task) const;

  /// Answers issue_certificate.
  /// @returns errc::invalid_argument, errc::permission_denied,
  ///          errc::unauthenticated for a revoked agent, or a retired CA.
  result<session::IssuedCertificate>
  issue(const session::Principal& who, const session::IssueCertificate& request,
        const cluster_state& state, wall_time now) const;

  /// SHA-256 of the CA that join tokens pin.
  std::string ca_fingerprint() const {
    return tls_->root_fingerprint();
  }

  std::shared_ptr<const credential_table> table() const;

private:
  result<session::Principal> check_token(std::string_view token,
                                         std::string_view audience,
                                         wall_time now) const;
  std::string sign(session::Principal claims) const;

  key_ring keys_;
  const std::shared_ptr<const tls_context> tls_;
  const authority_settings settings_;
  mutable std::mutex mutex_;
  std::shared_ptr<const credential_table> table_
    = std::make_shared<credential_table>();
};

/// Join tokens are signed, so that masters can join before there is a quorum.
session::Principal make_join_claims(session::Principal::Level level,
                                    std::string ca_fingerprint,
                                    wall_time until);

/// "agent-", or "master-", and a hash of the key.
std::string node_name_for(std::string_view kind, std::string_view public_key);

} // namespace agora
