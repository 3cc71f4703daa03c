// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/revoked_servers.hpp"

#include "runtime/security/app_certificates.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <mutex>

namespace agora {

namespace {

struct revocation_list {
  std::mutex mutex;
  std::set<std::string> names;
};

revocation_list& process_revocations() {
  // Never destroyed: detached threads may dial while the process exits.
  static auto* list = new revocation_list;
  return *list;
}

} // namespace

void set_revoked_servers(std::set<std::string> names) {
  const std::lock_guard guard{process_revocations().mutex};
  process_revocations().names = std::move(names);
}

status check_not_revoked(const ssl_st* connection) {
  const auto* certificate = SSL_get0_peer_certificate(connection);
  if (certificate == nullptr)
    return {};
  if (subject_part(certificate, NID_organizationalUnitName) == app_unit)
    return fail(errc::unauthenticated,
                "the server has shown an app's certificate");
  auto name = subject_part(certificate, NID_commonName);
  const std::lock_guard guard{process_revocations().mutex};
  if (!process_revocations().names.contains(name))
    return {};
  return fail(errc::unauthenticated,
              "the server's certificate " + name + " was revoked");
}

} // namespace agora
