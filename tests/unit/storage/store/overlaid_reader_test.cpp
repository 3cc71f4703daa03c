// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/store/batch_codec.hpp"
#include "storage/store/memory_store.hpp"
#include "storage/store/overlaid_reader.hpp"
#include "tests/support/journal_writer.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>
#include <vector>

namespace agora {
namespace {

std::string random_key(std::mt19937& chance) {
  std::string key{static_cast<char>('a' + chance() % 3)};
  for (auto left = chance() % 3; left > 0; --left)
    key.push_back(static_cast<char>('a' + chance() % 3));
  return key;
}

write_batch random_batch(std::mt19937& chance) {
  write_batch batch;
  for (auto left = 1 + chance() % 5; left > 0; --left)
    switch (chance() % 4) {
      case 0:
        batch.erase(random_key(chance));
        break;
      case 1:
        batch.erase_range(random_key(chance), random_key(chance));
        break;
      default:
        batch.put(random_key(chance), std::to_string(chance()));
    }
  return batch;
}

std::vector<std::pair<std::string, std::string>>
all_of(const store_reader& from, std::string_view prefix,
       std::string_view begin, size_t most) {
  std::vector<std::pair<std::string, std::string>> found;
  EXPECT_FALSE(from.scan(prefix, begin, [&](auto key, auto value) {
    found.emplace_back(key, value);
    return found.size() < most ? visit::more : visit::stop;
  }));
  return found;
}

// The same changes, written to one store, and to another one only in part.
TEST(OverlaidReader, ReadsAsIfAllHadBeenWritten) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    std::mt19937 chance{seed};
    memory_store whole;
    memory_store part;
    overlaid_reader reader{part};
    for (int i = 0; i < 12; ++i) {
      auto batch = random_batch(chance);
      ASSERT_FALSE(whole.write_now(batch));
      if (i < 6) {
        ASSERT_FALSE(part.write_now(batch));
        continue;
      }
      std::string bytes;
      encode_batch(batch, bytes);
      auto decoded = decode_batch(bytes);
      ASSERT_TRUE(decoded);
      reader.add(std::move(*decoded));
    }
    for (int i = 0; i < 20; ++i) {
      auto key = random_key(chance);
      ASSERT_EQ(*reader.get(key), *whole.get(key)) << "seed " << seed;
      auto prefix = i % 2 == 0 ? std::string{} : random_key(chance);
      auto most = 1 + chance() % 20;
      ASSERT_EQ(all_of(reader, prefix, key, most),
                all_of(whole, prefix, key, most))
        << "seed " << seed;
    }
  }
}

TEST(BatchCodec, RefusesWhatIsNoBatch) {
  write_batch batch;
  batch.put("key", "value");
  std::string bytes;
  encode_batch(batch, bytes);
  for (size_t size = 1; size < bytes.size(); ++size)
    EXPECT_FALSE(decode_batch(std::string_view{bytes}.substr(0, size)));
  // What is erased has no value.
  bytes[0] = static_cast<char>(write_operation::kind::erase);
  EXPECT_FALSE(decode_batch(bytes));
  bytes[0] = 7;
  EXPECT_FALSE(decode_batch(bytes));
}

} // namespace
} // namespace agora
