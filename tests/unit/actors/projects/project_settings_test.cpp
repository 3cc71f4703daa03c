// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/translation/secret_planner.hpp"
#include "actors/projects/compose/translation/secret_variables.hpp"
#include "actors/projects/compose/translation/settings_planner.hpp"
#include "runtime/contract/secret_references.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>

#include <fstream>

namespace agora::compose {

namespace {

using texts_of_settings = std::vector<std::string>;

TEST(SecretSource, ATemplateNamesOnlySecretsBelowItsPrefix) {
  EXPECT_EQ(references_in("/shop/key@1.a.b"),
            texts_of_settings{"shop/key@1.a.b"});
  EXPECT_EQ(references_in("shop/=$${a}${b}/=${other/c}$${"),
            (texts_of_settings{"shop/b", "shop/other/c"}));
  EXPECT_EQ(references_in("shop/=$ ${"), texts_of_settings{"shop/"});
}

TEST(SecretPlanner, RemovesOnlyVersionsThatNoReleaseCanName) {
  const secret_facts facts{.stored = {{"shop/key"},
                                      {"shop/key@1.here.a"},
                                      {"shop/key@2.here.b"},
                                      {"shop/key@3.here.c"},
                                      {"shop/key@4.there.d"}},
                           .references
                           = {"shop/key@3.here.c", "shop/key@1.here.a"},
                           .latest_release = 3};
  auto plan = plan_secrets({{"shop/key", "new", "key", ""}}, facts,
                           {.folder = "here", .random = "e"});
  EXPECT_EQ(plan.references.at("shop/key"), "shop/key@4.here.e");
  EXPECT_EQ(plan.removals, texts_of_settings{"shop/key@2.here.b"});
}

TEST(SecretPlanner, KeepsTheDefinitionsOfASecretWithoutVersions) {
  const secret_facts facts{.stored = {{"shop/key", true}}};
  auto plan = plan_secrets({{"shop/key", "same", "key", ""}}, facts, {});
  EXPECT_EQ(plan.references.at("shop/key"), "shop/key");
  EXPECT_TRUE(plan.changes.empty());
}

TEST(SecretPlanner, MakesTheServingValueTheLatestAgainWithoutARestart) {
  const secret_facts facts{
    .stored = {{"shop/key@1.here.a", true}, {"shop/key@2.here.b"}},
    .references = {"shop/key@1.here.a", "shop/key@2.here.b"},
    .latest_release = 3};
  auto plan = plan_secrets({{"shop/key", "good", "key", ""}}, facts, {});
  EXPECT_EQ(plan.references.at("shop/key"), "shop/key@1.here.a");
  EXPECT_EQ(plan.changes.size(), 1U);
}

TEST(SettingsDifference, ShipsNoLocalFile) {
  auto job_with = [](const std::string& content) {
    return site_object{
      "job", "/shop/a",
      *parse_json(R"({"files":[{"content":"local"},{"content":")" + content
                  + R"("}]})")};
  };
  json_value deployed = json_object{};
  EXPECT_TRUE(apply_difference(job_with("1"), job_with("2"), deployed));
  EXPECT_EQ(to_json(deployed), "{}");
}

class KeptSourceTest : public testing::Test {
protected:
  /// Reads the files, and deletes them.
  json_value keep(const variables& files, const variables& stored) {
    for (const auto& [name, text] : files)
      std::ofstream{scratch.file(name)} << text;
    model_options options{.project_name = "shop",
                          .working_directory = scratch.file("."),
                          .environment = {{"TOKEN", "of-the-shell"}}};
    options.stored = [&](const std::string&) {
      return stored;
    };
    auto source = read_model(options);
    if (!source)
      throw std::runtime_error{text_of(source.error())};
    for (const auto& entry : files)
      std::filesystem::remove(scratch.file(entry.first));
    return source_to_keep(*source);
  }

  scratch_directory scratch;
};

TEST_F(KeptSourceTest, HasNoValueThatOnlyASecretUses) {
  auto kept = keep({{"compose.yaml", "services: {web: {image: 'i:$TAG', "
                                     "secrets: [k]}}\n"
                                     "secrets: {k: {environment: KEY}}"},
                    {".env", "KEY=sesame\nURL=$KEY\nTAG='$1'"}},
                   {});
  for (const auto* value : {"sesame", "of-the-shell"})
    EXPECT_EQ(to_json(kept).find(value), std::string::npos);
  auto source = read_kept_source(kept, {}, {});
  ASSERT_TRUE(source);
  EXPECT_EQ(source->project["services"]["web"]["image"].text(), "i:$1");
}

TEST_F(KeptSourceTest, HasNoLocalValueOfAStoredSecret) {
  for (const std::string keys : {"env_file: .env", "environment: [PW, A]"}) {
    auto kept
      = keep({{"compose.yaml", "services: {web: {image: i, " + keys + "}}"},
              {".env", "#PW=sesame\nPW='sesame\nsesame' # sesame\nA=kept"}},
             {{"PW", secret_placeholder("PW")}});
    EXPECT_EQ(to_json(kept["texts"]).find("sesame"), std::string::npos) << keys;
    EXPECT_NE(to_json(kept["texts"]).find("kept"), std::string::npos) << keys;
  }
}

TEST_F(KeptSourceTest, ADockerfileAloneGetsOnlyTheStoredVariables) {
  auto kept
    = keep({{"Dockerfile", "FROM i"}, {".env", "DEBUG=1"}}, {{"A", "1"}});
  auto source = read_kept_source(kept, {{"A", "2"}}, {"A"});
  ASSERT_TRUE(source);
  EXPECT_EQ(to_json(source->project["services"]["web"]["environment"]),
            R"({"A":"2"})");
}

TEST_F(KeptSourceTest, AChangedBuildNeedsTheFiles) {
  auto kept = keep({{"compose.yaml", "services: {web: {build: {args: [A]}}}"}},
                   {{"A", "1"}});
  auto before = read_kept_source(kept, stored_in_source(kept), {});
  auto after = read_kept_source(kept, {{"A", "2"}}, {"A"});
  ASSERT_TRUE(before && after);
  EXPECT_FALSE(check_needs_no_files(*before, *before));
  EXPECT_EQ(code_of(check_needs_no_files(*before, *after)), errc::conflict);
}

} // namespace

} // namespace agora::compose
