// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/translation_codec.hpp"

#include <gtest/gtest.h>

namespace agora::compose {

namespace {

Translation translation_with(const char* kind, const char* id,
                             const char* fields = "{}") {
  Translation sent;
  auto& object = *sent.add_objects();
  object.set_kind(kind);
  object.set_id(id);
  object.set_fields(fields);
  return sent;
}

errc refusal_of_translation(const Translation& sent) {
  auto site = decode_translation(sent, "/shop", "");
  return site ? errc::none : code_of(site.error());
}

TEST(TranslationCodecTest, GivesObjectsTheRequestsTenant) {
  for (const auto* kind : {"app", "job", "rule", "volume"}) {
    auto site = decode_translation(
      translation_with(kind, "/shop/web", R"({"a": 1})"), "/shop", "search");
    ASSERT_TRUE(static_cast<bool>(site)) << kind;
    EXPECT_EQ(site->objects.at(0).tenant, "search");
    EXPECT_EQ(site->objects.at(0).fields["a"].number(), 1);
  }
}

TEST(TranslationCodecTest, RefusesWhatNoComposeFileDefines) {
  for (const auto* kind : {"role", "policy", "tenant", "framework", "pod", ""})
    EXPECT_EQ(refusal_of_translation(translation_with(kind, "/shop/web")),
              errc::malformed_message)
      << kind;
}

TEST(TranslationCodecTest, OnlyAVolumeMayLieOutsideOfTheProject) {
  for (const auto* kind : {"app", "job", "rule"})
    for (const auto* id : {"/bank/web", "/shopping/web", "/shop", "shop/web"})
      EXPECT_EQ(refusal_of_translation(translation_with(kind, id)),
                errc::malformed_message)
        << kind << " " << id;
  EXPECT_EQ(refusal_of_translation(translation_with("volume", "/shared")),
            errc::none);
  EXPECT_EQ(refusal_of_translation(translation_with("volume", "shared")),
            errc::malformed_message);
}

TEST(TranslationCodecTest, RefusesFieldsThatAreNoMap) {
  // Null would stand for a deletion.
  for (const auto* fields : {"null", "[]", "1", "{", ""})
    EXPECT_EQ(
      refusal_of_translation(translation_with("app", "/shop/web", fields)),
      errc::malformed_message)
      << fields;
}

TEST(TranslationCodecTest, EachBuildNeedsItsService) {
  for (const std::string kind : {"app", "job", "volume"}) {
    auto sent = translation_with(kind.c_str(), "/shop/web");
    sent.add_builds()->set_name("shop/web");
    EXPECT_EQ(refusal_of_translation(sent),
              kind == "volume" ? errc::malformed_message : errc::none);
    sent.add_builds()->set_name("shop/other");
    EXPECT_EQ(refusal_of_translation(sent), errc::malformed_message);
  }
}

TEST(TranslationCodecTest, LimitsObjectsBuildsAndIds) {
  auto sent = translation_with("app", "/shop/web");
  for (int i = 0; i < 500; ++i)
    sent.add_builds()->set_name("shop/web");
  EXPECT_EQ(refusal_of_translation(sent), errc::none);
  sent.add_builds()->set_name("shop/web");
  EXPECT_EQ(refusal_of_translation(sent), errc::too_large);
  sent.clear_builds();
  for (int i = 0; i < 5'000; ++i)
    *sent.add_objects() = sent.objects(0);
  EXPECT_EQ(refusal_of_translation(sent), errc::too_large);
  auto id = "/shop/" + std::string(1'000, 'a');
  EXPECT_EQ(refusal_of_translation(translation_with("app", id.c_str())),
            errc::too_large);
}

} // namespace

} // namespace agora::compose
