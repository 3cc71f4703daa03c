// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "runtime/base/result.hpp"
#include "runtime/base/wall_clock.hpp"

#include "agora/session/principal.pb.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace agora {

/// Longer tokens are refused unread.
inline constexpr size_t token_bytes_limit = 4096;

/// "agora_ID_SECRET": a token whose hash is in the log.
std::string make_stored_token(std::string_view id, std::string_view secret);

/// The id of such a token; nothing for any other text.
std::optional<std::string> id_of_stored_token(std::string_view token);

/// "agoras_CLAIMS_MAC": a token that carries its principal.
std::string sign_token(std::string_view key, const session::Principal& claims);

/// What a signed token says of itself, unchecked; nothing for any other text.
std::optional<session::Principal> claims_of_token(std::string_view token);

/// The same, if `key` has signed it.
std::optional<session::Principal> verify_token(std::string_view key,
                                               std::string_view token);

/// Tells which key has sealed a value; empty for a cluster's first key.
std::string_view sealing_mark(std::string_view sealed);

/// What only masters have: the key of secrets and signed tokens, and the
/// built-in CA. Its file has the line "secret-key HEX", and the CA in PEM.
/// After a rotation, lines "retired-key HEX" follow, newest first.
class cluster_key {
public:
  static cluster_key generate(wall_time now);

  /// @returns errc::invalid_config if `text` is no key file.
  static result<cluster_key> parse(std::string text);

  /// A new, random key to replace this one. It has no CA key but its own.
  cluster_key successor(wall_time now) const;

  /// The keys that it has replaced, newest first, without their text and CA.
  const std::vector<cluster_key>& retired() const {
    return retired_;
  }

  /// Whether one of those has this fingerprint.
  bool succeeds(std::string_view fingerprint) const;

  /// The CA's certificate.
  const std::string& ca() const {
    return ca_;
  }

  /// The contents of its file.
  const std::string& text() const {
    return text_;
  }

  /// Tells it from other keys, and reveals nothing.
  std::string fingerprint() const;

  /// The first administrator's token. Every master computes the same.
  std::string first_admin_token() const;

  /// For sign_token and verify_token.
  const std::string& token_key() const {
    return token_key_;
  }

  /// @param context What the value belongs to; needed to unseal it.
  std::string seal(std::string_view context, std::string_view value) const;

  /// Whether `sealed` is marked as this key's, rather than a retired one's.
  bool has_sealed(std::string_view sealed) const {
    return sealing_mark(sealed) == mark_;
  }

  /// Also reads what a retired key has sealed.
  std::optional<std::string> unseal(std::string_view context,
                                    std::string_view sealed) const;

private:
  cluster_key(std::string text, std::string secret);

  std::string text_;
  std::string secret_;
  std::string token_key_;
  std::string sealing_key_;
  std::string ca_;
  std::string mark_;
  std::vector<cluster_key> retired_;
};

/// The start of a key's fingerprint, for people.
std::string key_id_of(std::string_view fingerprint);

} // namespace agora
