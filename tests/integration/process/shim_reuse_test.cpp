// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/isolation_spec.hpp"
#include "runtime/process/shim/descriptor_message.hpp"
#include "runtime/process/shim/shim_record.hpp"
#include "runtime/process/shim/shim_spawn.hpp"
#include "runtime/process/tree_usage.hpp"
#include "tests/integration/process/process_fixture.hpp"

#include <gmock/gmock.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <set>

namespace agora::test {
namespace {

class ShimReuseTest : public ProcessTest {
protected:
  launch_spec task(std::string command) {
    auto spec = shell(std::move(command));
    spec.task_key.resize(24, '0');
    spec.sandbox /= "task/container";
    spec.needs_sandbox = true;
    spec.shim_group = "group";
    auto isolation = std::make_shared<isolation_spec>();
    isolation->output = {output_spec::mode::drop_oldest, {}, 4096, 2};
    spec.isolation = std::move(isolation);
    return spec;
  }

  /// Runs a task that must succeed, and returns its shim.
  pid_t finish(const launch_spec& spec) {
    EXPECT_TRUE(run(spec).success()) << contents(spec.sandbox / "stderr");
    return shim_of(spec.task_key);
  }

  /// Starts a task that runs until the gate gets a line.
  process_started hold() {
    auto spec = task("read line < " + gate_.path());
    spec.environment.emplace_back("HELD", "yes");
    EXPECT_FALSE(launcher_->launch(spec));
    return events_.started(spec.task_key);
  }

  void restart_launcher() {
    launcher_.reset();
    events_.clear();
    launcher_ = make_launcher();
  }

  static void stop_or_end(pid_t child, int signal) {
    ASSERT_GT(child, 0);
    ::kill(child, signal);
    siginfo_t info{};
    ::waitid(P_PID, static_cast<id_t>(child), &info,
             WEXITED | WSTOPPED | WNOWAIT);
  }

  named_pipe gate_{scratch_.file("gate")};
};

TEST_F(ShimReuseTest, TaskInheritsNothingFromTheOneBefore) {
  const std::string state
    = "env | cut -d= -f1; umask; ulimit -a; ls /proc/self/fd; "
      "grep -E '^Sig(Blk|Ign|Pnd)' /proc/self/status; cat "
      "/proc/self/oom_score_adj; wc -w < /proc/$PPID/task/$PPID/children";
  auto first = task(state);
  auto shim = finish(first);
  auto untidy
    = task("umask 0; trap '' INT; echo 500 > /proc/$PPID/oom_score_adj; kill "
           "-HUP $PPID; setsid yes & exit 0");
  untidy.environment.emplace_back("LEFT", "over");
  untidy.limits = {{RLIMIT_NOFILE, 50, 50}};
  EXPECT_EQ(finish(untidy), shim);
  auto last = task(state);
  EXPECT_EQ(finish(last), shim);
  EXPECT_EQ(contents(last.sandbox / "stdout"),
            contents(first.sandbox / "stdout"));
}

TEST_F(ShimReuseTest, ShimThatItsTaskHasChangedIsNotReused) {
  for (const auto* change :
       {"prlimit --pid $PPID --nofile=99:99", "trap '' TERM; kill $PPID"}) {
    auto shim = finish(task(change));
    EXPECT_NE(finish(task("true")), shim) << change;
  }
}

TEST_F(ShimReuseTest, OnlyTheSameGroupAndUserShareAShim) {
  std::set<pid_t> shims;
  for (const auto* group : {"group", "other", "", ""}) {
    auto spec = task("true");
    spec.shim_group = group;
    EXPECT_TRUE(shims.insert(finish(spec)).second) << group;
  }
  if (::geteuid() != 0)
    return;
  ::chmod(scratch_.file("").c_str(), 0755);
  auto spec = task("test $(stat -c %U:%a .) = nobody:750");
  spec.user = "nobody";
  EXPECT_FALSE(shims.contains(finish(spec)));
}

TEST_F(ShimReuseTest, IdleShimExitsByItself) {
  EXPECT_TRUE(process_handle{finish(task("true"))}.wait());
  finish(task("true"));
}

TEST_F(ShimReuseTest, SignalToAnIdleShimHarmsNoTask) {
  for (auto signal : {SIGKILL, SIGTERM, SIGSTOP}) {
    auto shim = finish(task("true"));
    stop_or_end(shim, signal);
    EXPECT_NE(finish(task("true")), shim);
  }
}

TEST_F(ShimReuseTest, LateKillNeverHitsTheNextTask) {
  for (int round = 0; round < 50; ++round) {
    auto spec = task("true");
    ASSERT_FALSE(launcher_->launch(spec));
    events_.started(spec.task_key);
    while (events_.events_of(spec.task_key).size() < 2)
      ASSERT_FALSE(launcher_->signal(spec.task_key, kill_mode::kill));
    finish(task("true"));
  }
}

TEST_F(ShimReuseTest, TaskDiesWithItsReusedShim) {
  auto shim = finish(task("true"));
  auto second = hold();
  const process_handle process{second.task.pid};
  stop_or_end(shim, SIGKILL);
  EXPECT_EQ(events_.exit_of(second.key).reason, exit_status::cause::shim_died);
  EXPECT_TRUE(process.wait());
}

TEST_F(ShimReuseTest, NextLauncherTellsTheTasksOfOneShimApart) {
  auto first = task("true");
  auto shim = finish(first);
  auto second = hold();
  EXPECT_EQ(second.shim.pid, shim);
  restart_launcher();
  ASSERT_FALSE(launcher_->reattach(first.task_key, run_directory_));
  ASSERT_FALSE(launcher_->signal(first.task_key, kill_mode::kill));
  EXPECT_TRUE(events_.exit_of(first.task_key).success());
  ASSERT_FALSE(launcher_->reattach(second.key, run_directory_));
  gate_.write_line("");
  EXPECT_TRUE(events_.exit_of(second.key).success());
}

TEST_F(ShimReuseTest, ShimRefusesATaskWhoseLauncherIsGone) {
  auto stored = [](const launch_spec& spec) {
    return std::move(*store_shim_spec(encode_shim_spec(spec, "boot", {})));
  };
  std::filesystem::create_directory(run_directory_);
  auto first = task("read line < " + gate_.path());
  auto second = task("true");
  auto child = spawn_shim(shim_program(), first, stored(first), true);
  ASSERT_TRUE(child);
  EXPECT_TRUE(
    shim::descriptor_message::send(child->report.get(), stored(second).get()));
  child->report.reset();
  gate_.write_line("");
  ::waitpid(child->pid, nullptr, 0);
  EXPECT_TRUE(recorded_as_over(record_of(first.task_key)));
  EXPECT_FALSE(std::filesystem::exists(record_of(second.task_key)));
}

TEST_F(ShimReuseTest, NestedProcessJoinsOnlyTheCurrentTask) {
  auto first = task("true");
  auto shim = finish(first);
  auto second = hold();
  EXPECT_THAT(contents("/proc/" + std::to_string(shim) + "/cmdline"),
              testing::HasSubstr(second.key));
  auto nested_in = [&](const std::string& key) {
    auto isolation = std::make_shared<isolation_spec>();
    isolation->parent_shim = static_cast<uint64_t>(shim);
    isolation->parent_record = record_of(key);
    auto spec = shell("test $HELD = yes");
    spec.isolation = std::move(isolation);
    EXPECT_FALSE(launcher_->launch(spec));
    return spec.task_key;
  };
  EXPECT_TRUE(events_.exit_of(nested_in(second.key)).success());
  EXPECT_EQ(events_.failure_of(nested_in(first.task_key)).error_number, ESRCH);
  gate_.write_line("");
  events_.exit_of(second.key);
}

TEST_F(ShimReuseTest, UsageLeavesOutEarlierTasks) {
  auto shim = finish(task("until read s < /proc/$$/stat; set -- $s; [ $((${14} "
                          "+ ${15})) -ge 20 ]; do :; done"));
  auto second = hold();
  EXPECT_EQ(second.shim.pid, shim);
  auto used = read_tree_usage(second.shim).value_or(tree_usage{1});
  EXPECT_LT(used.user_seconds + used.system_seconds, 0.15);
  gate_.write_line("");
  events_.exit_of(second.key);
}

TEST_F(ShimReuseTest, EndHasTheSizesThatAReaderFinds) {
  EXPECT_EQ(run(task("echo one; echo three >> stderr")).output,
            (output_sizes{4, 6}));
  EXPECT_EQ(run(task("head -c 4096 /dev/zero")).output,
            (output_sizes{4096, 0}));
  EXPECT_EQ(run(task("true")).output, output_sizes{});
  EXPECT_EQ(run(task("ln -sf other stdout")).output, std::nullopt);
}

TEST_F(ShimReuseTest, FailedStartsAreExplained) {
  auto blocked = task("true");
  blocked.sandbox = gate_.path() + "/below";
  auto missing = task("/no/program");
  missing.shell = false;
  for (const auto& [spec, text] :
       {std::pair{blocked, "cannot make '"}, {missing, "cannot execute"}}) {
    finish(task("true"));
    ASSERT_FALSE(launcher_->launch(spec));
    EXPECT_THAT(events_.failure_of(spec.task_key).text,
                testing::StartsWith(text));
  }
}

} // namespace
} // namespace agora::test
