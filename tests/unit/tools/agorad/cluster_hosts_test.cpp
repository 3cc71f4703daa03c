// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agorad/services/cluster_hosts.hpp"

#include <gmock/gmock.h>

namespace agora {

namespace {

TEST(ClusterHostsTest, NoFrameworkTakesAnotherOwnersName) {
  session::FrameworkList list;
  auto add = [&](const char* name, const char* role, const char* host) {
    auto* one = list.add_frameworks();
    one->set_subscribed_ns(list.frameworks_size());
    one->mutable_info()->set_name(name);
    one->mutable_info()->add_roles(role);
    one->mutable_info()->add_capabilities()->set_type(
      v1::FrameworkInfo::Capability::MULTI_ROLE);
    one->mutable_info()->set_hostname(host);
    return one;
  };
  add("chronos", "shop/batch", "squatter");
  add("eu.shop", "shop", "squatter");
  add("shop", "shop/eu", "squatter");
  add("Chronos", "*", "first");
  add("chronos", "*", "second");
  add("My Spark!", "slave_public", "driver");
  add("...", "*", "nameless");
  for (const auto* path : {"shop", "shop/eu"}) {
    auto& lineage = *add("any", path, "tenant")->mutable_lineage();
    lineage.set_path(path);
    lineage.mutable_declaration()->set_role(path);
    lineage.mutable_declaration()->mutable_tenancy();
  }
  auto hosts = describe_hosts({}, {}, list);
  std::vector<std::string> names;
  for (const auto& one : hosts["frameworks"].items())
    names.push_back(one["name"].text() + " " + one["host"].text());
  EXPECT_THAT(names, testing::ElementsAre("shop tenant", "eu.shop tenant",
                                          "chronos.shop squatter",
                                          "shop.eu.shop squatter",
                                          "chronos first", "my-spark driver"));
}

} // namespace

} // namespace agora
