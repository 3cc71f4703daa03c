// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "storage/store/write_batch.hpp"

#include <cstdint>
#include <string_view>

namespace agora {

/// MurmurHash64A by Austin Appleby, who has placed it in the public domain
/// (github.com/aappleby/smhasher, MurmurHash2.cpp): eight bytes a step, and the
/// same on every machine. It finds accidents, not attacks.
uint64_t murmur_hash_64a(std::string_view bytes, uint64_t seed);

/// One link of a chain over what entries have changed: takes the digest of all
/// before it in, and then whatever this entry did, each thing with its length.
class digest_chain {
public:
  explicit digest_chain(uint64_t before) : value_(before) {
    // nop
  }

  void take(std::string_view bytes) {
    value_ = murmur_hash_64a(bytes, value_);
  }

  void take(uint64_t number);

  void take(const write_operation& change);

  uint64_t value() const {
    return value_;
  }

private:
  uint64_t value_;
};

} // namespace agora
