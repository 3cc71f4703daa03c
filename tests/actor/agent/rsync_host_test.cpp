// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/volume_files.hpp"
#include "actors/agent/transfer/rsync_host.hpp"
#include "actors/agent/transfer/volume_switch.hpp"
#include "tests/support/deterministic_actors.hpp"
#include "tests/support/scratch_directory.hpp"

namespace agora {

namespace {

using namespace std::chrono_literals;

class RsyncHostTest : public test::deterministic_actors {
protected:
  void SetUp() override {
    host->start([this] {
      ++wakes;
    });
  }

  void TearDown() override {
    host.reset();
    deterministic_actors::TearDown();
  }

  std::filesystem::path make_directory(const std::string& name) {
    auto path = volume_root(work.path()) / name;
    std::filesystem::create_directories(path);
    return path;
  }

  volume::TransferOrder open(const std::string& transfer) {
    volume::TransferOrders orders;
    orders.add_orders()->mutable_transfer()->set_id(transfer);
    host->follow(orders);
    return orders.orders(0);
  }

  volume::TransferReport report() {
    volume::TransferReport made;
    host->add_uses(made);
    return made;
  }

  scratch_directory work;
  std::shared_ptr<transfer_host> host
    = make_rsync_host(system(), nullptr, work.path(), 1);
  int wakes = 0;
};

TEST_F(RsyncHostTest, WakesAnAgentWithoutVolumesOnlyForTheFirstCensus) {
  hang_lane("volume surveys");
  advance(1min);
  EXPECT_FALSE(report().has_census());
  release_lane("volume surveys");
  advance(1min);
  EXPECT_TRUE(report().has_census());
  EXPECT_EQ(wakes, 1);
}

TEST_F(RsyncHostTest, DeletesStagedDataOnlyOnceTheOrdersLackIt) {
  auto staging = make_directory(staging_prefix + std::string{"move"});
  advance(1min);
  ASSERT_EQ(report().transfers_size(), 1);
  open("move");
  advance(1min);
  EXPECT_TRUE(exists(staging));
  host->follow({});
  advance(1s);
  EXPECT_FALSE(exists(staging));
}

TEST_F(RsyncHostTest, SurveysWhileATransferHangs) {
  hang_lane("transfers");
  auto job = std::make_shared<transfer_job>();
  job->order = open("move");
  host->run(job);
  make_directory("role/data");
  advance(1s);
  EXPECT_EQ(report().census().entries_size(), 1);
  EXPECT_EQ(report().uses_size(), 1);
  EXPECT_FALSE(job->has_ended);
  release_lane("transfers");
  settle();
  EXPECT_TRUE(job->has_ended);
}

} // namespace

} // namespace agora
