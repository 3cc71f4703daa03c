// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_records.hpp"

#include "tests/support/journal_writer.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>

namespace agora {
namespace {

using ending = journal_records::ending;

std::string record(uint64_t number, const std::string& payload) {
  return journal_head(number, payload) + payload;
}

std::string records(uint64_t count) {
  std::string bytes;
  for (uint64_t i = 1; i <= count; ++i)
    bytes += record(i, "payload " + std::to_string(i));
  return bytes;
}

struct outcome {
  uint64_t last = 0;
  ending end = ending::clean;

  bool operator==(const outcome&) const = default;
};

std::ostream& operator<<(std::ostream& to, const outcome& what) {
  return to << "last " << what.last << " ending " << static_cast<int>(what.end);
}

outcome read(std::string_view file, uint64_t first = 1) {
  journal_records all{file, first};
  outcome found;
  while (auto one = all.next())
    found.last = one->number;
  found.end = all.end();
  return found;
}

std::string flipped(std::string bytes, size_t bit) {
  bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << bit % 8));
  return bytes;
}

const std::string behind(20'000, '\0');

TEST(JournalRecords, AreReadInOrder) {
  EXPECT_EQ(read(""), outcome{});
  EXPECT_EQ(read(behind), outcome{});
  EXPECT_EQ(read(records(100)), (outcome{100, ending::clean}));
  EXPECT_EQ(read(records(100) + behind), (outcome{100, ending::clean}));
  EXPECT_EQ(read(record(1, "") + record(2, "x")), (outcome{2, ending::clean}));
  EXPECT_EQ(read(record(7, "x") + record(8, "y"), 7),
            (outcome{8, ending::clean}));
}

TEST(JournalRecords, NoFlippedBitIsTakenForATear) {
  auto whole = records(6);
  for (auto& file : {whole, whole + behind})
    for (size_t bit = 0; bit < whole.size() * 8; ++bit)
      ASSERT_EQ(read(flipped(file, bit)).end, ending::damaged) << bit;
}

TEST(JournalRecords, MissingAndRepeatedOnesAreDamage) {
  EXPECT_EQ(read(record(1, "x") + record(3, "y")),
            (outcome{1, ending::damaged}));
  EXPECT_EQ(read(record(1, "x") + record(1, "x")),
            (outcome{1, ending::damaged}));
  EXPECT_EQ(read(record(2, "x")), (outcome{0, ending::damaged}));
}

TEST(JournalRecords, ACutOffEndIsATear) {
  auto whole = records(6);
  auto last = records(5).size();
  for (auto size = last + 1; size < whole.size(); ++size)
    ASSERT_EQ(read(whole.substr(0, size)), (outcome{5, ending::torn})) << size;
}

// The file was so long before: its sectors reach the disk in any order.
TEST(JournalRecords, ATornWriteMayLackAnySectors) {
  auto before = records(60);
  std::mt19937 chance{1};
  for (int round = 0; round < 500; ++round) {
    auto write = record(61, std::string(1 + chance() % 9'000, 'x'));
    auto torn = before + write;
    auto lost_of_ten = chance() % 10 + 1;
    auto lost = false;
    for (auto at = before.size(); at < torn.size(); at = (at / 512 + 1) * 512) {
      auto end = std::min((at / 512 + 1) * 512, torn.size());
      if (chance() % 10 < lost_of_ten) {
        torn.replace(at, end - at, end - at, '\0');
        lost = true;
      }
    }
    if (!lost)
      continue;
    // If all of it is lost, nobody knows that there was anything.
    auto all = torn.find_first_not_of('\0', before.size()) == std::string::npos;
    ASSERT_EQ(read(torn + behind),
              (outcome{60, all ? ending::clean : ending::torn}))
      << "round " << round;
    // It was whole once if another write follows.
    ASSERT_EQ(read(torn + record(62, "next") + behind),
              (outcome{60, ending::damaged}))
      << "round " << round;
  }
}

TEST(JournalRecords, ATornWriteMayHoldWhatLooksLikeARecord) {
  auto before = records(60);
  auto value = std::string(2'000, 'x') + records(3) + std::string(2'000, 'y');
  auto torn = before + record(61, value);
  torn.replace((before.size() / 512 + 1) * 512, 512, 512, '\0');
  EXPECT_EQ(read(torn + behind), (outcome{60, ending::torn}));
}

} // namespace
} // namespace agora
