// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"

#include <gmock/gmock.h>

#include <random>

namespace agora {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

std::string decoded(const std::string& bytes) {
  auto text = decode_text(bytes);
  return text ? *text : "error: " + text_of(text.error());
}

TEST(DecodeText, EveryWayOfSavingGivesTheSameText) {
  for (const auto& saved : {"a\n\xC3\xA4"s, "a\r\n\xC3\xA4\r\n"s,
                            "a\r\xC3\xA4\r"s, "a\r\r\n\xC3\xA4\n\x1A"s,
                            "\xEF\xBB\xBF"
                            "a\n\xEF\xBB\xBF\xC3\xA4\n"s,
                            "\xFF\xFE"
                            "a\0\r\0\n\0\xE4\0"s,
                            "\xFE\xFF\0a\0\n\0\xE4"s})
    EXPECT_EQ(decoded(saved), "a\n\xC3\xA4\n") << printable(saved);
}

TEST(DecodeText, AmbiguousBytesAreRefusedWithTheirLine) {
  EXPECT_THAT(decoded("a\nb\rc\n"), HasSubstr("line 2 has a carriage return"));
  EXPECT_THAT(decoded("a\0\n\0"s), HasSubstr("UTF-16 without a byte order"));
  EXPECT_THAT(decoded("\xFF\xFE\n\0a"s),
              HasSubstr("line 2 is not valid UTF-16"));
}

TEST(DecodeText, OtherEncodingsPassForTheirReaderToJudge) {
  EXPECT_EQ(decoded("# caf\xE9\n"), "# caf\xE9\n");
}

TEST(DecodeText, CarriageReturnInQuotesDoesNotSplitACommand) {
  EXPECT_THAT(decoded("tr -d '\r' <a\n"), HasSubstr("has a carriage return"));
}

TEST(DecodeText, SurrogatesOfUtf16MustBePairs) {
  EXPECT_EQ(decoded("\xFF\xFE\x3C\xD8\x84\xDF"), "\xF0\x9F\x8E\x84\n");
  EXPECT_THAT(decoded("\xFF\xFE\n\0\x3C\xD8"s),
              HasSubstr("line 2 is not valid UTF-16"));
}

TEST(ValidUtf8, ReplacesEachMalformedByte) {
  EXPECT_EQ(valid_utf8("a\xE2\x82"), "a\uFFFD\uFFFD");
}

TEST(Printable, EscapesWhatControlsATerminalAndKeepsText) {
  EXPECT_EQ(printable("a\x1b[2J\r\n\t\x7f"), R"(a\x1b[2J\r\n\t\x7f)");
  EXPECT_EQ(printable("\xC2\x9B \x9B \xE2\x80\xA8"), R"(\u009b \x9b \u2028)");
  EXPECT_EQ(printable("gr\xC3\xBC\xC3\x9F \\ \xF0\x9F\x8E\x84"),
            "gr\xC3\xBC\xC3\x9F \\ \xF0\x9F\x8E\x84");
  EXPECT_EQ(printable_json("{\n\"a\": \"\xC2\x9B\x7f\"}"),
            "{\n\"a\": \"\\u009b\\u007f\"}");
}

TEST(Printable, AnyBytesBecomeStableUtf8WithoutControls) {
  for (unsigned seed = 0; seed < 1000; ++seed) {
    std::mt19937 random{seed};
    std::string bytes(12, '\0');
    for (auto& byte : bytes)
      byte = static_cast<char>(random());
    auto shown = printable(bytes);
    ASSERT_TRUE(is_utf8(shown)) << "seed " << seed;
    ASSERT_EQ(printable(shown), shown) << "seed " << seed;
    for (auto byte : shown)
      ASSERT_GE(static_cast<unsigned char>(byte), 0x20) << "seed " << seed;
  }
}

} // namespace
} // namespace agora
