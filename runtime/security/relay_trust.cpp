// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/relay_trust.hpp"

#include "runtime/http/system_ca_file.hpp"
#include "runtime/security/master_host.hpp"
#include "runtime/security/openssl_handles.hpp"

namespace agora {

namespace {

bool is_numeric_host(const std::string& host) {
  return host.find(':') != std::string::npos
         || host.find_first_not_of("0123456789.") == std::string::npos;
}

/// @returns X509_V_OK, or the reason.
int verify_by_store(SSL* client, X509_STORE* store) {
  const openssl_ptr<X509_STORE_CTX, X509_STORE_CTX_free> check{
    X509_STORE_CTX_new()};
  if (X509_STORE_CTX_init(check.get(), store, SSL_get0_peer_certificate(client),
                          SSL_get_peer_cert_chain(client))
        != 1
      || X509_STORE_CTX_set_default(check.get(), "ssl_server") != 1)
    return X509_V_ERR_UNSPECIFIED;
  if (X509_verify_cert(check.get()) == 1)
    return X509_V_OK;
  auto reason = X509_STORE_CTX_get_error(check.get());
  return reason != X509_V_OK ? reason : X509_V_ERR_UNSPECIFIED;
}

int verify_by_system(SSL* client) {
  const openssl_ptr<X509_STORE, X509_STORE_free> store{X509_STORE_new()};
  // Reading the whole bundle takes longer than most commands.
  X509_STORE_load_path(store.get(), "/etc/ssl/certs");
  auto verdict = verify_by_store(client, store.get());
  if (const auto* bundle = system_ca_file();
      verdict != X509_V_OK && bundle != nullptr
      && X509_STORE_load_file(store.get(), bundle) == 1)
    verdict = verify_by_store(client, store.get());
  ERR_clear_error();
  return verdict;
}

} // namespace

void ask_for_host(tls_transport& client, const std::string& host) {
  SSL_set_verify(client.handle(), SSL_VERIFY_NONE, nullptr);
  if (!is_numeric_host(host))
    SSL_set_tlsext_host_name(client.handle(), host.c_str());
}

status check_relay_certificate(tls_transport& client, const std::string& host) {
  if (auto node = client.peer();
      node && node->level() == session::Principal::MASTER)
    return {};
  auto* shown = SSL_get0_peer_certificate(client.handle());
  if (shown == nullptr)
    return fail(errc::unauthenticated, "it shows no certificate");
  // Agents and tenants' schedulers have certificates of that CA too.
  auto is_private
    = SSL_get_verify_result(client.handle()) == X509_V_OK
      && subject_part(shown, NID_commonName) == cluster_common_name;
  if (auto verdict = is_private ? X509_V_OK : verify_by_system(client.handle());
      verdict != X509_V_OK)
    return fail(errc::unauthenticated, X509_verify_cert_error_string(verdict));
  if (X509_check_host(shown, host.c_str(), 0, 0, nullptr) != 1
      && X509_check_ip_asc(shown, host.c_str(), 0) != 1)
    return fail(errc::unauthenticated, "its certificate is not for " + host);
  return {};
}

} // namespace agora
