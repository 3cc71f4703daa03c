// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/projects/compose/model/served_ports.hpp"
#include "tools/agora/commands/compose/ignore_rules.hpp"

#include <gmock/gmock.h>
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

using port_list = std::vector<uint32_t>;

/// The port of `web`, or the error.
std::string served_port(const serving_wishes& wishes,
                        const char* services = R"({"web": {"build": {}}})") {
  model source;
  source.project = json_object{{"services", *parse_json(services)}};
  source.is_bare = source.project["services"].members().size() == 1;
  auto applied = apply_serving_wishes(source, wishes);
  return applied ? to_json(source.project["services"]["web"]["x-agora"]["port"])
                     + (*applied ? " for now" : "")
                 : text_of(applied.error());
}

serving_wishes site_with(port_facts web, std::vector<std::string> ports = {}) {
  return {{"a.example"}, std::move(ports), {}, {{"web", std::move(web)}}};
}

TEST(ServedPortTest, ANewServiceTakesTheOnlyPortOfItsImage) {
  EXPECT_EQ(served_port(site_with({})), "80 for now");
  EXPECT_EQ(served_port(site_with({.exposed = port_list{3000}})), "3000");
  EXPECT_THAT(served_port(site_with({.exposed = port_list{}})),
              testing::HasSubstr("no port for its domain; give --port"));
  EXPECT_THAT(served_port(site_with({.exposed = port_list{80, 443}})),
              testing::EndsWith("(80, 443); choose one with --port NUMBER"));
}

TEST(ServedPortTest, ARunningServiceKeepsItsPortWhileItsImageAllowsThat) {
  EXPECT_EQ(served_port(site_with({8080})), "8080 for now");
  EXPECT_EQ(served_port(site_with({8080, false, port_list{80, 8080}})), "8080");
  EXPECT_EQ(served_port(site_with({8080, false, port_list{}})), "8080");
  EXPECT_EQ(served_port(site_with({8080, false, port_list{3000}})), "3000");
  EXPECT_EQ(served_port({{}, {}, {}, {{"web", {0, false, port_list{80}}}}}),
            "null");
}

TEST(ServedPortTest, ARegistrysImageKeepsItsPortOrNeedsTheFlag) {
  const port_facts running{.deployed = 8080, .is_pulled = true};
  EXPECT_EQ(served_port(site_with(running)), "8080");
  EXPECT_EQ(served_port({{}, {}, {}, {{"web", running}}}), "8080");
  const port_facts fresh{.is_pulled = true};
  EXPECT_EQ(served_port({{}, {}, {}, {{"web", fresh}}}), "null");
  EXPECT_EQ(served_port(site_with(fresh, {"81"})), "81");
  for (const auto* services :
       {R"({"web": {"build": {}}})", R"({"web": {"build": {}}, "db": {}})"})
    EXPECT_THAT(served_port(site_with(fresh), services),
                testing::ContainsRegex("give --port .*a registry's image"));
}

TEST(ServedPortTest, ADomainBeyondAsciiNeedsItsEncodedForm) {
  EXPECT_THAT(served_port({{"bücher.example"}, {}}),
              testing::HasSubstr("xn-- form"));
  EXPECT_EQ(served_port({{"xn--bcher-kva.example"}, {"81"}}), "81");
}

TEST(ServedPortTest, TheFlagHoldsUntilItIsWithdrawn) {
  const port_facts flagged{9000, true, port_list{80}};
  EXPECT_EQ(served_port(site_with(flagged)), "9000");
  EXPECT_EQ(served_port(site_with(flagged, {"web=9001"})), "9001");
  EXPECT_EQ(served_port(site_with(flagged, {"none"})), "80");
  for (const auto* bad : {"0", "65536", "80x", "", "db=80"})
    EXPECT_THAT(served_port(site_with({}, {bad})),
                testing::StartsWith("--port: "));
}

TEST(ServedPortTest, TheImagesDecideWhichBuiltServiceGetsADomain) {
  const auto* services = R"({"web": {"build": {}}, "worker": {"build": {}}})";
  EXPECT_EQ(served_port(site_with({}), services), "null for now");
  auto wishes = site_with({.exposed = port_list{3000}});
  wishes.facts["worker"].exposed = port_list{};
  EXPECT_EQ(served_port(wishes, services), "3000");
  wishes.facts["worker"].exposed = port_list{3000};
  EXPECT_THAT(served_port(wishes, services), testing::HasSubstr("several"));
  wishes.deployed_domains = {"web=a.example"};
  EXPECT_EQ(served_port(wishes, services), "3000");
}

TEST(NamedPathsTest, HasWhatAPatternMatchesAndAllBelowIt) {
  named_paths named;
  for (const auto* pattern : {"src", "*.txt", "lib/**/package.json"})
    named.add(pattern);
  for (const auto* path :
       {"src", "src/a/b", "a.txt", "lib/package.json", "lib/a/b/package.json"})
    EXPECT_TRUE(named.has(path)) << path;
  for (const auto* path : {"src2", "docs/a.txt", "lib", "lib/a/main.js"})
    EXPECT_FALSE(named.has(path)) << path;
  EXPECT_TRUE(named.may_have_below("lib/a"));
  EXPECT_FALSE(named.may_have_below("docs"));
  named.add(".");
  EXPECT_TRUE(named.has("docs/a.txt"));
}

TEST(NamedPathsTest, FollowsOnlyTheLinksOnAPatternsWay) {
  named_paths named;
  named.add("app/current/*.py");
  named.add("static");
  named.follow("app/current", "../../../v2");
  named.follow("static/logo", "../art");
  EXPECT_TRUE(named.has("v2/main.py"));
  EXPECT_FALSE(named.has("v2/notes"));
  EXPECT_FALSE(named.has("art"));
}

TEST(NamedPathsTest, ALinkIntoItselfAddsNoPatternsWithoutEnd) {
  named_paths named;
  named.add("loop");
  for (size_t known = 0; known < named.size(); named.follow("loop", "loop/a"))
    ASSERT_LT(known = named.size(), 100U);
}

} // namespace
} // namespace agora::compose
