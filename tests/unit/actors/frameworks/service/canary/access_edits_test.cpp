// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/frameworks/service/state/access_edits.hpp"

#include <gtest/gtest.h>

#include <random>

namespace agora::service {
namespace {

struct visit {
  std::string path;
  std::string address;
  bool has_password = false;
};

/// Reads the rules as the manual describes them.
bool admits(const App& app, const visit& one) {
  auto holds = [&](const std::string& network) {
    return network == one.address
           || (network == "10.0.0.0/24" && one.address.starts_with("10.0.0."));
  };
  return std::ranges::all_of(app.http().paths(), [&](const auto& entry) {
    const auto& rule = entry.second;
    return !one.path.starts_with(entry.first)
           || ((rule.allow().empty()
                || std::ranges::any_of(rule.allow(), holds))
               && (one.has_password || !rule.has_users()));
  });
}

/// Adds, replaces or removes one rule.
void edit_a_rule(App& app, std::mt19937& random) {
  std::vector<std::string> paths{"/a/b", "/a/b/c", "/a/b/d"};
  if (!app.http().has_prefix())
    paths.insert(paths.end(), {"/", "/a"});
  const auto& path = paths[random() % paths.size()];
  Http::Access rule;
  for (const auto* network : {"10.0.0.0/24", "10.0.0.1", "10.0.1.1"})
    if (random() % 3 == 0)
      rule.add_allow(network);
  if (random() % 3 == 0)
    rule.mutable_users()->set_secret("s");
  auto& rules = *app.mutable_http()->mutable_paths();
  if (rule.ByteSizeLong() == 0)
    rules.erase(path);
  else
    rules[path] = rule;
}

TEST(AccessEdits, ARollbackAdmitsNoStrangerAndNobodyWhoWasShutOut) {
  std::vector<visit> visits;
  for (const auto* path : {"/a/b", "/a/b/c", "/a/b/d"})
    for (const auto* address : {"10.0.0.1", "10.0.0.2", "10.0.1.1", "10.0.2.1"})
      for (auto has_password : {false, true})
        visits.push_back({path, address, has_password});
  for (uint32_t seed = 0; seed < 10'000; ++seed) {
    std::mt19937 random{seed};
    auto edited = [&](App app, uint32_t at_most) {
      for (auto left = random() % (at_most + 1); left > 0; --left)
        edit_a_rule(app, random);
      return app;
    };
    App old;
    old.add_port_definitions();
    if (seed % 2 == 0)
      old.mutable_http()->set_prefix("/a/b");
    old = edited(old, 4);
    auto canary = old;
    canary.mutable_http()->clear_prefix();
    canary = edited(canary, 2);
    auto next = edited(canary, 3);
    auto merged = old;
    keep_new_access_rules(canary, next, merged);
    for (const auto& one : visits)
      ASSERT_TRUE(!admits(merged, one) || admits(next, one)
                  || (admits(old, one) && !admits(canary, one)))
        << "seed " << seed << ": " << one.address << " at " << one.path;
  }
}

} // namespace
} // namespace agora::service
