// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/cluster/format/digest_chain.hpp"

#include <bit>
#include <cstring>

namespace agora {

namespace {

/// Eight bytes as a number, the lowest one first.
uint64_t word_at(const char* bytes) {
  uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof(word));
  if constexpr (std::endian::native == std::endian::big)
    word = __builtin_bswap64(word);
  return word;
}

} // namespace

uint64_t murmur_hash_64a(std::string_view bytes, uint64_t seed) {
  constexpr uint64_t factor = 0xc6a4a7935bd1e995;
  constexpr int shift = 47;
  auto hash = seed ^ (bytes.size() * factor);
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) {
    auto word = word_at(bytes.data()) * factor;
    word ^= word >> shift;
    hash = (hash ^ (word * factor)) * factor;
  }
  if (!bytes.empty()) {
    uint64_t rest = 0;
    for (size_t i = 0; i < bytes.size(); ++i)
      rest |= uint64_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
    hash = (hash ^ rest) * factor;
  }
  hash = (hash ^ (hash >> shift)) * factor;
  return hash ^ (hash >> shift);
}

void digest_chain::take(uint64_t number) {
  char bytes[8];
  for (auto& byte : bytes) {
    byte = static_cast<char>(number & 0xff);
    number >>= 8;
  }
  take(std::string_view{bytes, sizeof(bytes)});
}

void digest_chain::take(const write_operation& change) {
  take(static_cast<uint64_t>(change.what));
  take(change.key);
  take(change.value);
}

} // namespace agora
