// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
#include "tools/agora/commands/compose/pushed_commit.hpp"

#include "runtime/base/digits.hpp"
#include "runtime/base/text_file.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/base/words.hpp"
#include "runtime/contract/project_uploads.hpp"
#include "runtime/process/unique_fd.hpp"
#include "tools/agora/commands/compose/upload_confinement.hpp"

#include <sys/stat.h>

#include <array>
#include <fcntl.h>
#include <fstream>
#include <unistd.h>

namespace agora::compose {

namespace {

namespace fs = std::filesystem;

/// Only its objects outlast a push, so none can leave settings or hooks to
/// another.
struct scratch_repository {
  const planning::GitPush& push;
  const fs::path& files;

  /// @param input The descriptor of its standard input, if any.
  [[nodiscard]] result<std::string> git(std::vector<std::string> words,
                                        int input = -1) const {
    // Its defaults for threads and mapped packs exceed the limit of memory.
    words.insert(words.begin(), {"git", "-c", "pack.threads=1", "-c",
                                 "core.packedGitLimit=256m", "-c",
                                 "core.packedGitWindowSize=32m"});
    if (input >= 0)
      words.insert(words.begin(), {"sh", "-c", R"(exec "$@" <&3)", "sh"});
    auto program = unpacker(words);
    if (input >= 0)
      program.descriptors = {input};
    program.environment
      = {"GIT_CONFIG_NOSYSTEM=1", "GIT_ATTR_NOSYSTEM=1",
         "GIT_DIR=" + (files / "repository").string(),
         "GIT_WORK_TREE=" + (files / uploads::project).string(),
         "GIT_OBJECT_DIRECTORY=" + push.cache() + "/" + uploads::objects};
    return run_host_program(program);
  }

  [[nodiscard]] status store_pack() const {
    auto body = files / uploads::push;
    const unique_fd pack{::open(body.c_str(), O_RDONLY | O_CLOEXEC)};
    ::lseek(pack.get(), static_cast<off_t>(push.pack_offset()), SEEK_SET);
    auto done = git({"init", "--quiet", "--template="});
    if (done)
      done = git({"index-pack", "--stdin", "--fix-thin"}, pack.get());
    std::error_code ignored;
    fs::remove(body, ignored);
    return done ? status{} : done.error();
  }

  /// @param seconds Gets the commit's time.
  [[nodiscard]] result<pushed_commit> unpack(int64_t& seconds) const {
    // The push may name an annotated tag.
    auto name = push.commit() + "^{commit}";
    auto failed = store_pack();
    auto facts = failed ? failed
                        : git({"rev-list", "--no-walk", "--no-commit-header",
                               "--format=%H%n%ct%n%s", name});
    auto history = !facts || push.is_shallow()
                     ? facts
                     : git({"rev-list", "--max-count=2000", name});
    // Unlike `git archive`, it keeps the files that have export-ignore.
    auto done = history ? git({"read-tree", "--reset", "-u", name}) : history;
    if (!done)
      return done.error();
    std::string_view lines = *facts;
    pushed_commit commit;
    commit.id = take_line(lines);
    seconds = leading_number<int64_t>(take_line(lines));
    commit.subject = valid_utf8(cut_text(take_line(lines), 1'000));
    if (!push.is_shallow())
      commit.history = split_words(*history, "\n");
    return commit;
  }
};

bool is_lfs_pointer(const fs::directory_entry& file) {
  constexpr size_t pointer_bytes = 1024;
  std::error_code ignored;
  if (file.file_size(ignored) > pointer_bytes)
    return false;
  auto text = read_text_file(file.path(), pointer_bytes);
  return text && text->starts_with("version https://git-lfs.github.com/spec/");
}

/// Checks each file, and gives it that time.
status adopt_files(const fs::path& project, timespec time) {
  const std::array times{time, time};
  std::error_code failed;
  for (fs::recursive_directory_iterator at{project, failed}, end;
       !failed && at != end; at.increment(failed)) {
    ::utimensat(AT_FDCWD, at->path().c_str(), times.data(),
                AT_SYMLINK_NOFOLLOW);
    if (at->is_symlink(failed))
      continue;
    // git makes an empty directory for nothing else.
    auto is_submodule
      = at->is_directory(failed) && fs::is_empty(at->path(), failed);
    if (is_submodule || is_lfs_pointer(*at))
      return fail(
        errc::invalid_argument,
        quoted_excerpt(at->path().lexically_relative(project).string())
          + (is_submodule ? " is a submodule" : " is a pointer of Git LFS")
          + ", whose content a push lacks; commit the files themselves, or run "
            "`agora up` in a checkout");
  }
  return failed ? fail(errc::io_failed,
                       "the pushed files cannot be read: " + failed.message())
                : status{};
}

} // namespace

result<pushed_commit> check_out(const planning::GitPush& push,
                                const fs::path& files) {
  if (find_host_program("git").empty())
    return fail(errc::not_found, "this server lacks git; install it there");
  auto commits = fs::path{push.cache()} / uploads::commits;
  int64_t seconds = 0;
  auto commit = scratch_repository{push, files}.unpack(seconds);
  if (!commit) {
    // The client may have left out what another server or a lost cache had.
    std::error_code ignored;
    fs::remove_all(commits, ignored);
    return fail(errc::invalid_argument,
                "git cannot unpack this push: " + text_of(commit.error())
                  + "; the next push sends all objects");
  }
  if (!push.is_shallow())
    std::ofstream{commits / commit->id}.flush();
  // Binds are compared by their times. Those must be equal for one commit, and
  // differ for two of the same second.
  auto microseconds = std::hash<std::string>{}(commit->id) % 1'000'000;
  if (auto refused
      = adopt_files(files / uploads::project,
                    {seconds, static_cast<int64_t>(microseconds) * 1'000}))
    return refused;
  return commit;
}

} // namespace agora::compose
