// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/containerizer/process/process_limits.hpp"
#include "actors/agent/containerizer/process/process_spec.hpp"
#include "actors/agent/sandbox/command_files.hpp"
#include "actors/agent/sandbox/retained_volumes.hpp"
#include "actors/agent/sandbox/sandbox_files.hpp"
#include "actors/agent/sandbox/sandbox_gc_policy.hpp"
#include "actors/agent/sandbox/sandbox_layout.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <unistd.h>
#include <utility>

namespace agora {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

v1::CommandInfo command_with(const std::string& uri) {
  v1::CommandInfo command;
  command.add_uris()->set_value(uri);
  return command;
}

TEST(SandboxLayoutTest, IdsBecomeNamesThatLeadNowhereElse) {
  EXPECT_EQ(path_element("web-1.2_x"), "web-1.2_x");
  EXPECT_EQ(path_element(".."), "%2E.");
  EXPECT_EQ(path_element("a/b"), "a%2Fb");
  EXPECT_EQ(path_element(""), "%");
  auto a = path_element(std::string(5000, 'x') + "a");
  auto b = path_element(std::string(5000, 'x') + "b");
  EXPECT_LE(a.size(), path_element_bytes);
  EXPECT_NE(a, b);
}

TEST(RetainedVolumeTest, OnlyItsFrameworkAndRoleGetItBack) {
  const scratch_directory root;
  const fs::path volume = root.file("alpha/v");
  fs::create_directories(volume / "data");
  // A master repeats a request whose answer was lost.
  for (auto now : {1h, 2h})
    ASSERT_FALSE(retain_volume({volume, "first", wall_time{now}}));
  ASSERT_FALSE(restore_volume({volume, "second"}));
  ASSERT_FALSE(restore_volume({root.file("bravo/v"), "first"}));
  EXPECT_FALSE(fs::exists(volume) || fs::exists(root.file("bravo/v")));
  for (int round = 0; round < 2; ++round) {
    ASSERT_FALSE(restore_volume({volume, "first"}));
    EXPECT_TRUE(fs::exists(volume / "data"));
  }
}

TEST(RetainedVolumeTest, DataWithoutALabelIsListedToo) {
  const scratch_directory root;
  const fs::path volume = root.file("shop%2Fdb/v");
  fs::create_directories(volume / "data");
  ASSERT_FALSE(retain_volume({volume, "first", wall_time{1h}}));
  auto listed = labelled_volumes(root.path());
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].role, "shop/db");
  EXPECT_TRUE(fs::exists(listed[0].path / "data"));
}

TEST(RetainedVolumeTest, ARestoreWaitsForItsDisk) {
  const scratch_directory root;
  fs::create_directories(root.file("disk/alpha/v/data"));
  fs::create_directory_symlink(root.file("disk"), root.file(".disk.a"));
  const fs::path volume = root.file(".disk.a/alpha/v");
  ASSERT_FALSE(retain_volume({volume, "first", wall_time{1h}}));
  fs::rename(root.file("disk"), root.file("unmounted"));
  EXPECT_TRUE(restore_volume({volume, "first"}));
  fs::rename(root.file("unmounted"), root.file("disk"));
  ASSERT_FALSE(restore_volume({volume, "first"}));
  EXPECT_TRUE(fs::exists(volume / "data"));
}

TEST(SandboxGcTest, DefaultsKeepTwoDayOldSandboxOnADiskWithRoom) {
  wall_time now{1000h};
  auto plan = sandboxes_to_remove({{{"/a", now - 48h}}, 0.7}, {}, {}, now);
  EXPECT_TRUE(plan.sandboxes.empty());
  EXPECT_TRUE(plan.expendable.empty());
}

TEST(SandboxGcTest, OldOnesGoUnlessInUse) {
  sandbox_gc_settings settings;
  settings.age = 500s;
  settings.disk_headroom = 0;
  wall_time now{std::chrono::seconds{10'000}};
  sandbox_inventory inventory;
  inventory.disk_used = 0.5;
  inventory.sandboxes = {
    {"/old", now - 500s}, {"/old-in-use", now - 900s}, {"/young", now - 499s}};
  auto garbage = sandboxes_to_remove(inventory, {"old-in-use"}, settings, now);
  EXPECT_EQ(garbage.sandboxes, std::vector<fs::path>{"/old"});
}

TEST(CommandFilesTest, PlansCopiesAndArchives) {
  auto command = command_with("/data/a.tar.gz");
  command.add_uris()->set_value("file:///data/run.sh");
  command.mutable_uris(1)->set_executable(true);
  command.add_uris()->set_value("/data/b.zip");
  command.mutable_uris(2)->set_extract(false);
  command.mutable_uris(2)->set_output_file("deep/it's.zip");
  auto plan = plan_command_files(command);
  ASSERT_TRUE(plan) << describe(plan.error());
  ASSERT_EQ(plan->copies.size(), 3u);
  EXPECT_EQ(plan->copies[0].to, "a.tar.gz");
  EXPECT_TRUE(plan->copies[1].executable);
  EXPECT_EQ(plan->copies[2].to, "deep/it's.zip");
  EXPECT_EQ(plan->steps,
            (std::vector<fetch_step>{{"", "a.tar.gz", archive_kind::files}}));
}

TEST(CommandFilesTest, DownloadsAreNamedAfterTheirPath) {
  const std::string signed_url = "HTTPS://me:pw@host/a/my%20app.tgz?key=x/y#z";
  auto command = command_with(signed_url);
  command.mutable_uris(0)->set_cache(true);
  command.add_uris()->set_value("http://host/..%2Frun.tgz");
  command.mutable_uris(1)->set_executable(true);
  command.add_uris()->set_value("http://host/");
  command.mutable_uris(2)->set_output_file("deep/data.gz");
  command.add_uris()->set_value("file:///etc/later");
  auto plan = plan_command_files(command);
  ASSERT_TRUE(plan) << describe(plan.error());
  EXPECT_TRUE(plan->copies.empty());
  EXPECT_EQ(
    plan->steps,
    (std::vector<fetch_step>{
      {signed_url, "my%20app.tgz", archive_kind::files, false, true},
      {"http://host/..%2Frun.tgz", "..%2Frun.tgz", archive_kind::none, true},
      {"http://host/", "deep/data.gz", archive_kind::gzip},
      {"/etc/later", "later"}}));
  EXPECT_EQ(redacted_url(signed_url), "HTTPS://host/a/my%20app.tgz");
  EXPECT_EQ(redacted_url("s3://key:se/cret@bucket/x"), "s3://bucket/x");
  EXPECT_EQ(redacted_url("http://h:80/a@1?b@c"), "http://h:80/a@1");
}

TEST(CommandFilesTest, RefusesWhatIsNotHereOrLeadsElsewhere) {
  for (auto uri : {"hdfs://host/x", "http://host", "http://host/dir/?a=b/c",
                   "http://host/..", "relative", "", "/"})
    EXPECT_EQ(code_of(plan_command_files(command_with(uri)).error()),
              errc::invalid_argument)
      << uri;
  for (auto output : {"../x", "/abs", "a/../../b", "stdout", "dir/"}) {
    auto command = command_with("/data/x");
    command.mutable_uris(0)->set_output_file(output);
    EXPECT_EQ(code_of(plan_command_files(command).error()),
              errc::invalid_argument)
      << output;
  }
}

TEST(ProcessSpecTest, CommandsOwnVariablesComeLast) {
  container_start start;
  start.container = container_id{"c"};
  start.user = "bob";
  start.environment = {{"A", "agent"}};
  auto variable = start.command.mutable_environment()->add_variables();
  variable->set_name("A");
  variable->set_value("task");
  auto spec = process_spec(start, {"/run", "root"});
  ASSERT_TRUE(spec);
  EXPECT_EQ(spec->user, "bob");
  EXPECT_EQ(spec->environment.front().first, "PATH");
  EXPECT_EQ(spec->environment.back().second, "task");
  EXPECT_EQ(process_spec(start, {"/run", "bob"})->user, "");
  EXPECT_EQ(helped_container(unpack_key(start.container)), start.container);
  EXPECT_TRUE(helped_container("c").empty());
}

class SandboxFilesTest : public ::testing::Test {
protected:
  sandbox_prepare preparation(v1::CommandInfo command) {
    return {container_id{"c"}, sandbox_, "", std::move(command)};
  }

  void write(const std::string& name, const std::string& text) {
    std::ofstream(scratch_.file(name)) << text;
  }

  scratch_directory scratch_;
  fs::path sandbox_ = fs::path{scratch_.path()} / "w/a/f/t/c";
  std::unique_ptr<sandbox_files> files_ = make_posix_sandbox_files();
};

v1::RLimitInfo limits_with(v1::RLimitInfo::RLimit::Type type,
                           std::optional<uint64_t> soft,
                           std::optional<uint64_t> hard) {
  v1::RLimitInfo limits;
  auto one = limits.add_rlimits();
  one->set_type(type);
  if (soft)
    one->set_soft(*soft);
  if (hard)
    one->set_hard(*hard);
  return limits;
}

TEST(ProcessLimitsTest, EveryTypeOfTheSchemaIsKnown) {
  using limit = v1::RLimitInfo::RLimit;
  std::set<int> resources;
  for (int type = limit::RLMT_AS; type <= limit::Type_MAX; ++type) {
    auto limits
      = process_limits_of(limits_with(static_cast<limit::Type>(type), 1, 2));
    ASSERT_TRUE(limits) << type;
    ASSERT_EQ(limits->size(), 1u);
    EXPECT_TRUE(resources.insert(limits->front().resource).second) << type;
  }
  EXPECT_LE(resources.size(), max_process_limits);
}

TEST(ProcessLimitsTest, NeitherValueMeansNoLimit) {
  auto limits
    = process_limits_of(limits_with(v1::RLimitInfo::RLimit::RLMT_CORE, {}, {}));
  ASSERT_TRUE(limits);
  EXPECT_EQ(limits->front().soft, RLIM_INFINITY);
  EXPECT_EQ(limits->front().hard, RLIM_INFINITY);
}

TEST(ProcessLimitsTest, SaysWhatMakesNoSense) {
  using limit = v1::RLimitInfo::RLimit;
  auto twice = limits_with(limit::RLMT_CPU, 1, 2);
  *twice.add_rlimits() = twice.rlimits(0);
  for (auto& bad :
       {limits_with(limit::UNKNOWN, 1, 2), limits_with(limit::RLMT_CPU, 1, {}),
        limits_with(limit::RLMT_CPU, {}, 1), limits_with(limit::RLMT_CPU, 3, 2),
        twice}) {
    auto limits = process_limits_of(bad);
    ASSERT_FALSE(limits) << bad.ShortDebugString();
    EXPECT_EQ(code_of(limits.error()), errc::invalid_argument);
    EXPECT_EQ(text_of(limits.error()).find("rlimits: "), 0u);
  }
}

TEST_F(SandboxFilesTest, CopiesFilesAndMakesThemExecutable) {
  write("x", "content");
  auto command = command_with(scratch_.file("x"));
  command.mutable_uris(0)->set_executable(true);
  command.mutable_uris(0)->set_output_file("bin/y");
  auto done = files_->prepare(preparation(command));
  ASSERT_TRUE(done) << describe(done.error());
  EXPECT_EQ(::access((sandbox_ / "bin/y").c_str(), X_OK), 0);
  EXPECT_EQ(fs::file_size(sandbox_ / "bin/y"), 7u);
}

TEST_F(SandboxFilesTest, NamesWhatCannotBeCopied) {
  auto missing = files_->prepare(preparation(command_with("/no/such")));
  EXPECT_EQ(code_of(missing.error()), errc::not_found);
  EXPECT_NE(text_of(missing.error()).find("/no/such"), std::string::npos);
  auto directory = files_->prepare(preparation(command_with("/tmp")));
  EXPECT_EQ(code_of(directory.error()), errc::invalid_argument);
  auto stranger = preparation({});
  stranger.user = "no-such-user";
  EXPECT_EQ(code_of(files_->prepare(stranger).error()), errc::not_found);
}

TEST_F(SandboxFilesTest, CopiesWithTheUsersRightsOnly) {
  if (::geteuid() != 0)
    GTEST_SKIP() << "only root can take another user's rights";
  write("secret", "x");
  ::chmod(scratch_.path().c_str(), 0755);
  ::chmod(scratch_.file("secret").c_str(), 0600);
  auto what = preparation(command_with(scratch_.file("secret")));
  what.user = "nobody";
  auto done = files_->prepare(what);
  ASSERT_FALSE(done);
  EXPECT_EQ(code_of(done.error()), errc::permission_denied);
  // The thread is itself again.
  EXPECT_EQ(::access(scratch_.file("secret").c_str(), R_OK), 0);
  std::ofstream proof(scratch_.file("proof"));
  EXPECT_TRUE(proof.is_open());
}

TEST_F(SandboxFilesTest, ReadsFromTheEndAndBeyondIt) {
  ASSERT_TRUE(files_->prepare(preparation({})));
  std::ofstream(sandbox_ / "stdout") << "0123456789";
  auto read = [&](int64_t offset, size_t length) {
    auto chunk = files_->read({sandbox_, "stdout", offset, length});
    EXPECT_TRUE(chunk);
    return std::pair{chunk->offset(), chunk->data()};
  };
  EXPECT_EQ(read(0, 4), std::pair(int64_t{0}, std::string{"0123"}));
  EXPECT_EQ(read(8, 100), std::pair(int64_t{8}, std::string{"89"}));
  EXPECT_EQ(read(-3, 100), std::pair(int64_t{7}, std::string{"789"}));
  EXPECT_EQ(read(-100, 2), std::pair(int64_t{0}, std::string{"01"}));
  EXPECT_EQ(read(50, 2), std::pair(int64_t{10}, std::string{}));
}

TEST_F(SandboxFilesTest, NeverReadsOutside) {
  ASSERT_TRUE(files_->prepare(preparation({})));
  write("outside", "x");
  fs::create_symlink(scratch_.file("outside"), sandbox_ / "absolute");
  fs::create_symlink("../../../../../outside", sandbox_ / "relative");
  fs::create_symlink("/", sandbox_ / "root");
  ::mkfifo((sandbox_ / "fifo").c_str(), 0600);
  for (auto path : {"absolute", "relative", "root/etc/passwd", "../t",
                    "/etc/passwd", "", ".", "fifo"}) {
    auto chunk = files_->read({sandbox_, path, 0, 10});
    ASSERT_FALSE(chunk) << path;
    EXPECT_EQ(code_of(chunk.error()), errc::invalid_argument) << path;
  }
  EXPECT_EQ(code_of(files_->read({sandbox_, "none", 0, 1}).error()),
            errc::not_found);
  EXPECT_EQ(code_of(files_->read({"/no/such", "x", 0, 1}).error()),
            errc::not_found);
}

TEST_F(SandboxFilesTest, ListsAndRemovesWithEmptyParents) {
  ASSERT_TRUE(files_->prepare(preparation({})));
  auto root = fs::path{scratch_.path()} / "w";
  auto inventory = files_->list(root);
  ASSERT_TRUE(inventory);
  ASSERT_EQ(inventory->sandboxes.size(), 1u);
  EXPECT_EQ(inventory->sandboxes[0].path, sandbox_);
  EXPECT_GT(inventory->disk_used, 0.0);
  EXPECT_FALSE(files_->mark_idle(sandbox_, wall_time{1'000'000s}));
  EXPECT_FALSE(files_->remove(sandbox_));
  EXPECT_TRUE(fs::exists(root));
  EXPECT_TRUE(fs::is_empty(root));
}

} // namespace
} // namespace agora
