// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "runtime/process/files/staged_tree.hpp"
#include "runtime/process/files/upload_mark.hpp"
#include "runtime/process/files/upload_undo.hpp"
#include "tests/support/scratch_directory.hpp"

#include <gtest/gtest.h>
#include <sys/mman.h>

#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <map>
#include <random>

namespace agora::files {

namespace {

class FileCopyTest : public testing::Test {
protected:
  using path = std::filesystem::path;

  static void put(const path& file, const std::string& text) {
    create_directories(file.parent_path());
    std::ofstream{file} << text;
  }

  static std::map<std::string, std::string> contents(const path& root) {
    std::map<std::string, std::string> all;
    for (const auto& one :
         std::filesystem::recursive_directory_iterator{root}) {
      auto& text = all[one.path().lexically_relative(root)];
      if (one.is_symlink())
        text = "to " + read_symlink(one.path()).string();
      else if (std::ifstream file{one.path()}; one.is_regular_file())
        std::getline(file, text);
    }
    return all;
  }

  failure receive() {
    ::lseek(pipe.get(), 0, SEEK_SET);
    staged_tree copy{{}};
    auto failed = copy.receive(stream, to);
    return failed.empty() ? copy.commit() : failed;
  }

  scratch_directory scratch;
  path from = scratch.file("from");
  path to = scratch.file("to");
  path outside = scratch.file("outside");
  unique_fd pipe{::memfd_create("stream", 0)};
  tree_stream stream{pipe.get()};
};

TEST_F(FileCopyTest, ARandomTreeArrivesWholeAndWithItsMark) {
  std::mt19937 random{1}; // NOLINT(*-msc*,*-seed): the test must repeat.
  for (int i = 0; i < 60; ++i) {
    auto file = from;
    while (random() % 3 != 0)
      file /= "d \n" + std::to_string(random() % 2);
    put(file /= std::to_string(i), std::string(random() % 3 * 200'000, 'x'));
    if (random() % 4 == 0)
      create_symlink(path{"/missing"}, file += ".link");
  }
  ASSERT_EQ(stream.write_tree(from), "");
  ASSERT_EQ(receive(), "");
  EXPECT_TRUE(contents(to) == contents(from));
  upload_mark mark;
  walk_tree(AT_FDCWD, from, [&](const tree_entry& entry) {
    mark.add(entry);
    return walk::proceed;
  });
  EXPECT_FALSE(is_unwritten(to));
  mark.store(to);
  if (upload_mark::of(to).files == 0)
    GTEST_SKIP() << "the file system has no extended attributes";
  create_directory(to / "mount-point");
  EXPECT_TRUE(is_unwritten(to));
  put(to / "new", "");
  EXPECT_FALSE(is_unwritten(to));
}

TEST_F(FileCopyTest, OnlyAWithdrawnAndUnwrittenUploadIsUndone) {
  using std::filesystem::perms;
  for (const auto* name : {"kept", "new/a", "was-file/a", "was-dir", ".git/a"})
    put(to / name, "later");
  permissions(to / "kept", perms::owner_read);
  put(outside / "a", "outside");
  create_symlink(outside, to / "link");
  upload_mark mark{.changed_ns = 2};
  walk_tree(AT_FDCWD, to, [&](const tree_entry& entry) {
    mark.add(entry);
    return walk::proceed;
  });
  mark.store(to);
  if (upload_mark::of(to).files == 0)
    GTEST_SKIP() << "the file system has no extended attributes";
  earlier_upload earlier{.stamp = 1'000'000'000, .withdrawn = {3}};
  for (const auto* name : {"./kept", "./was-file", "./was-dir/a", "./link/a"})
    earlier.files[name] = {"earlier", true};
  auto later = contents(to);
  ASSERT_EQ(undo_upload(to, earlier), "");
  EXPECT_EQ(contents(to), later);

  earlier.withdrawn.insert(2);
  put(to / "row", "data");
  ASSERT_EQ(undo_upload(to, earlier), "");
  remove(to / "row");
  EXPECT_EQ(contents(to), later);

  ASSERT_EQ(undo_upload(to, earlier), "");
  const std::map<std::string, std::string> wanted{
    {".git", ""},    {".git/a", "later"},     {"kept", "earlier"},
    {"link", ""},    {"link/a", "earlier"},   {"was-file", "earlier"},
    {"was-dir", ""}, {"was-dir/a", "earlier"}};
  EXPECT_EQ(contents(to), wanted);
  EXPECT_EQ(std::filesystem::status(to / "kept").permissions(),
            perms::owner_read | perms::owner_exec);
  EXPECT_EQ(contents(outside).at("a"), "outside");
  EXPECT_TRUE(is_unwritten(to));
  EXPECT_EQ(upload_mark::of(to).changed_ns, earlier.stamp);
}

TEST_F(FileCopyTest, AStreamThatIsCutAnywhereChangesNothing) {
  put(from / "a", "new");
  put(from / "d/b", "new");
  put(to / "a", "old");
  auto before = contents(to);
  ASSERT_EQ(stream.write_tree(from), "");
  for (auto size = ::lseek(pipe.get(), 0, SEEK_END); size-- > 0;) {
    ASSERT_EQ(::ftruncate(pipe.get(), size), 0);
    ASSERT_NE(receive(), "") << size;
    ASSERT_EQ(contents(to), before) << size;
  }
}

TEST_F(FileCopyTest, NoPathOrLinkLeadsOutside) {
  put(outside / "file", "safe");
  create_directory(to);
  create_symlink(outside, to / "old");
  create_symlink(outside / "file", to / "file");
  auto before = contents(outside);
  const std::vector<std::vector<tree_entry>> cases{
    {{"./../../../outside/new", S_IFREG}},
    {{outside / "new", S_IFREG}},
    {{.path = "./l", .mode = S_IFLNK, .link = outside}, {"./l/new", S_IFREG}},
    {{"./old", S_IFDIR}, {"./old/new", S_IFREG}},
    {{"./old/file", deletion_mode}},
    {{"./file", S_IFREG}}};
  for (const auto& entries : cases) {
    ::lseek(pipe.get(), 0, SEEK_SET);
    stream.write({".", S_IFDIR});
    for (const auto& entry : entries)
      stream.write(entry);
    stream.write_end();
    EXPECT_EQ(receive().empty(), &entries == &cases.back()) << entries[0].path;
    EXPECT_EQ(contents(outside), before) << entries[0].path;
  }
}

TEST_F(FileCopyTest, RecoveryCompletesOnlyAWholeUpload) {
  put(to / staging_prefix / "partial/a", "half");
  EXPECT_EQ(staged_tree{{}}.recover(to), "");
  EXPECT_TRUE(contents(to).empty());
  put(to / staging_prefix / "whole/a", "all");
  put(from / "a", "all");
  EXPECT_EQ(staged_tree{{}}.recover(to), "");
  EXPECT_EQ(contents(to), contents(from));
}

} // namespace

} // namespace agora::files
