// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/network/address_leases.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gmock/gmock.h>

#include <map>
#include <random>

namespace agora::network {

namespace {

class AddressLeasesTest : public ::testing::Test {
public:
  AddressLeasesTest() {
    restart();
  }

  void restart() {
    leases.emplace([this](const std::function<bool(ipv4)>& is_stale) {
      ++walks;
      if (!failure)
        std::erase_if(with_flows, is_stale);
      return failure;
    });
  }

  result<ipv4> take(const std::string& owner, std::optional<ipv4> wanted = {}) {
    return leases->take(files.path(), own, owner, wanted);
  }

  subnet own{0x0ad80000, 29};
  scratch_directory files;
  std::optional<address_leases> leases;
  /// The kernel's table.
  std::set<ipv4> with_flows;
  int walks = 0;
  status failure;
};

TEST_F(AddressLeasesTest, NoTaskInheritsFlowsOrLosesItsOwn) {
  std::mt19937 random{1};
  std::map<std::string, ipv4> held;
  for (auto step = 0; step < 500 && !HasFailure(); ++step) {
    SCOPED_TRACE("step " + std::to_string(step));
    auto owner = std::to_string(random() % 7);
    if (auto choice = random() % 10; choice == 0) {
      restart();
    } else if (choice == 1) {
      leases->clear_flows();
    } else if (auto old = held.extract(owner)) {
      leases->give_back(files.path(), owner,
                        choice < 6 ? std::optional{old.mapped()}
                                   : std::nullopt);
    } else if (auto address = take(owner)) {
      EXPECT_GT(*address, gateway_of(own.first));
      EXPECT_LT(*address, own.first + 7);
      EXPECT_TRUE(with_flows.insert(*address).second);
      held[owner] = *address;
    } else {
      EXPECT_EQ(held.size(), 5U);
    }
    for (const auto& [name, address] : held)
      EXPECT_TRUE(with_flows.contains(address));
  }
}

TEST_F(AddressLeasesTest, AddressIsNotLeasedWhileItsFlowsCannotBeCleared) {
  auto address = *take("old");
  with_flows.insert(address);
  leases->give_back(files.path(), "old");
  failure = fail(errc::io_failed, "no buffer space");
  leases->clear_flows();
  EXPECT_FALSE(take("new", address));
  restart();
  for (auto attempt = 0; attempt < 2; ++attempt)
    EXPECT_FALSE(take("new", address));
  failure = {};
  EXPECT_TRUE(take("new", address));
  EXPECT_THAT(with_flows, ::testing::IsEmpty());
}

TEST_F(AddressLeasesTest, ManyTasksShareOneWalk) {
  own.prefix = 24;
  for (auto task = 0; task < 30; ++task)
    with_flows.insert(*take(std::to_string(task)));
  walks = 0;
  for (auto task = 0; task < 30; ++task)
    leases->give_back(files.path(), std::to_string(task));
  leases->clear_flows();
  leases->clear_flows();
  EXPECT_EQ(walks, 1);
  EXPECT_THAT(with_flows, ::testing::IsEmpty());
}

TEST_F(AddressLeasesTest, AddressIsReusedLateEvenAfterARestart) {
  auto first = *take("old");
  leases->give_back(files.path(), "old");
  restart();
  EXPECT_EQ(*take("new"), first + 1);
}

TEST_F(AddressLeasesTest, RepeatedReleaseSparesTheNextOwner) {
  auto address = *take("old", own.first + 4);
  EXPECT_EQ(address, own.first + 4);
  leases->give_back(files.path(), "old", address);
  ASSERT_TRUE(take("new", address));
  leases->give_back(files.path(), "old", address);
  for (auto refused : {address, own.first, own.first + 1, own.first + 7})
    EXPECT_FALSE(take("third", refused));
}

} // namespace

} // namespace agora::network
