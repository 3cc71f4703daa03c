// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/server_flags.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/tls.hpp"

#include "agora/session/credentials.pb.h"

#include <functional>
#include <optional>

namespace agora {

/// Keeps a node's TLS context current: it reloads the site's files, or renews a
/// certificate of the built-in CA after half of its life.
class certificate_keeper {
public:
  /// Takes the new certificate and the CAs, on any thread.
  using receiver = std::function<void(result<session::IssuedCertificate>)>;
  using issuer
    = std::function<void(const session::IssueCertificate&, receiver)>;

  /// @param directory Where the key and certificates are kept; empty: nowhere.
  /// @param hosts For the certificates that it asks for.
  certificate_keeper(server_flags flags, std::filesystem::path directory,
                     std::vector<std::string> hosts);

  const std::shared_ptr<tls_context>& context() const {
    return context_;
  }

  /// Loads the site's files, or else what the directory has.
  /// @param more_ca Trusted besides.
  /// @returns whether it has a certificate that has not expired.
  result<bool> load(std::string more_ca);

  /// What to ask an issuer for.
  session::IssueCertificate request() const;

  /// Uses an issuer's answer, and stores it.
  status take(const session::IssuedCertificate& issued);

  /// The issuer is first asked at the next refresh, since the hosts may have
  /// changed; unless take was called.
  void renew_by(issuer issue) {
    issue_ = std::move(issue);
  }

  /// Has the next refresh take over these built-in CAs, and get a certificate
  /// of the first. An agent with the site's files trusts only those.
  void follow(const std::string& authorities);

  /// How far it has followed.
  session::KeyReport report() const;

  /// Whether refresh() has something to do without an answer.
  bool is_due(wall_time now) const {
    return !flags_.tls_cert.empty() || now >= renew_at_;
  }

  /// Blocks on the disk. Failures are logged.
  /// @param answer What `done` of an earlier call has got since the last one.
  /// @param done Gets the issuer's answer, if this call asks for one.
  void refresh(wall_time now,
               const std::optional<result<session::IssuedCertificate>>& answer,
               const receiver& done);

private:
  status load_site_files();

  server_flags flags_;
  std::filesystem::path directory_;
  std::vector<std::string> hosts_;
  std::shared_ptr<tls_context> context_ = std::make_shared<tls_context>();
  std::string more_ca_;
  std::string key_;
  issuer issue_;
  wall_time renew_at_;
  std::string last_problem_;
};

/// The names under which a node at these addresses is reached.
std::vector<std::string> certificate_hosts(const server_flags& flags,
                                           std::vector<std::string> hosts);

} // namespace agora
