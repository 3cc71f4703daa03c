// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/store/batch_codec.hpp"

#include "storage/journal/little_endian.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>

namespace agora {

namespace {

constexpr size_t head_bytes = 1 + 2 * sizeof(uint32_t);

} // namespace

std::optional<write_batch> decode_batch(std::string_view bytes) {
  using kind = write_operation::kind;
  write_batch batch;
  while (!bytes.empty()) {
    if (bytes.size() < head_bytes)
      return std::nullopt;
    auto what = static_cast<uint8_t>(bytes.front());
    size_t key_size = read_little_endian<uint32_t>(bytes, 1);
    size_t value_size
      = read_little_endian<uint32_t>(bytes, 1 + sizeof(uint32_t));
    bytes.remove_prefix(head_bytes);
    if (bytes.size() < key_size + value_size)
      return std::nullopt;
    std::string key{bytes.substr(0, key_size)};
    std::string value{bytes.substr(key_size, value_size)};
    bytes.remove_prefix(key_size + value_size);
    if (what == static_cast<uint8_t>(kind::put))
      batch.put(std::move(key), std::move(value));
    else if (what == static_cast<uint8_t>(kind::erase) && value.empty())
      batch.erase(std::move(key));
    else if (what == static_cast<uint8_t>(kind::erase_range))
      batch.erase_range(std::move(key), std::move(value));
    else
      return std::nullopt;
  }
  return batch;
}

void encode_batch(const write_batch& batch, std::string& to) {
  to.reserve(to.size() + batch.bytes());
  for (const auto& change : batch.operations()) {
    to += static_cast<char>(change.what);
    for (auto size : {change.key.size(), change.value.size()})
      for (size_t byte = 0; byte < sizeof(uint32_t); ++byte)
        to += static_cast<char>(size >> (8 * byte));
    to += change.key;
    to += change.value;
  }
}

} // namespace agora
