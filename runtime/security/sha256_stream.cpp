// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/sha256_stream.hpp"

#include "runtime/base/check.hpp"
#include "runtime/security/crypto.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <openssl/evp.h>
#include <openssl/sha.h>

namespace agora {

sha256_stream::sha256_stream() : state_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  AGORA_CHECK(EVP_DigestInit_ex(state_.get(), EVP_sha256(), nullptr) == 1);
}

void sha256_stream::add(std::string_view bytes) {
  AGORA_CHECK(EVP_DigestUpdate(state_.get(), bytes.data(), bytes.size()) == 1);
}

std::string sha256_stream::finish() {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  AGORA_CHECK(EVP_DigestFinal_ex(state_.get(), buffer_of(digest), nullptr)
              == 1);
  return encode_hex(digest);
}

} // namespace agora
