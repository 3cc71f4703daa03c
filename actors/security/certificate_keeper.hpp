// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actors/security/server_flags.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/tls.hpp"

#include "agora/session/credentials.pb.h"

#include <condition_variable>
#include <functional>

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

  /// Due every second, from one thread. Failures are logged.
  void refresh(wall_time now);

private:
  /// What an issuer has answered, until the next refresh.
  struct inbox {
    std::mutex mutex;
    std::condition_variable filled;
    std::optional<result<session::IssuedCertificate>> answer;
  };

  status load_site_files();
  status renew(wall_time now);

  server_flags flags_;
  std::filesystem::path directory_;
  std::vector<std::string> hosts_;
  std::shared_ptr<tls_context> context_ = std::make_shared<tls_context>();
  std::string more_ca_;
  std::string key_;
  issuer issue_;
  std::shared_ptr<inbox> inbox_ = std::make_shared<inbox>();
  wall_time renew_at_;
  std::string last_problem_;
};

/// The names under which a node at these addresses is reached.
std::vector<std::string> certificate_hosts(const server_flags& flags,
                                           std::vector<std::string> hosts);

} // namespace agora
