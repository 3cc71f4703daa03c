// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/security/cluster_key.hpp"

#include "runtime/base/text_file.hpp"
#include "runtime/base/words.hpp"
#include "runtime/security/certificates.hpp"
#include "runtime/security/crypto.hpp"

namespace agora {

namespace {

constexpr std::string_view key_line = "secret-key ";
constexpr size_t secret_key_bytes = 32;

/// The two parts behind `prefix`; empty if the token has another form.
std::vector<std::string> token_parts(std::string_view token,
                                     std::string_view prefix) {
  auto parts = split_words(token.size() <= token_bytes_limit ? token : "", "_");
  if (parts.size() != 3 || parts[0] != prefix)
    return {};
  parts.erase(parts.begin());
  return parts;
}

} // namespace

std::string make_stored_token(std::string_view id, std::string_view secret) {
  return "agora_" + std::string{id} + "_" + encode_hex(secret);
}

std::optional<std::string> id_of_stored_token(std::string_view token) {
  auto parts = token_parts(token, "agora");
  return parts.empty() ? std::nullopt : std::optional{parts[0]};
}

std::string sign_token(std::string_view key, const session::Principal& claims) {
  auto bytes = claims.SerializeAsString();
  return "agoras_" + encode_hex(bytes) + "_"
         + encode_hex(hmac_sha256(key, bytes));
}

std::optional<session::Principal> claims_of_token(std::string_view token) {
  auto parts = token_parts(token, "agoras");
  auto bytes = parts.empty() ? std::nullopt : decode_hex(parts[0]);
  session::Principal claims;
  if (!bytes || !claims.ParseFromString(*bytes))
    return std::nullopt;
  return claims;
}

std::optional<session::Principal> verify_token(std::string_view key,
                                               std::string_view token) {
  auto parts = token_parts(token, "agoras");
  auto bytes = parts.empty() ? std::nullopt : decode_hex(parts[0]);
  if (!bytes || !is_same_secret(encode_hex(hmac_sha256(key, *bytes)), parts[1]))
    return std::nullopt;
  return claims_of_token(token);
}

cluster_key::cluster_key(std::string text, std::string secret)
  : text_(std::move(text)),
    secret_(std::move(secret)),
    token_key_(hmac_sha256(secret_, "tokens")),
    sealing_key_(hmac_sha256(secret_, "secrets 1")
                 + hmac_sha256(secret_, "secrets 2")) {
  // nop
}

cluster_key cluster_key::generate(wall_time now) {
  auto secret = secure_random(secret_key_bytes);
  return {std::string{key_line} + encode_hex(secret) + "\n"
            + make_authority(now),
          secret};
}

result<cluster_key> cluster_key::parse(std::string text) {
  std::string_view rest = text;
  auto line = trim_blanks(take_line(rest = trim_blanks(rest)));
  auto secret = line.starts_with(key_line)
                  ? decode_hex(line.substr(key_line.size()))
                  : std::nullopt;
  if (!secret || secret->size() != secret_key_bytes
      || public_key_of(rest).empty() || !read_certificate(rest))
    return fail(errc::invalid_config, "this is not a cluster key");
  return cluster_key{std::move(text), std::move(*secret)};
}

std::string cluster_key::fingerprint() const {
  return hmac_sha256(secret_, "fingerprint");
}

std::string cluster_key::first_admin_token() const {
  return make_stored_token(encode_hex(fingerprint().substr(0, 8)),
                           hmac_sha256(secret_, "first administrator"));
}

std::string cluster_key::seal(std::string_view context,
                              std::string_view value) const {
  return siv_encrypt(sealing_key_, context, value);
}

std::optional<std::string> cluster_key::unseal(std::string_view context,
                                               std::string_view sealed) const {
  return siv_decrypt(sealing_key_, context, sealed);
}

} // namespace agora
