// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/output/answer_text.hpp"

#include <gtest/gtest.h>

namespace agora {
namespace {

TEST(AnswerText, JsonKeepsTheSpellingOfItsNumbers) {
  for (const std::string number :
       {"1799215200123456789", "0.1234567890123456789", "1.10", "1e3", "-0"})
    EXPECT_EQ(answer_text(R"({"id":)" + number + "}", false),
              "{\n    \"id\": " + number + "\n}\n");
}

TEST(AnswerText, AFileGetsOtherAnswersByteForByte) {
  using namespace std::string_literals;
  for (const auto& body :
       {"a 1\nb 2\n"s, ""s, "\x1b[2J\0\xff\r"s, "7 // days"s, "[1,]"s})
    EXPECT_EQ(answer_text(body, false), body);
}

TEST(AnswerText, ATerminalGetsLinesButNoControlCodes) {
  EXPECT_EQ(answer_text("a\t1\r\n\nb\x1b[2J\rc", true),
            "a\t1\n\nb\\x1b[2J\\rc\n");
  EXPECT_EQ(answer_text("\"\u009b\"", true), "\"\\u009b\"\n");
}

} // namespace
} // namespace agora
