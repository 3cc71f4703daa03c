// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace agora {

// OpenSSL's primitives, on strings of bytes.

std::string secure_random(size_t bytes);

std::string sha256_of(std::string_view bytes);

std::string hmac_sha256(std::string_view key, std::string_view bytes);

/// Its time does not depend on where the two differ.
bool is_same_secret(std::string_view left, std::string_view right);

/// AES-256-SIV (RFC 5297). It is deterministic, so that equal descriptions of
/// an executor stay equal when their secrets are encrypted.
/// @param key 64 bytes.
/// @param context Authenticated, and needed to decrypt.
std::string siv_encrypt(std::string_view key, std::string_view context,
                        std::string_view plain);

/// Nothing if the key, the context or the bytes are wrong.
std::optional<std::string> siv_decrypt(std::string_view key,
                                       std::string_view context,
                                       std::string_view sealed);

std::string encode_hex(std::string_view bytes);
std::optional<std::string> decode_hex(std::string_view text);

} // namespace agora
