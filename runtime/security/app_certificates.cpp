// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/app_certificates.hpp"

#include "runtime/base/check.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <google/protobuf/stubs/strutil.h>

#include <algorithm>

namespace agora {

namespace {

std::string encode_base64url(std::string_view bytes) {
  std::string text;
  google::protobuf::WebSafeBase64Escape({bytes.data(), bytes.size()}, &text);
  return text;
}

} // namespace

acme_account make_acme_account() {
  auto key = read_private_key(make_private_key());
  // An uncompressed point is one byte, then x and y.
  constexpr size_t width = 32;
  std::string point(1 + (2 * width), '\0');
  size_t size = 0;
  EVP_PKEY_get_octet_string_param(key.get(), "encoded-pub-key",
                                  buffer_of(point), point.size(), &size);
  const bio_ptr out{BIO_new(BIO_s_mem())};
  PEM_write_bio_PrivateKey_traditional(out.get(), key.get(), nullptr, nullptr,
                                       0, nullptr, nullptr);
  char* pem = nullptr;
  auto pem_size = BIO_get_mem_data(out.get(), &pem);
  AGORA_CHECK(size == point.size() && pem_size > 0);
  auto jwk = R"({"crv":"P-256","kty":"EC","x":")"
             + encode_base64url(point.substr(1, width)) + R"(","y":")"
             + encode_base64url(point.substr(1 + width)) + R"("})";
  return {{pem, static_cast<size_t>(pem_size)},
          encode_base64url(sha256_of(jwk))};
}

result<certificate_terms> read_key_pair(std::string_view pem) {
  auto key = read_private_key(pem);
  auto chain = read_certificates(pem);
  auto is_pair = key && !chain.empty()
                 && X509_check_private_key(chain[0].get(), key.get()) == 1;
  ERR_clear_error();
  if (!is_pair)
    return fail(errc::invalid_argument, "it is not a certificate with its key");
  return read_certificate(pem);
}

} // namespace agora
