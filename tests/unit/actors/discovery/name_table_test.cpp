// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/discovery/dns/name_table.hpp"
#include "tests/unit/actors/discovery/sample_services.hpp"

namespace agora::discovery {
namespace {

class NameTableTest : public testing::Test {
protected:
  void put(const std::string& framework, const std::string& id,
           const std::string& address, bool is_foreign = false) {
    auto service = sample(id);
    service.set_framework(framework);
    service.mutable_instances(0)->set_address(address);
    if (is_foreign)
      service.mutable_definition()->set_owner("other");
    auto made = std::make_shared<pool>();
    made->members.push_back(std::make_shared<catalog::Service>(service));
    table.put(framework + ":" + id, made);
  }

  std::string addresses_of(const std::string& name) {
    std::string text;
    for (const auto& record : table.find(name, random_).records)
      text += record.address;
    return text;
  }

  name_table table;

private:
  std::mt19937_64 random_{std::random_device{}()};
};

TEST_F(NameTableTest, NoTenantTakesOrJoinsTheNameOfAnother) {
  put("ranking", "/search/web", "10.0.0.1");
  put("search.ranking", "/web", "10.0.0.2");
  put("root", "/tasks/search/ranking/web", "10.0.0.3", true);
  EXPECT_EQ(addresses_of("web.search.ranking"), "10.0.0.2");
  table.put("search.ranking:/web", nullptr);
  EXPECT_EQ(addresses_of("web.search.ranking"), "10.0.0.1");
  table.put("ranking:/search/web", nullptr);
  EXPECT_EQ(addresses_of("web.search.ranking"), "10.0.0.3");
}

TEST_F(NameTableTest, AnAppsOwnNameWinsOverADashedOne) {
  put("f", "/shop/web", "10.0.0.1");
  put("f", "/web-shop", "10.0.0.2");
  EXPECT_EQ(addresses_of("web-shop.f"), "10.0.0.2");
  EXPECT_EQ(addresses_of("web.shop.f"), "10.0.0.1");
}

} // namespace
} // namespace agora::discovery
