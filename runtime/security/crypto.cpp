// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/crypto.hpp"

#include "runtime/base/check.hpp"
#include "runtime/security/openssl_handles.hpp"

#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace agora {

namespace {

constexpr int siv_tag_bytes = 16;

/// Transforms `in`. `tag` is written when encrypting, and checked otherwise.
std::optional<std::string> run_siv(bool encrypts, std::string_view key,
                                   std::string_view context,
                                   std::string_view in, std::string& tag) {
  static const auto* cipher = EVP_CIPHER_fetch(nullptr, "AES-256-SIV", nullptr);
  AGORA_CHECK(cipher != nullptr
              && std::ssize(key) == EVP_CIPHER_get_key_length(cipher));
  const openssl_ptr<EVP_CIPHER_CTX, EVP_CIPHER_CTX_free> owner{
    EVP_CIPHER_CTX_new()};
  auto* state = owner.get();
  std::string out(in.size(), '\0');
  int size = 0;
  auto is_done
    = EVP_CipherInit_ex2(state, cipher, bytes_of(key), nullptr,
                         encrypts ? 1 : 0, nullptr)
        == 1
      && (encrypts
          || EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_SET_TAG, siv_tag_bytes,
                                 tag.data())
               == 1)
      && EVP_CipherUpdate(state, nullptr, &size, bytes_of(context),
                          static_cast<int>(context.size()))
           == 1
      && EVP_CipherUpdate(state, buffer_of(out), &size, bytes_of(in),
                          static_cast<int>(in.size()))
           == 1
      && EVP_CipherFinal_ex(state, buffer_of(out) + out.size(), &size) == 1
      && (!encrypts
          || EVP_CIPHER_CTX_ctrl(state, EVP_CTRL_AEAD_GET_TAG, siv_tag_bytes,
                                 tag.data())
               == 1);
  ERR_clear_error();
  return is_done ? std::optional{std::move(out)} : std::nullopt;
}

} // namespace

std::string secure_random(size_t bytes) {
  std::string made(bytes, '\0');
  AGORA_CHECK(RAND_bytes(buffer_of(made), static_cast<int>(bytes)) == 1);
  return made;
}

std::string sha256_of(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  AGORA_CHECK(SHA256(bytes_of(bytes), bytes.size(), buffer_of(digest))
              != nullptr);
  return digest;
}

std::string hmac_sha256(std::string_view key, std::string_view bytes) {
  std::string mac(SHA256_DIGEST_LENGTH, '\0');
  AGORA_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                   bytes_of(bytes), bytes.size(), buffer_of(mac), nullptr)
              != nullptr);
  return mac;
}

bool is_same_secret(std::string_view left, std::string_view right) {
  return left.size() == right.size()
         && CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

std::string siv_encrypt(std::string_view key, std::string_view context,
                        std::string_view plain) {
  std::string tag(siv_tag_bytes, '\0');
  // OpenSSL 3.0 cannot encrypt an empty text, so each begins with one byte.
  auto sealed = run_siv(true, key, context, "1" + std::string{plain}, tag);
  AGORA_CHECK(sealed.has_value());
  return tag + sealed.value_or("");
}

std::optional<std::string> siv_decrypt(std::string_view key,
                                       std::string_view context,
                                       std::string_view sealed) {
  if (sealed.size() <= siv_tag_bytes)
    return std::nullopt;
  std::string tag{sealed.substr(0, siv_tag_bytes)};
  auto plain = run_siv(false, key, context, sealed.substr(siv_tag_bytes), tag);
  return plain ? std::optional{plain->substr(1)} : std::nullopt;
}

std::string encode_hex(std::string_view bytes) {
  const auto* first = bytes_of(bytes);
  return fmt::format("{:02x}", fmt::join(first, first + bytes.size(), ""));
}

std::optional<std::string> decode_hex(std::string_view text) {
  if (text.size() % 2 != 0
      || text.find_first_not_of("0123456789abcdef") != std::string_view::npos)
    return std::nullopt;
  std::string bytes;
  for (size_t i = 0; i < text.size(); i += 2)
    bytes += static_cast<char>(OPENSSL_hexchar2int(text[i]) * 16
                               + OPENSSL_hexchar2int(text[i + 1]));
  return bytes;
}

} // namespace agora
