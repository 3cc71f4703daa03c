// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/dockerfile.hpp"
#include "tools/agora/commands/compose/ignore_rules.hpp"

#include <gtest/gtest.h>

namespace agora::compose {
namespace {

TEST(IgnoreRulesTest, MatchesFromTheContextsRoot) {
  const ignore_rules rules{"# x\n/build/\n*.md\n*/temp?\n./a/../b\n[cd].txt\n"};
  for (const auto* path :
       {"build", "build/x/y", "a.md", "src/temp1/z", "b", "d.txt"})
    EXPECT_TRUE(rules.excludes(path)) << path;
  for (const auto* path :
       {"", "# x", "src/build", "docs/a.md", "temp1", "a/b/temp1", "e.txt"})
    EXPECT_FALSE(rules.excludes(path)) << path;
}

TEST(IgnoreRulesTest, DoubleStarMatchesAnyDepth) {
  const ignore_rules rules{"**/node_modules\nlogs/**/old\n**.pyc\ndata/**\n"};
  for (const auto* path : {"node_modules", "a/b/node_modules/c", "logs/old",
                           "logs/a/b/old", "x.pyc", "a/x.pyc", "data/x"})
    EXPECT_TRUE(rules.excludes(path)) << path;
  for (const auto* path : {"a/node_modules2", "logs/new", "a/logs/old", "data"})
    EXPECT_FALSE(rules.excludes(path)) << path;
}

TEST(IgnoreRulesTest, TheLastMatchDecides) {
  const ignore_rules rules{"*\n!src\nsrc/*.key\n!lib/*/kept\n"};
  EXPECT_TRUE(rules.excludes(".env"));
  EXPECT_FALSE(rules.excludes("src/main.py"));
  EXPECT_TRUE(rules.excludes("src/a.key"));
  EXPECT_FALSE(rules.excludes("lib/x/kept"));
  EXPECT_TRUE(rules.may_keep_below("lib/x"));
  EXPECT_FALSE(rules.may_keep_below("lib/x/other"));
  EXPECT_FALSE(rules.may_keep_below("node_modules"));
}

TEST(ExposedPortTest, TakesTheFirstTcpPortOfTheBuiltStage) {
  const std::string file = "FROM a AS dev\nEXPOSE 9229\n"
                           "FROM --platform=x b as Web\n# EXPOSE 1\n"
                           "RUN <<END\nEXPOSE 2\nEND\n"
                           "expose 53/udp \\\n 3000/tcp 3001\nEXPOSE 4\n"
                           "FROM web\n";
  EXPECT_EQ(exposed_port(file, {}), 3000U);
  EXPECT_EQ(exposed_port(file, json_object{{"target", "dev"}}), 9229U);
  EXPECT_EQ(exposed_port(file + "FROM c\n", {}), 0U);
}

TEST(ExposedPortTest, ReplacesArgumentsAndVariables) {
  const std::string file = "ARG PORT=80\nFROM a\nARG PORT\nEXPOSE ${PORT}/tcp";
  EXPECT_EQ(exposed_port(file, {}), 80U);
  EXPECT_EQ(
    exposed_port(file, json_object{{"args", json_object{{"PORT", "81"}}}}),
    81U);
  EXPECT_EQ(exposed_port("FROM a\nENV A=1 P=\"82\"\nEXPOSE $P", {}), 82U);
  EXPECT_EQ(exposed_port("FROM a\nEXPOSE ${P:-83}", {}), 83U);
  EXPECT_EQ(exposed_port("EXPOSE 1\nFROM\nFROM a\nEXPOSE $ 70000\n\\", {}), 0U);
}

TEST(BaseImagesTest, AreThoseThatNoStageAndNoFolderProvides) {
  const std::string file
    = "ARG HOST=a:5000 TAG\nARG BASE=$HOST/base\n"
      "FROM --platform=x ${BASE}:${TAG:-1} AS Tools\n"
      "FROM scratch\nFROM tools\nCOPY --from=0 a b\n"
      "COPY --chown=1 --from=b/c a b\nCOPY --from=near a b\n"
      "RUN --mount=type=bind,from=far x --from=y\n";
  const json_value build = json_object{
    {"args", json_object{{"HOST", "h"}}},
    {"additional_contexts",
     json_object{{"near", "./1"}, {"far", "docker-image://d/e"}}}};
  const std::map<std::string, std::string> images{
    {"${BASE}:${TAG:-1}", "h/base:1"}, {"b/c", "b/c"}, {"far", "d/e"}};
  EXPECT_EQ(base_images_of(file, build), images);
}

} // namespace
} // namespace agora::compose
