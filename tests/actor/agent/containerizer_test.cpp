// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/containerizer_actor.hpp"
#include "actors/agent/containerizer/process/process_spec.hpp"
#include "actors/agent/sandbox/sandbox_keeper_actor.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "tests/support/deterministic_actors.hpp"
#include "tests/support/fake_launcher.hpp"
#include "tests/support/scratch_directory.hpp"

#include <caf/all.hpp>
#include <sys/resource.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <utility>

namespace agora {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

/// Real files on a disk that is as full as the test says.
class files_on_a_full_disk final : public sandbox_files {
public:
  double used = 0;
  double freed_by_each = 0;

  result<sandbox_prepared> prepare(const sandbox_prepare& what) override {
    return real_->prepare(what);
  }

  result<session::FileChunk> read(const sandbox_read& what) override {
    return real_->read(what);
  }

  status write(const sandbox_write& what) override {
    return real_->write(what);
  }

  result<sandbox_inventory> list(const fs::path& root) override {
    auto found = real_->list(root);
    if (found)
      found->disk_used = used;
    return found;
  }

  double disk_used(const fs::path&) override {
    return used;
  }

  status mark_idle(const fs::path& sandbox, wall_time since) override {
    return real_->mark_idle(sandbox, since);
  }

  status remove(const fs::path& sandbox) override {
    used -= freed_by_each;
    return real_->remove(sandbox);
  }

private:
  std::unique_ptr<sandbox_files> real_ = make_posix_sandbox_files();
};

/// The containerizer with real sandboxes and without processes.
class ContainerizerTest : public test::deterministic_actors {
protected:
  void SetUp() override {
    containerizer_options with;
    with.work_dir = work_.path();
    with.gc.age = 900s;
    with.gc.disk_headroom = 0.1;
    with.gc.interval = 60s;
    with.own_user = "root";
    with.clock = [this] {
      return wall_now() + clock_ahead_;
    };
    launcher_factory make =
      [this](launcher::listener listener) -> result<std::unique_ptr<launcher>> {
      auto made = std::make_unique<test::fake_launcher>(std::move(listener));
      launcher_ = made.get();
      return std::unique_ptr<launcher>{std::move(made)};
    };
    auto keeper = spawn(sandbox_keeper, std::shared_ptr<sandbox_files>{files_});
    containers_ = spawn(containerizer, with, make,
                        sandbox_keepers{keeper, keeper, keeper});
    owner_ = spawn([heard = heard_] {
      return container_owner_actor::behavior_type{
        [heard](const container_events& news) {
          heard->insert(heard->end(), news.events.begin(), news.events.end());
        }};
    });
    settle();
  }

  container_start command(const std::string& id) {
    container_start what;
    what.container = container_id{id};
    what.sandbox
      = sandbox_root(work_.path()) / "agent" / "framework" / "task" / id;
    what.command.set_value("run " + id);
    return what;
  }

  fs::path start(const container_start& what) {
    tell(containers_, what, owner_);
    settle();
    return what.sandbox;
  }

  void end(const std::string& id) {
    launcher_->start(id);
    launcher_->exit(id, exit_status::make_exited(0));
    settle();
    tell(containers_, containers_forget{{container_id{id}}, {}});
    settle();
  }

  /// The newest event.
  template <class Event>
  Event last() {
    settle();
    auto found
      = heard_->empty() ? nullptr : std::get_if<Event>(&heard_->back());
    EXPECT_NE(found, nullptr);
    return found == nullptr ? Event{} : *found;
  }

  scratch_directory work_;
  std::shared_ptr<files_on_a_full_disk> files_
    = std::make_shared<files_on_a_full_disk>();
  std::shared_ptr<std::vector<container_event>> heard_
    = std::make_shared<std::vector<container_event>>();
  std::chrono::seconds clock_ahead_{0};
  test::fake_launcher* launcher_ = nullptr;
  containerizer_actor containers_;
  container_owner_actor owner_;
};

TEST_F(ContainerizerTest, EventsOfOneTurnShareAMessageForEachOwner) {
  auto messages = std::make_shared<std::vector<container_events>>();
  container_owner_actor other = spawn([messages] {
    return container_owner_actor::behavior_type{
      [messages](const container_events& news) {
        messages->push_back(news);
      }};
  });
  tell(containers_, command("a"), other);
  start(command("b"));
  launcher_->start("a");
  launcher_->start("b");
  launcher_->exit("a", exit_status::make_exited(0));
  settle();
  EXPECT_EQ(heard_->size(), 1u);
  ASSERT_EQ(messages->size(), 1u);
  const auto& events = messages->front().events;
  ASSERT_EQ(events.size(), 2u);
  EXPECT_TRUE(std::holds_alternative<container_started>(events[0]));
  EXPECT_TRUE(std::holds_alternative<container_exited>(events[1]));
}

TEST_F(ContainerizerTest, SandboxesOfEndedContainersGoByAge) {
  auto old = start(command("old"));
  end("old");
  auto busy = start(command("busy"));
  launcher_->start("busy");
  ASSERT_FALSE(files_->mark_idle(busy, wall_now() - 10'000s));
  advance(500s);
  auto young = start(command("young"));
  end("young");
  advance(399s);
  EXPECT_TRUE(fs::exists(old));
  advance(1s);
  EXPECT_FALSE(fs::exists(old));
  EXPECT_TRUE(fs::exists(young));
  EXPECT_TRUE(fs::exists(busy)) << "it runs, however old it is";
}

TEST_F(ContainerizerTest, AWallClockThatJumpsMakesNoSandboxOld) {
  auto sandbox = start(command("c"));
  end("c");
  advance(60s);
  clock_ahead_ = 1h;
  advance(720s);
  EXPECT_TRUE(fs::exists(sandbox));
  clock_ahead_ = 0s; // It was a mistake.
  advance(60s);
  EXPECT_TRUE(fs::exists(sandbox));
  advance(60s);
  EXPECT_FALSE(fs::exists(sandbox));
}

TEST_F(ContainerizerTest, WhatEndsAfterAJumpAgesAsEver) {
  advance(60s);
  clock_ahead_ = 1h;
  advance(60s);
  auto sandbox = start(command("c"));
  end("c");
  advance(840s);
  EXPECT_TRUE(fs::exists(sandbox));
  advance(60s);
  EXPECT_FALSE(fs::exists(sandbox));
}

TEST_F(ContainerizerTest, SandboxesKeepTheirAgeWhileTheHeadroomIsFree) {
  auto sandbox = start(command("c"));
  end("c");
  files_->used = 0.89;
  advance(899s);
  EXPECT_TRUE(fs::exists(sandbox));
}

TEST_F(ContainerizerTest, FullDiskLosesTheOldestSandboxesUntilThereIsRoom) {
  std::vector<fs::path> sandboxes;
  for (auto id : {"z", "m", "a"}) {
    sandboxes.push_back(start(command(id)));
    end(id);
    advance(60s);
  }
  files_->used = 0.95;
  files_->freed_by_each = 0.03;
  advance(60s);
  EXPECT_FALSE(fs::exists(sandboxes[0]));
  EXPECT_FALSE(fs::exists(sandboxes[1]));
  EXPECT_TRUE(fs::exists(sandboxes[2]));
}

TEST_F(ContainerizerTest, RecoveredSandboxIsKeptBeforeItIsReattached) {
  auto what = command("c");
  fs::create_directories(what.sandbox);
  ASSERT_FALSE(files_->mark_idle(what.sandbox, wall_now() - 10'000s));
  tell(containers_, containers_known{{what.container}});
  advance(60s);
  EXPECT_TRUE(fs::exists(what.sandbox));
}

TEST_F(ContainerizerTest, FullDiskTakesAllIdleSandboxesAtOnce) {
  auto sandbox = start(command("c"));
  auto busy = start(command("busy"));
  end("c");
  files_->used = 0.9;
  advance(60s);
  EXPECT_FALSE(fs::exists(sandbox));
  EXPECT_TRUE(fs::exists(busy));
}

TEST_F(ContainerizerTest, SandboxOfAnUnknownContainerIsIdleFromNowOn) {
  auto what = command("c");
  fs::create_directories(what.sandbox);
  ASSERT_FALSE(files_->mark_idle(what.sandbox, wall_now() - 10'000s));
  tell(containers_, containers_forget{{what.container}, {what.sandbox}});
  advance(840s);
  EXPECT_TRUE(fs::exists(what.sandbox));
  advance(120s);
  EXPECT_FALSE(fs::exists(what.sandbox));
}

TEST_F(ContainerizerTest, AVolumeWaitsUntilItsLastUserHasExited) {
  auto using_volume = [&](const std::string& id) {
    auto what = command(id);
    what.volumes = {resource_tag{
      {{"db"}}, persistent_volume{"v", scalar_amount::of_milli(1000), "data"}}};
    return what;
  };
  auto data = fs::canonical(start(using_volume("old")) / "data");
  auto waiting = start(using_volume("new"));
  start(using_volume("killed"));
  tell(containers_, container_signal{container_id{"killed"}});
  EXPECT_TRUE(last<container_failed>().cancelled);
  EXPECT_FALSE(fs::exists(waiting));
  end("old");
  EXPECT_TRUE(fs::exists(waiting / "data"));
  tell(containers_, volume_remove{data});
  settle();
  EXPECT_TRUE(fs::exists(data));
  end("new");
  EXPECT_FALSE(fs::exists(data));
}

TEST_F(ContainerizerTest, CollectionOfASandboxLeavesItsVolume) {
  auto what = command("c");
  what.volumes = {resource_tag{
    {{"db"}}, persistent_volume{"v", scalar_amount::of_milli(1000), "data"}}};
  auto sandbox = start(what);
  std::ofstream{sandbox / "data/file"} << "kept";
  auto file = fs::canonical(sandbox / "data/file");
  end("c");
  files_->used = 1;
  advance(1h);
  EXPECT_FALSE(fs::exists(sandbox));
  EXPECT_TRUE(fs::exists(file));
}

TEST_F(ContainerizerTest, UnpacksFirstAndThenRunsTheCommand) {
  std::ofstream(work_.file("a.tgz")) << "bytes";
  auto what = command("c");
  what.user = "root";
  what.command.add_uris()->set_value(work_.file("a.tgz"));
  start(what);
  ASSERT_EQ(launcher_->launches.size(), 1u);
  auto unpacker = unpack_key(what.container);
  EXPECT_EQ(launcher_->launches[0].task_key, unpacker);
  launcher_->start(unpacker);
  launcher_->exit(unpacker, exit_status::make_exited(0));
  settle();
  EXPECT_TRUE(heard_->empty()) << "the command has not begun";
  ASSERT_EQ(launcher_->launches.size(), 2u);
  EXPECT_EQ(launcher_->launches[1].command, "run c");
  launcher_->start("c");
  EXPECT_EQ(last<container_started>().container, what.container);
}

TEST_F(ContainerizerTest, UnpackerThatFailsFailsTheContainer) {
  std::ofstream(work_.file("a.zip")) << "bytes";
  auto what = command("c");
  what.command.add_uris()->set_value(work_.file("a.zip"));
  start(what);
  auto unpacker = unpack_key(what.container);
  launcher_->start(unpacker);
  launcher_->exit(unpacker, exit_status::make_exited(9));
  auto failed = last<container_failed>();
  EXPECT_NE(failed.text.find("cannot fetch its files: the fetcher"),
            std::string::npos);
  EXPECT_FALSE(failed.cancelled);
  EXPECT_EQ(launcher_->launches.size(), 1u);
}

TEST_F(ContainerizerTest, KillEndsTheUnpacker) {
  std::ofstream(work_.file("a.tar")) << "bytes";
  auto what = command("c");
  what.command.add_uris()->set_value(work_.file("a.tar"));
  start(what);
  auto unpacker = unpack_key(what.container);
  launcher_->start(unpacker);
  tell(containers_, container_signal{what.container, kill_mode::terminate});
  settle();
  ASSERT_EQ(launcher_->signals.size(), 1u);
  EXPECT_EQ(launcher_->signals[0].key, unpacker);
  EXPECT_EQ(launcher_->signals[0].mode, kill_mode::kill);
  launcher_->exit(unpacker, exit_status::make_signaled(9));
  EXPECT_TRUE(last<container_failed>().cancelled);
}

TEST_F(ContainerizerTest, LimitsReachTheProcess) {
  auto what = command("c");
  auto limit = what.limits.add_rlimits();
  limit->set_type(v1::RLimitInfo::RLimit::RLMT_NOFILE);
  limit->set_soft(64);
  limit->set_hard(128);
  start(what);
  ASSERT_EQ(launcher_->launches.size(), 1u);
  ASSERT_EQ(launcher_->launches[0].limits.size(), 1u);
  EXPECT_EQ(launcher_->launches[0].limits[0].resource, int{RLIMIT_NOFILE});
  EXPECT_EQ(launcher_->launches[0].limits[0].soft, 64u);
  EXPECT_EQ(launcher_->launches[0].limits[0].hard, 128u);
}

} // namespace
} // namespace agora
