// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "actors/agent/sandbox/retained_volumes.hpp"
#include "actors/agent/transfer/transfer_worker.hpp"
#include "runtime/isolation/host_program.hpp"
#include "runtime/process/unique_fd.hpp"
#include "runtime/resources/tag_codec.hpp"
#include "tests/support/programs.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>
#include <linux/userfaultfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <fcntl.h>
#include <future>
#include <thread>

namespace agora {
namespace {

v1::Resource database_volume() {
  v1::Resource disk;
  disk.set_name("disk");
  disk.set_type(v1::Value::SCALAR);
  disk.mutable_scalar()->set_value(100);
  auto& reservation = *disk.add_reservations();
  reservation.set_type(v1::Resource::ReservationInfo::DYNAMIC);
  reservation.set_role("shop");
  disk.mutable_disk()->mutable_persistence()->set_id("db#1");
  disk.mutable_disk()->mutable_volume()->set_container_path("data");
  disk.mutable_disk()->mutable_volume()->set_mode(v1::Volume::RW);
  return disk;
}

class TransferDataTest : public testing::Test {
protected:
  void SetUp() override {
    std::filesystem::create_directories(source);
    std::filesystem::create_directories(target.staged.parent_path());
  }

  /// Runs in the source volume.
  std::string shell(const std::string& script) const {
    auto output
      = run_host_program({{"/bin/sh", "-ec", "cd \"$0\"; " + script, source},
                          {"COPY=" + target.staged.string(),
                           "LIVE=" + target.live.directory.string()},
                          {},
                          std::chrono::steady_clock::time_point::max()});
    EXPECT_TRUE(output) << script << ": " << text_of(output.error());
    return output ? *output : "";
  }

  /// Returns the error's text.
  /// @param meanwhile A script that runs when 1 MiB has arrived.
  std::string pass(bool is_last, std::string meanwhile = {}) {
    std::array<int, 2> ends{};
    ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data());
    volume::CopyRequest request;
    request.set_is_last(is_last);
    request.set_keeps_owners(true);
    const std::jthread server{[&] {
      raw_stream stream{owned_socket{ends[0]}, nullptr, [](size_t) {
                          return status{};
                        }};
      static_cast<void>(serve_pass(stream, request, source));
    }};
    traffic = 0;
    raw_stream stream{owned_socket{ends[1]}, nullptr, [&](size_t bytes) {
                        traffic += bytes;
                        if (traffic > 1U << 20U && !meanwhile.empty())
                          shell(std::exchange(meanwhile, {}));
                        return status{};
                      }};
    transfer_job job;
    auto err = pull_pass(stream, request, target.staged, known, job);
    return err ? text_of(err) : "";
  }

  /// Ends the transfer, which hides its retained data from collection.
  std::vector<labelled_volume> retained() const {
    EXPECT_TRUE(labelled_volumes(volume_root(scratch.file("target"))).empty()
                || !std::filesystem::exists(target.staged.parent_path()));
    std::filesystem::remove_all(target.staged.parent_path());
    return labelled_volumes(volume_root(scratch.file("target")));
  }

  scratch_directory scratch;
  std::filesystem::path source = scratch.file("source/db%231%23 x");
  volume_switch target{scratch.file("target"), "0a",
                       *tag_from_wire(database_volume())};
  volume::CopyListing known;
  size_t traffic = 0;
};

TEST_F(TransferDataTest, CopiesTheEndOfALongWrite) {
  // The write stalls at the last half of its buffer until this is closed.
  unique_fd stall{static_cast<int>(::syscall(SYS_userfaultfd, O_CLOEXEC))};
  if (!stall)
    GTEST_SKIP() << "userfaultfd needs root";
  constexpr size_t half = 1U << 16U;
  auto* buffer
    = ::mmap(nullptr, 2 * half, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  uffdio_api api{UFFD_API, 0, 0};
  uffdio_register range{{reinterpret_cast<uintptr_t>(buffer) + half, half},
                        UFFDIO_REGISTER_MODE_MISSING,
                        0};
  ASSERT_EQ(::ioctl(stall.get(), UFFDIO_API, &api), 0);
  ASSERT_EQ(::ioctl(stall.get(), UFFDIO_REGISTER, &range), 0);
  shell("yes | head -c 1M >table");
  const unique_fd file{::open((source / "table").c_str(), O_RDWR | O_CLOEXEC)};
  auto written
    = std::async(std::launch::async, ::write, file.get(), buffer, 2 * half);
  uffd_msg fault{};
  EXPECT_GT(::read(stall.get(), &fault, sizeof fault), 0);
  eventually([settled = std::time(nullptr) + 3] {
    return std::time(nullptr) >= settled;
  });
  auto first = std::async(std::launch::async, [&] {
    return pass(false);
  });
  // A pass that does not wait for the write gets the time to overtake it.
  first.wait_for(std::chrono::seconds{4});
  stall.reset();
  EXPECT_EQ(written.get(), 2 * half);
  ASSERT_EQ(first.get(), "");
  // Without its stamp, each pass would read the file again.
  EXPECT_EQ(known.stamps().size(), list_tree(source, true)->stamps().size());
  ASSERT_EQ(pass(true), "");
  shell("diff -r . \"$COPY\"");
}

TEST_F(TransferDataTest, FindsChangesThatKeepSizeAndMtime) {
  shell("mkdir left right; for f in plain mapped linked left/f right/f; do "
        "printf %9s $f >$f; touch -d @1000 $f; done; ln linked twin");
  const unique_fd file{::open((source / "mapped").c_str(), O_RDWR)};
  auto* page = static_cast<volatile char*>(
    ::mmap(nullptr, 9, PROT_WRITE, MAP_SHARED, file.get(), 0));
  *page = 'a';
  // Younger files are always compared.
  eventually([settled = std::time(nullptr) + 3] {
    return std::time(nullptr) >= settled;
  });
  ASSERT_EQ(pass(false), "");
  *page = 'b';
  shell("rm twin; for f in plain twin; do printf %9s new >$f; "
        "touch -d @1000 $f; done; mv left x; mv right left; mv x right");
  ASSERT_EQ(pass(true), "");
  shell("diff -r . \"$COPY\"");
}

TEST_F(TransferDataTest, RepairsTheCopyAfterARestartWithoutSendingItAgain) {
  shell("head -c 4M /dev/urandom >big; chmod 400 big");
  ASSERT_EQ(pass(false), "");
  shell("chmod 600 \"$COPY/big\"; echo torn 1<>\"$COPY/big\"; "
        "touch -r big \"$COPY/big\"; chmod 400 \"$COPY/big\"");
  known.Clear();
  ASSERT_EQ(pass(true), "");
  shell("diff -r . \"$COPY\"");
  EXPECT_LT(traffic, 100'000U);
}

TEST_F(TransferDataTest, FollowsChangesOfTypeAndNewHoles) {
  shell("mkdir -p a/b ../outside; touch a/b/c d; ln -s \"$PWD/../outside\" e; "
        "head -c 1M /dev/urandom >f");
  ASSERT_EQ(pass(false), "");
  shell("rm -r a d e; touch a; mkdir d e; touch e/x; : >f; truncate -s 2M f");
  ASSERT_EQ(pass(true), "");
  EXPECT_EQ(shell("diff -r . \"$COPY\"; ls ../outside"), "");
}

TEST_F(TransferDataTest, IgnoresALinkThatReplacesADirectoryDuringAPass) {
  if (::geteuid() != 0)
    GTEST_SKIP() << "chroot needs root";
  shell("truncate -s 32M big; mkdir z ../outside; echo public >z/f; "
        "echo secret >../outside/f");
  EXPECT_EQ(pass(false, "rm -r z; ln -s \"$PWD/../outside\" z"), "");
  shell("test -L z; ! grep -r secret \"$COPY\"");
  EXPECT_EQ(pass(true), "");
}

TEST_F(TransferDataTest, RefusesALastPassOverAFileThatGrows) {
  shell("truncate -s 32M big; echo one >z");
  EXPECT_EQ(pass(true, "echo two >>z"), "the copy differs from the source");
}

TEST_F(TransferDataTest, LeavesAnUnusedVolumeWithoutADirectory) {
  std::filesystem::remove(source);
  ASSERT_EQ(pass(true), "");
  ASSERT_FALSE(target.seal() || target.place() || target.place());
  EXPECT_FALSE(std::filesystem::exists(target.live.directory));
}

TEST_F(TransferDataTest, DoesNotTouchASealedCopyAfterARestart) {
  ASSERT_FALSE(target.seal());
  transfer_job job;
  auto& transfer = *job.order.mutable_transfer();
  transfer.set_id("0a");
  transfer.set_phase(cluster::Transfer::FINISHING);
  *transfer.add_to() = database_volume();
  // The order names no source, so a pass would fail.
  transfer_worker worker{scratch.file("target"), [](size_t) {
                           return status{};
                         }};
  EXPECT_FALSE(worker.run(job));
}

TEST_F(TransferDataTest, NeverTakesOtherDataForTheCopy) {
  shell("mkdir -p \"$LIVE\"; echo old >\"$LIVE/f\"");
  EXPECT_TRUE(target.place());
  ASSERT_FALSE(target.seal() || target.undo() || target.undo());
  EXPECT_EQ(shell("cat \"$LIVE/f\""), "old\n");
}

TEST_F(TransferDataTest, RetainsAPlacedCopyThatIsUndone) {
  shell("mkdir \"$COPY\"; echo new >\"$COPY/f\"");
  ASSERT_FALSE(target.seal() || target.place() || target.undo()
               || target.undo());
  EXPECT_FALSE(std::filesystem::exists(target.live.directory));
  EXPECT_EQ(contents(retained().at(0).path / "f"), "new\n");
}

TEST_F(TransferDataTest, PlacesTheStoredCopyOnceAndRetainsTheOldData) {
  shell("tar -xf " AGORA_STAGED_FIXTURE " -C ../../target");
  ASSERT_FALSE(target.place() || target.place());
  EXPECT_EQ(shell("cat \"$LIVE/f\"; stat -c %a \"$LIVE/..\""), "new\n700\n");
  ASSERT_EQ(retained().size(), 1U);
  EXPECT_EQ(contents(retained()[0].path / "f"), "old\n");
}

} // namespace
} // namespace agora
